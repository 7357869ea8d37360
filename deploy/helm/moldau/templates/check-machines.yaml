{{- /* Refuses nodes that would stay pending, because the default of antiAffinity needs a machine for each. */}}

{{- /* Helm stops if the user may not list the machines. Its error then shows the name of this template. */}}
{{- define "to install without counting the machines, set antiAffinity to required or preferred" }}
{{- (lookup "v1" "Node" "" "").items | default list | toJson }}
{{- end }}

{{- $replicas := int .Values.replicas }}
{{- $installed := include "moldau.installed" (list . "ConfigMap" "-config") | fromJson }}
{{- if and (not .Values.antiAffinity) (gt $replicas (int ($installed.replicas | default 1))) (include "moldau.spreadsByDefault" .) }}
{{- $machines := include "to install without counting the machines, set antiAffinity to required or preferred" . | fromJsonArray }}
{{- $usable := 0 }}
{{- range $machine := $machines }}
{{- $fits := true }}
{{- range $label, $value := $.Values.nodeSelector }}
{{- if ne (dig "metadata" "labels" $label "" $machine) $value }}{{ $fits = false }}{{ end }}
{{- end }}
{{- /* The taints of Kubernetes itself are transient. */}}
{{- range dig "spec" "taints" list $machine }}
{{- if not (or $.Values.tolerations (eq .effect "PreferNoSchedule") (hasPrefix "node.kubernetes.io/" .key)) }}{{ $fits = false }}{{ end }}
{{- end }}
{{- if $fits }}{{ $usable = add1 $usable }}{{ end }}
{{- end }}
{{- /* Without any machine that fits, an autoscaler must add them anyway. */}}
{{- if and $usable (lt $usable $replicas) }}
{{- fail (printf "%d nodes need %d machines, so that one failure stops only one node, but they can run on only %d. Add machines, or set antiAffinity=preferred to let nodes share one. If an autoscaler adds machines, set antiAffinity=required" $replicas $replicas $usable) }}
{{- end }}
{{- end }}
