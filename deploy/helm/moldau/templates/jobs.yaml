{{- /* Tools that apply `helm template` would run a pre-upgrade hook before the installation too. */}}
{{- if and .Values.upgradeCheck.enabled .Release.IsUpgrade }}
{{- $seconds := int .Values.upgradeCheck.waitSeconds }}
---
{{ include "moldau.job" (dict "root" . "script" "check-upgrade" "args" (list .Values.replicas $seconds)
  "hooks" "pre-upgrade,pre-rollback" "retries" 0 "seconds" (add $seconds 600) "passwords" "moldau-node") }}
{{- end }}

{{- if .Values.auth.enabled }}
{{- $users := include "moldau.users" . }}
{{- $removed := (include "moldau.installed" (list . "ConfigMap" "-config") | fromJson).users | default "" | splitList " " }}
{{- range splitList " " $users }}{{ $removed = without $removed . }}{{ end }}
---
{{ include "moldau.job" (dict "root" . "script" "set-users" "args" (list $users (join " " $removed))
  "hooks" "post-install,post-upgrade,post-rollback" "retries" 4 "seconds" 3600 "passwords" (print "moldau-node " $users)) }}
{{- end }}
