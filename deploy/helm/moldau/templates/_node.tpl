{{/* The parts of a node's pod that several values decide, as JSON lists. */}}

{{- define "moldau.startArguments" -}}
{{- $arguments := list }}
{{- with (.Values.console).url }}
{{- $login := ternary "required" "off" $.Values.auth.enabled }}
{{- $arguments = list "--console=0.0.0.0:8080" (print "--console-url=" .) (print "--console-login=" $login) }}
{{- if $.Values.console.allowHttp }}{{ $arguments = append $arguments "--console-allow-http" }}{{ end }}
{{- end }}
{{- concat $arguments (.Values.extraArgs | default list) | toJson }}
{{- end }}

{{/* The user's constraint for zones replaces that of the chart. */}}
{{- define "moldau.spreadConstraints" -}}
{{- $zone := "topology.kubernetes.io/zone" }}
{{- $constraints := .Values.topologySpreadConstraints | default list }}
{{- $addsZones := (.Values.zones).enabled }}
{{- range $constraints }}{{ if eq .topologyKey $zone }}{{ $addsZones = false }}{{ end }}{{ end }}
{{- if $addsZones }}
{{- $constraints = append $constraints (dict "topologyKey" $zone "maxSkew" 1
  "whenUnsatisfiable" (ternary "ScheduleAnyway" "DoNotSchedule" (eq (toString .Values.zones.spread) "preferred"))
  "labelSelector" (dict "matchLabels" (include "moldau.nodeLabels" . | fromYaml))) }}
{{- end }}
{{- toJson $constraints }}
{{- end }}
