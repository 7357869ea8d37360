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
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Ends with the list volumeMounts, so that the caller can add to it. */}}
{{- define "moldau.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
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

{{/* Takes `root`, and the keys of the two Secrets that the pod needs: `tls` and `passwords`, separated by spaces. */}}
{{- define "moldau.volumes" -}}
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
      {{- range splitList " " (get $ $volume) }}
      - { key: {{ quote . }}, path: {{ quote . }} }
      {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes `root`, `script`, `args`, `hooks`, `retries`, `seconds` and `passwords`. A failed Job stays, with its log. */}}
{{- define "moldau.job" -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "moldau.metadata" (list .root (print "-" .script)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ .hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: {{ .retries }}
  activeDeadlineSeconds: {{ .seconds }}
  template:
    metadata:
      labels:
        {{- include "moldau.labels" .root | nindent 8 }}
        app.kubernetes.io/component: {{ .script }}
    spec:
      restartPolicy: Never
      {{- include "moldau.podSpec" .root | nindent 6 }}
      containers:
        - name: {{ .script }}
          command: [/etc/moldau/{{ .script }}]
          args: {{ toStrings .args | toJson }}
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { cpu: "1", memory: 1Gi }
          {{- include "moldau.container" .root | nindent 10 }}
      volumes:
        {{- include "moldau.volumes" (dict "root" .root "tls" "ca.crt" "passwords" .passwords) | nindent 8 }}
{{- end }}
