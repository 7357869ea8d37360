{{/* The parts that the pods of nodes and of Jobs share. */}}

{{- define "moldau.podSpec" -}}
automountServiceAccountToken: false
# A Service named "kafka" would set KAFKA_PORT and other variables, which a node reads as settings.
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $name, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with include "moldau.pullSecrets" . | fromJsonArray }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Ends with the list volumeMounts, so that the caller can add to it. */}}
{{- define "moldau.container" -}}
image: {{ include "moldau.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
envFrom:
  - configMapRef: { name: {{ include "moldau.name" . }}-identity }
volumeMounts:
  - { name: config, mountPath: /etc/moldau, readOnly: true }
  - { name: tmp, mountPath: /tmp }
  {{- if .Values.tls.enabled }}
  - { name: tls, mountPath: /mnt/tls, readOnly: true }
  {{- end }}
  {{- if .Values.auth.enabled }}
  - { name: passwords, mountPath: /mnt/passwords, readOnly: true }
  {{- end }}
{{- end }}

{{/* Takes `root`, and `passwords`: the users whose passwords the pod needs, separated by spaces. */}}
{{- define "moldau.volumes" -}}
{{- $keys := dict "tls" "ca.crt tls.crt tls.key" "passwords" .passwords -}}
- name: config
  configMap: { name: {{ include "moldau.name" .root }}-config, defaultMode: 0555 }
- name: tmp
  emptyDir: { medium: Memory, sizeLimit: 64Mi }
{{- range $volume, $isUsed := dict "tls" .root.Values.tls.enabled "passwords" .root.Values.auth.enabled }}
{{- if $isUsed }}
- name: {{ $volume }}
  secret:
    secretName: {{ include (printf "moldau.%sSecret" $volume) $.root | quote }}
    items:
      {{- range splitList " " (get $keys $volume) }}
      - { key: {{ quote . }}, path: {{ quote . }} }
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
