{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $authorityDays := 3650 }}
{{- $certificateDays := 825 }}
{{- $renewAfterDays := 180 }}
{{- $name := include "moldau.name" . }}

{{- $authority := include "moldau.installed" (list . "Secret" "-authority") | fromJson }}
{{- if not $authority }}
{{- $made := genCA (print $name " authority") $authorityDays }}
{{- $authority = dict "tls.crt" (b64enc $made.Cert) "tls.key" (b64enc $made.Key) }}
{{- end }}

{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $names := list (print "*." (include "moldau.nodesDomain" .)) $name $service (print $service ".svc") (print $service ".svc." .Values.clusterDomain) }}
{{- $addresses := list }}
{{- range include "moldau.externalAddresses" . | fromJsonArray }}
{{- if regexMatch "^[0-9.]+$" .host }}
{{- $addresses = append $addresses .host | uniq }}
{{- else }}
{{- $names = append $names .host | uniq }}
{{- end }}
{{- end }}

{{- /* Helm cannot read a certificate, so the Secret notes its hosts and when to renew it. */}}
{{- $wanted := dict "ca.crt" (get $authority "tls.crt") "hosts" (concat $names $addresses | join "," | b64enc) }}
{{- $data := include "moldau.installed" (list . "Secret" "-tls") | fromJson }}
{{- $isDue := lt (get $data "renew-after" | b64dec) (now | date "2006-01-02") }}
{{- if or $isDue (not (deepEqual $wanted (pick $data "ca.crt" "hosts"))) }}
{{- $made := genSignedCert $name $addresses $names $certificateDays (buildCustomCert (get $authority "tls.crt") (get $authority "tls.key")) }}
{{- $renewAfter := now | dateModify (printf "%dh" (mul $renewAfterDays 24)) | date "2006-01-02" }}
{{- $data = merge (dict "tls.crt" (b64enc $made.Cert) "tls.key" (b64enc $made.Key) "renew-after" (b64enc $renewAfter)) $wanted }}
{{- end }}
# No pod mounts the key of the authority.
apiVersion: v1
kind: Secret
metadata:
  {{- include "moldau.metadata" (list . "-authority") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
type: kubernetes.io/tls
data: {{ toJson $authority }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "moldau.metadata" (list . "-tls") | nindent 2 }}
  annotations:
    # After a change to tls.existingSecret, the pods that have not restarted yet still mount it.
    helm.sh/resource-policy: keep
type: kubernetes.io/tls
data: {{ toJson $data }}
{{- end }}
