{{- /* Refuses values that cannot work together. values.schema.json checks each value alone. */}}
{{- $replicas := int .Values.replicas }}
{{- $controllers := int (include "moldau.identity" . | fromJson).CONTROLLERS }}
{{- $settings := include "moldau.settings" . | fromJson }}

{{- if not .Values.image.repository }}
{{- fail "image.repository is required, because no image is published: build docker/Dockerfile, and push it to your registry" }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,47}$" (include "moldau.name" .)) }}
{{- fail "the name of the release becomes a host name: begin it with a letter, and use at most 48 letters, digits and dashes" }}
{{- end }}
{{- if lt $replicas $controllers }}
{{- fail (printf "replicas must be at least %d, because the first %d nodes are the controllers" $controllers $controllers) }}
{{- end }}

{{- range $name, $value := $settings }}
{{- if and (regexMatch "(replication\\.factor|min\\.isr|min\\.insync\\.replicas)$" $name) (gt (int $value) $replicas) }}
{{- fail (printf "%s is %v, but replicas is only %d" $name $value $replicas) }}
{{- end }}
{{- end }}

{{- /* Helm has already rounded a number from 2^53 on. An installed release may keep its value. */}}
{{- range $name, $value := .Values.config }}
{{- if and (kindIs "float64" $value) (or (ge $value 9007199254740992.0) (le $value -9007199254740992.0)) }}
{{- $installed := get (include "moldau.installed" (list $ "ConfigMap" "-config") | fromJson) "server.properties" }}
{{- if not (has (print $name "=" (toJson $value)) (splitList "\n" $installed)) }}
{{- fail (printf "%s in config is too large for Helm, which rounds it to %s; put the number in quotes, or use --set-string" $name (toJson $value)) }}
{{- end }}
{{- end }}
{{- end }}

{{- $given := keys (.Values.config | default dict) }}
{{- $ownVariables := concat (include "moldau.identity" . | fromJson | keys) (list "POD_NAME" "EXTERNAL" "RECOVERED" "MOLDAU_MONITOR" "KAFKA_SUPER_USERS"
  "ZONES_ENABLED" "ZONES_NAMES" "ZONES_POD_LABEL") }}
{{- range .Values.extraEnv }}
{{- if has .name $ownVariables }}{{ fail (printf "the chart sets %s itself; remove it from extraEnv" .name) }}{{ end }}
{{- if hasPrefix "KAFKA_" .name }}{{ $given = append $given (trimPrefix "KAFKA_" .name | lower | replace "_" ".") }}{{ end }}
{{- end }}
{{- $ownSettings := concat (include "moldau.fixedSettings" . | fromYaml | keys) (list "node.id" "broker.id" "process.roles"
  "listeners" "advertised.listeners" "log.dir" "metadata.log.dir" "security.inter.broker.protocol"
  "controller.quorum.voters" "controller.quorum.bootstrap.servers" "controller.quorum.auto.join.enable") }}
{{- range $given }}
{{- if or (has . $ownSettings) (regexMatch "^listener\\.name\\.(nodes|controller)\\..*(ssl|sasl)\\." .) }}
{{- fail (printf "the chart sets %s itself, because the nodes depend on it; remove it from config and extraEnv" .) }}
{{- end }}
{{- end }}
{{- range .Values.extraArgs }}
{{- if regexMatch "^(-[dps]|--(data|port|set|brokers|advertised|monitor)(=|$))" . }}
{{- fail (printf "extraArgs cannot have %s; put settings into config" .) }}
{{- end }}
{{- end }}

{{- if and (.Values.zones).enabled (has "broker.rack" $given) }}
{{- fail "zones.enabled sets broker.rack for each node; remove it from config and extraEnv" }}
{{- end }}
{{- with (.Values.zones).names }}
{{- if not $.Values.zones.enabled }}{{ fail "zones.names needs zones.enabled" }}{{ end }}
{{- if lt (len .) $replicas }}{{ fail "zones.names needs one entry for each node" }}{{ end }}
{{- end }}

{{- if and (not .Values.auth.enabled) (or .Values.auth.users .Values.auth.existingSecret) }}
{{- fail "auth.users and auth.existingSecret need auth.enabled" }}
{{- end }}
{{- if and (not .Values.tls.enabled) .Values.tls.existingSecret }}
{{- fail "tls.existingSecret needs tls.enabled" }}
{{- end }}
{{- if has "moldau-node" .Values.auth.users }}
{{- fail "moldau-node is the user of the nodes; remove it from auth.users" }}
{{- end }}

{{- $addresses := include "moldau.externalAddresses" . | fromJsonArray }}
{{- if ne (len $addresses) (len (uniq $addresses)) }}
{{- fail "each LoadBalancer needs a host of its own: put {id} into external.host, or list different external.hosts" }}
{{- end }}
{{- $authenticates := or .Values.auth.enabled (include "moldau.requiresCertificate" (list . "external")) }}
{{- if and $addresses (not (and .Values.tls.enabled $authenticates)) (not .Values.external.allowInsecure) }}
{{- fail "access from outside needs tls.enabled, and auth.enabled or ssl.client.auth=required; in a network that you trust, set external.allowInsecure" }}
{{- end }}
