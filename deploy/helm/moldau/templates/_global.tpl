{{/* The values under `global`, which a parent chart shares with all its dependencies. */}}

{{/*
Gives "true" or "false". Earlier charts ignored global.imageRegistry, so the image of a release
that they installed may not be in that registry. The ConfigMap remembers the decision.
*/}}
{{- define "moldau.usesGlobalRegistry" -}}
{{- $installed := include "moldau.installed" (list . "ConfigMap" "-config") | fromJson }}
{{- if kindIs "bool" .Values.image.useGlobalRegistry }}
{{- .Values.image.useGlobalRegistry }}
{{- else if and $installed (.Values.global).imageRegistry }}
{{- get $installed "uses-global-registry" | default "false" }}
{{- else }}
{{- true }}
{{- end }}
{{- end }}

{{- define "moldau.image" -}}
{{- $repository := .Values.image.repository }}
{{- $registry := (.Values.global).imageRegistry | default "" | trimSuffix "/" }}
{{- if and $registry (eq (include "moldau.usesGlobalRegistry" .) "true") (not (hasPrefix (print $registry "/") $repository)) }}
{{- /* As in Docker, the first part is a registry if it is localhost or has a dot or a port. */}}
{{- $repository = print $registry "/" (regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $repository "") }}
{{- end }}
{{- $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* The imagePullSecrets of a pod, as JSON. A global entry is a name or an object with a name. */}}
{{- define "moldau.pullSecrets" -}}
{{- $secrets := list }}
{{- range concat ((.Values.global).imagePullSecrets | default list) (.Values.image.pullSecrets | default list) }}
{{- $secrets = append $secrets (ternary . (dict "name" .) (kindIs "map" .)) }}
{{- end }}
{{- uniq $secrets | toJson }}
{{- end }}

{{/* The storageClassName line, if any. An installed StatefulSet keeps it, as it is immutable. */}}
{{- define "moldau.storageClass" -}}
{{- $installed := (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "moldau.name" .)).spec }}
{{- $class := coalesce .Values.persistence.storageClass (.Values.global).storageClass (.Values.global).defaultStorageClass }}
{{- if ($installed).volumeClaimTemplates }}
{{- with pick (first $installed.volumeClaimTemplates).spec "storageClassName" }}{{ toYaml . }}{{ end }}
{{- else if $class -}}
storageClassName: {{ ternary "" $class (eq $class "-") | quote }}
{{- end }}
{{- end }}
