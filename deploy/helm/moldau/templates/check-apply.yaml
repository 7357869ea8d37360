{{- /* Refuses values of `apply` with which no node would start. */}}
{{- $apply := .Values.apply | default dict }}
{{- $arguments := join " " (.Values.extraArgs | default list) }}
{{- $variables := list }}
{{- range .Values.extraEnv }}{{ $variables = append $variables .name }}{{ end }}

{{- if $apply.schemas }}
{{- if not $apply.file }}{{ fail "apply.schemas needs apply.file" }}{{ end }}
{{- if hasKey $apply.schemas "apply.yaml" }}{{ fail "apply.yaml is the name of apply.file; rename that entry of apply.schemas" }}{{ end }}
{{- if not (or (contains "--schema-registry" $arguments) (has "MOLDAU_SCHEMA_REGISTRY" $variables)) }}
{{- fail "apply.schemas needs a schema registry: add --schema-registry=0.0.0.0:8081 to extraArgs" }}
{{- end }}
{{- end }}

{{- with $apply.file }}
{{- if or (contains "--apply" $arguments) (has "MOLDAU_APPLY" $variables) }}
{{- fail "a node applies only one file: remove apply.file, or remove --apply from extraArgs and MOLDAU_APPLY from extraEnv" }}
{{- end }}
{{- $declared := fromYaml . }}
{{- with $declared.Error }}{{ fail (print "apply.file is not a YAML file with topics or acls: " .) }}{{ end }}
{{- $settings := include "moldau.settings" $ | fromJson }}
{{- if and $declared.acls (not (get $settings "authorizer.class.name")) (not (has "KAFKA_AUTHORIZER_CLASS_NAME" $variables)) }}
{{- fail "apply.file has ACLs, which need auth.enabled, or authorizer.class.name in config" }}
{{- end }}
{{- end }}
