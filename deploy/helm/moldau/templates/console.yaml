{{- $console := .Values.console | default dict }}
{{- $ingress := $console.ingress | default dict }}
{{- if $console.url }}
{{- $name := include "moldau.name" . }}
{{- /* A console with logins serves HTTPS with the certificate of its node. */}}
{{- $scheme := ternary "https" "http" (and .Values.tls.enabled .Values.auth.enabled) }}
apiVersion: v1
kind: Service
metadata:
  {{- include "moldau.metadata" (list . "-console") | nindent 2 }}
  annotations: {{ $console.serviceAnnotations | default dict | toJson }}
spec:
  # The console must stay reachable while its node is out of sync.
  publishNotReadyAddresses: true
  # Sessions are kept in the memory of one console, so all requests go to the first pod.
  selector:
    {{- include "moldau.nodeLabels" . | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-0
  ports:
    - { name: {{ $scheme }}, port: 8080, targetPort: console, appProtocol: {{ $scheme }} }
{{- if $ingress.enabled }}
{{- $url := urlParse $console.url }}
{{- $host := lower $url.hostname }}
{{- $annotations := dict
  "nginx.ingress.kubernetes.io/backend-protocol" (upper $scheme)
  "nginx.ingress.kubernetes.io/proxy-read-timeout" "3600"
  "nginx.ingress.kubernetes.io/proxy-body-size" "2m" }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "moldau.metadata" (list . "-console") | nindent 2 }}
  annotations: {{ mergeOverwrite $annotations ($ingress.annotations | default dict) | toJson }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if eq $url.scheme "https" }}
  tls:
    - hosts: [{{ quote $host }}]
      {{- with $ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: {{ $name }}-console, port: { number: 8080 } }
{{- end }}
{{- end }}
