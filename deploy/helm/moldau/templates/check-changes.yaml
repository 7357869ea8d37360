{{- /* Refuses changes that an installed cluster would not survive, before Helm applies any object. */}}
{{- $name := include "moldau.name" . }}

{{- $wanted := include "moldau.identity" . | fromJson }}
{{- with $installed := include "moldau.installed" (list . "ConfigMap" "-identity") | fromJson }}
{{- range $key, $value := dict "CLUSTER_ID" "clusterId" "CONTROLLERS" "controllers" "NODES_DOMAIN" "clusterDomain" "TLS" "tls.enabled" "AUTH" "auth.enabled" }}
{{- if ne (get $installed $key) (get $wanted $key) }}
{{- fail (printf "%s cannot change, because restarted nodes could not join the quorum of the others. The ConfigMap %s-identity has %s=%s. Keep that value, or install a new release" $value $name $key (get $installed $key)) }}
{{- end }}
{{- end }}
{{- end }}

{{- with (lookup "apps/v1" "StatefulSet" .Release.Namespace $name).metadata }}
{{- $persistence := dig "annotations" "moldau/persistence" "" . }}
{{- if and $persistence (ne $persistence (toJson $.Values.persistence)) }}
{{- fail (printf "persistence cannot change from %s. To get more space, enlarge each PersistentVolumeClaim. If the claims are still Pending, uninstall the release, delete them, and install it again" $persistence) }}
{{- end }}
{{- if and (eq (dig "annotations" "moldau/recovered" "" .) "true") (not $.Values.recovery.recovered) }}
{{- fail "recovery.recovered cannot change back, because the voters are in the metadata log now" }}
{{- end }}
{{- range $value, $secret := dict "tls" "-authority" "auth" "-passwords" }}
{{- $values := get $.Values $value }}
{{- if and $values.enabled (not $values.existingSecret) (not (include "moldau.installed" (list $ "Secret" $secret) | fromJson)) }}
{{- fail (printf "the Secret %s%s is missing, and the running nodes would not accept a new one. Restore it, or set %s.existingSecret" $name $secret $value) }}
{{- end }}
{{- end }}
{{- end }}
