{{/*
Takes the root, and "podLabels" or "podAnnotations". Gives that value for Jobs, as JSON.
If the nodes opt out of a service mesh, the Jobs do too, because a sidecar would keep them running.
*/}}
{{- define "moldau.jobPodMetadata" -}}
{{- $values := (first .).Values }}
{{- $entries := dict }}
{{- range $key, $value := get $values (last .) | default dict }}
{{- if and (hasSuffix "inject" $key) (has $value (list "false" "disabled")) }}
{{- $_ := set $entries $key $value }}
{{- end }}
{{- end }}
{{- mergeOverwrite $entries (get ($values.jobs | default dict) (last .) | default dict) | toJson }}
{{- end }}

{{/* Takes `root`, `script`, `args`, `retries`, `seconds` and `passwords`. */}}
{{- define "moldau.jobSpec" -}}
{{- $labels := set (include "moldau.labels" .root | fromYaml) "app.kubernetes.io/component" .script -}}
backoffLimit: {{ .retries }}
activeDeadlineSeconds: {{ .seconds }}
template:
  metadata:
    labels: {{ merge $labels (include "moldau.jobPodMetadata" (list .root "podLabels") | fromJson) | toJson }}
    annotations: {{ include "moldau.jobPodMetadata" (list .root "podAnnotations") }}
  spec:
    restartPolicy: Never
    {{- include "moldau.podSpec" .root | nindent 4 }}
    containers:
      - name: {{ .script }}
        command: [/etc/moldau/{{ .script }}]
        args: {{ toStrings .args | toJson }}
        resources:
          requests: { cpu: 50m, memory: 128Mi }
          limits: { cpu: "1", memory: 1Gi }
        {{- include "moldau.container" .root | nindent 8 }}
    volumes:
      {{- include "moldau.volumes" . | nindent 6 }}
{{- end }}

{{/* Takes `hooks` and the arguments of moldau.jobSpec. A failed Job stays, with its log. */}}
{{- define "moldau.hook" -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "moldau.metadata" (list .root (print "-" .script)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ .hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- include "moldau.jobSpec" . | nindent 2 }}
{{- end }}
