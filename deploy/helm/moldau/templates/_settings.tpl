{{- define "moldau.protocol" -}}
{{ if .Values.auth.enabled }}SASL_{{ end }}{{ ternary "SSL" "PLAINTEXT" .Values.tls.enabled }}
{{- end }}

{{/* The settings that `config` cannot change, as YAML. scripts/node adds those that differ between nodes. */}}
{{- define "moldau.fixedSettings" -}}
{{- $protocol := include "moldau.protocol" . -}}
{{/* The root of a volume may contain lost+found. */}}
log.dirs: /var/lib/kafka/data/log
controller.listener.names: CONTROLLER
inter.broker.listener.name: NODES
listener.security.protocol.map: CLIENTS:{{ $protocol }},EXTERNAL:{{ $protocol }},NODES:{{ $protocol }},CONTROLLER:{{ $protocol }}
{{- if .Values.tls.enabled }}
ssl.keystore.type: PEM
ssl.keystore.location: /tmp/keystore.pem
ssl.truststore.type: PEM
ssl.truststore.location: /mnt/tls/ca.crt
{{- end }}
{{- if .Values.auth.enabled }}
listener.name.nodes.sasl.enabled.mechanisms: PLAIN
listener.name.controller.sasl.enabled.mechanisms: PLAIN
sasl.mechanism.inter.broker.protocol: PLAIN
sasl.mechanism.controller.protocol: PLAIN
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
{{- end }}
{{- end }}

{{/* All shared settings, as JSON. The defaults follow from the controllers, so that adding a broker restarts no node. */}}
{{- define "moldau.settings" -}}
{{- $copies := min 3 (include "moldau.identity" . | fromJson).CONTROLLERS }}
{{- $inSync := max 1 (sub $copies 1) }}
{{- $settings := dict
  "default.replication.factor" $copies
  "offsets.topic.replication.factor" $copies
  "transaction.state.log.replication.factor" $copies
  "share.coordinator.state.topic.replication.factor" $copies
  "min.insync.replicas" $inSync
  "transaction.state.log.min.isr" $inSync
  "share.coordinator.state.topic.min.isr" $inSync }}
{{- if include "moldau.hasDefault" (list . "no-auto-create") }}{{ $_ := set $settings "auto.create.topics.enable" "false" }}{{ end }}
{{- if .Values.auth.enabled }}{{ $_ := set $settings "sasl.enabled.mechanisms" "SCRAM-SHA-512" }}{{ end }}
{{- with (.Values.tier).url }}
{{- $_ := set $settings "rsm.config.tier" . }}
{{- $_ := set $settings "rlmm.config.remote.log.metadata.topic.replication.factor" $copies }}
{{- $_ := set $settings "rlmm.config.remote.log.metadata.topic.min.isr" $inSync }}
{{- end }}
{{- range $name, $value := .Values.config }}
{{- /* Helm would print 604800000 as 6.048e+08. */}}
{{- $_ := set $settings $name (ternary $value (toJson $value) (kindIs "string" $value)) }}
{{- end }}
{{- if .Values.auth.enabled }}
{{- $_ := set $settings "super.users" (list "User:moldau-node" "User:admin" (get $settings "super.users") | compact | join ";") }}
{{- end }}
{{- merge (include "moldau.fixedSettings" . | fromYaml) $settings | toJson }}
{{- end }}

{{/* Takes the root and a listener's name. Is empty unless its clients must show a certificate. */}}
{{- define "moldau.requiresCertificate" -}}
{{- $root := first . }}
{{- $settings := include "moldau.settings" $root | fromJson }}
{{- range $root.Values.extraEnv }}
{{- if hasPrefix "KAFKA_" .name }}
{{- $_ := set $settings (trimPrefix "KAFKA_" .name | lower | replace "_" ".") (.value | default "unknown") }}
{{- end }}
{{- end }}
{{- $mode := get $settings (printf "listener.name.%s.ssl.client.auth" (last .)) | default (get $settings "ssl.client.auth") }}
{{- if and $root.Values.tls.enabled (eq $mode "required") }}true{{ end }}
{{- end }}

{{- define "moldau.properties" -}}
{{- range $name, $value := include "moldau.settings" . | fromJson -}}
{{ $name }}={{ toString $value | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" | println }}
{{- end }}
{{- end }}
