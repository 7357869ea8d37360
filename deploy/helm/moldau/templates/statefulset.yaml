{{- $readAtStart := list (include "moldau.properties" .) (.Files.Get "scripts/node" | replace "\r" "") (pick .Values.external "type" "host" "hosts" "firstNodePort" "port") }}
{{- if (.Values.apply).file }}{{ $readAtStart = append $readAtStart .Values.apply }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "moldau.metadata" (list . "") | nindent 2 }}
  annotations:
    moldau/persistence: {{ toJson .Values.persistence | quote }}
    moldau/recovered: {{ quote .Values.recovery.recovered }}
spec:
  serviceName: {{ include "moldau.name" . }}-nodes
  replicas: {{ .Values.replicas }}
  # No node is ready before most controllers run, so all start together. Updates still go one by one.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      {{- include "moldau.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "moldau.nodeLabels" . | fromYaml) .Values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/settings" (toJson $readAtStart | sha256sum)) .Values.podAnnotations | toJson }}
    spec:
      {{- include "moldau.podSpec" . | nindent 6 }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ toJson .Values.terminationGracePeriodSeconds }}
      {{- with include "moldau.spreadConstraints" . | fromJsonArray }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "moldau.nodeLabels" . | fromYaml)) }}
      affinity:
        podAntiAffinity:
          {{- if or (eq (toString .Values.antiAffinity) "required") (include "moldau.spreadsByDefault" .) }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{ toJson $term }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{ toJson $term }}
          {{- end }}
      {{- end }}
      containers:
        - name: moldau
          {{- if .Values.recovery.maintenance }}
          command: [bash, -c, "trap 'exit 0' TERM; sleep infinity & wait"]
          {{- else }}
          command: [/etc/moldau/node, start]
          {{- with include "moldau.startArguments" . | fromJsonArray }}
          args: {{ toJson . }}
          {{- end }}
          # Liveness does not depend on other nodes, because a restart would not bring them back.
          startupProbe:
            httpGet: { path: /livez, port: monitor }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: monitor }
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 15
          # A node is ready once it is in sync in all its partitions. Only then does a rolling restart go on.
          readinessProbe:
            httpGet: { path: /readyz, port: monitor }
            {{- /*
            minReadySeconds would not delay a drain, and many versions of Kubernetes ignore it for parallel pods.
            The default is repeated, because --reuse-values keeps the values of an earlier chart.
            */}}
            {{- if ne (include "moldau.identity" . | fromJson).CONTROLLERS "1" }}
            initialDelaySeconds: {{ ternary .Values.dnsCacheSeconds 30 (hasKey .Values "dnsCacheSeconds") | toJson }}
            {{- end }}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: EXTERNAL, value: {{ quote .Values.external.enabled }} }
            - { name: RECOVERED, value: {{ quote .Values.recovery.recovered }} }
            - { name: MOLDAU_MONITOR, value: "0.0.0.0:9404" }
            {{- if (.Values.apply).file }}
            - { name: MOLDAU_APPLY, value: /mnt/apply/apply.yaml }
            {{- end }}
            {{- if (.Values.zones).enabled }}
            - { name: ZONES_ENABLED, value: "true" }
            {{- with .Values.zones.names }}
            - { name: ZONES_NAMES, value: {{ join " " . | quote }} }
            {{- end }}
            - name: ZONES_POD_LABEL
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            {{- end }}
            {{- with $secret := (.Values.tier).existingSecret }}
            {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - name: {{ . }}
              valueFrom:
                secretKeyRef: { name: {{ quote $secret }}, key: {{ . }} }
            {{- end }}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: clients, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: nodes, containerPort: 9094 }
            - { name: monitor, containerPort: 9404 }
            {{- if .Values.external.enabled }}
            - { name: external, containerPort: 9095 }
            {{- end }}
            {{- if (.Values.console).url }}
            - { name: console, containerPort: 8080 }
            {{- end }}
          resources: {{ toJson .Values.resources }}
          {{- include "moldau.container" . | nindent 10 }}
            - { name: data, mountPath: /var/lib/kafka/data }
            {{- if (.Values.apply).file }}
            - { name: apply, mountPath: /mnt/apply, readOnly: true }
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        {{- include "moldau.volumes" (dict "root" . "passwords" "moldau-node") | nindent 8 }}
        {{- if (.Values.apply).file }}
        - name: apply
          configMap: { name: {{ include "moldau.name" . }}-apply }
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with include "moldau.storageClass" . }}
        {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
