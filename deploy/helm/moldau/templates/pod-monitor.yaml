{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- merge (include "moldau.metadata" (list . "") | fromYaml) (dict "labels" .Values.podMonitor.labels) | toYaml | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "moldau.nodeLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: monitor
{{- end }}
