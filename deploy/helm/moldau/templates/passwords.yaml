{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
{{- $installed := include "moldau.installed" (list . "Secret" "-passwords") | fromJson }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "moldau.metadata" (list . "-passwords") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  {{- range append (include "moldau.users" . | splitList " ") "moldau-node" }}
  {{ quote . }}: {{ get $installed . | default (randAlphaNum 32 | b64enc) | quote }}
  {{- end }}
{{- end }}
