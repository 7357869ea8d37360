# The bootstrap address of clients. With appProtocol, a service mesh does not guess the protocol.
apiVersion: v1
kind: Service
metadata:
  {{- include "moldau.metadata" (list . "") | nindent 2 }}
spec:
  selector:
    {{- include "moldau.nodeLabels" . | nindent 4 }}
  ports:
    - { name: clients, port: 9092, targetPort: clients, appProtocol: tcp }
---
# Gives each node a name. A node needs the others to become ready, so the names exist from the start.
apiVersion: v1
kind: Service
metadata:
  {{- include "moldau.metadata" (list . "-nodes") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "moldau.nodeLabels" . | nindent 4 }}
  ports:
    - { name: clients, port: 9092, appProtocol: tcp }
    - { name: controller, port: 9093, appProtocol: tcp }
    - { name: nodes, port: 9094, appProtocol: tcp }
    - { name: monitor, port: 9404 }
{{- $external := .Values.external }}
{{- range $id, $address := include "moldau.externalAddresses" . | fromJsonArray }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moldau.metadata" (list $ (printf "-%d-external" $id)) | nindent 2 }}
  annotations: {{ toJson $external.annotations | replace "{id}" (toString $id) }}
spec:
  type: {{ $external.type }}
  # A node can lead some partitions while it catches up with others.
  publishNotReadyAddresses: true
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "moldau.nodeLabels" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "moldau.name" $ }}-{{ $id }}
  ports:
    - name: external
      port: {{ $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ $address.port }}
      {{- end }}
{{- end }}
