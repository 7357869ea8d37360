{{/* Names and facts of the cluster. All names begin with the name of the release. */}}

{{- define "moldau.name" -}}
{{ .Release.Name }}{{ if not .Chart.IsRoot }}-{{ .Chart.Name }}{{ end }}
{{- end }}

{{- define "moldau.labels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "moldau.nodeLabels" -}}
{{ include "moldau.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* Takes the root and the end of the object's name. */}}
{{- define "moldau.metadata" -}}
{{- $root := first . -}}
name: {{ print (include "moldau.name" $root) (last .) | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "moldau.labels" $root | nindent 2 }}
  app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
{{- end }}

{{/* Takes the root, a kind and the end of a name. Gives the data of the installed object as JSON. */}}
{{- define "moldau.installed" -}}
{{- $root := first . -}}
{{ (lookup "v1" (index . 1) $root.Release.Namespace (print (include "moldau.name" $root) (last .))).data | default dict | toJson }}
{{- end }}

{{/*
Is empty unless nothing of this cluster exists yet. Under `helm template`, lookup finds nothing at all, so an
installation counts as new only if Helm gets an answer when it lists the Secrets.
*/}}
{{- define "moldau.isNew" -}}
{{- $name := include "moldau.name" . }}
{{- $namespace := .Release.Namespace }}
{{- if not (or (lookup "v1" "ConfigMap" $namespace (print $name "-identity")) (lookup "v1" "PersistentVolumeClaim" $namespace (print "data-" $name "-0"))) }}
{{- if lookup "v1" "Secret" $namespace "" }}true{{ end }}
{{- end }}
{{- end }}

{{/*
Takes the root and the name of a default. Is empty unless the cluster is new, or has had that default from its start,
because any other cluster may depend on its absence. The ConfigMap that is kept with the volumes remembers this.
*/}}
{{- define "moldau.hasDefault" -}}
{{- $root := first . }}
{{- $identity := lookup "v1" "ConfigMap" $root.Release.Namespace (print (include "moldau.name" $root) "-identity") }}
{{- dig "metadata" "annotations" (print "moldau/" (last .)) "" $identity | default (include "moldau.isNew" $root) }}
{{- end }}

{{/* Is empty unless each node gets a machine by default. Nodes that may have shared one could not be scheduled again. */}}
{{- define "moldau.spreadsByDefault" -}}
{{- if not (or .Values.affinity (eq (toString .Values.antiAffinity) "preferred")) }}
{{- include "moldau.hasDefault" (list . "machine-per-node") }}
{{- end }}
{{- end }}

{{- define "moldau.nodesDomain" -}}
{{ include "moldau.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The variables on which all nodes must agree for as long as their volumes exist, as JSON. */}}
{{- define "moldau.identity" -}}
{{- $name := include "moldau.name" . }}
{{- $domain := include "moldau.nodesDomain" . }}
{{- $installed := include "moldau.installed" (list . "ConfigMap" "-identity") | fromJson }}
{{- $controllers := coalesce .Values.controllers $installed.CONTROLLERS (ternary 3 1 (ge (int .Values.replicas) 3)) | int }}
{{- $voters := list }}
{{- range until $controllers }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . $name . $domain) }}
{{- end }}
{{- /* 16 bytes in base64 are 22 characters, of which the last has only two bits. */}}
{{- $derivedId := printf "%sA" (printf "%s/%s" .Release.Namespace $name | sha256sum | trunc 21) }}
{{- dict
  "CLUSTER_ID" (coalesce .Values.clusterId $installed.CLUSTER_ID $derivedId)
  "CONTROLLERS" (toString $controllers)
  "VOTERS" (join "," $voters)
  "NODES_DOMAIN" $domain
  "TLS" (toString .Values.tls.enabled)
  "AUTH" (toString .Values.auth.enabled)
  | toJson }}
{{- end }}

{{/* The host and port of each node for clients outside of Kubernetes, as a JSON list. */}}
{{- define "moldau.externalAddresses" -}}
{{- $addresses := list }}
{{- $external := .Values.external }}
{{- if $external.enabled }}
{{- if eq (empty $external.host) (empty $external.hosts) }}
{{- fail "external.enabled needs the address that clients use: set either external.host or external.hosts" }}
{{- end }}
{{- if and $external.hosts (lt (len $external.hosts) (int .Values.replicas)) }}
{{- fail "external.hosts needs one entry for each node" }}
{{- end }}
{{- range $id := until (int .Values.replicas) }}
{{- $host := replace "{id}" (toString $id) $external.host }}
{{- if $external.hosts }}{{ $host = index $external.hosts $id }}{{ end }}
{{- $port := ternary (add $external.firstNodePort $id) (int $external.port) (eq $external.type "NodePort") }}
{{- $addresses = append $addresses (dict "host" $host "port" $port) }}
{{- end }}
{{- end }}
{{- toJson $addresses }}
{{- end }}

{{- define "moldau.users" -}}
{{ concat (list "admin") (.Values.auth.users | default list) | uniq | join " " }}
{{- end }}

{{- define "moldau.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (print (include "moldau.name" .) "-tls") }}
{{- end }}

{{- define "moldau.passwordsSecret" -}}
{{ .Values.auth.existingSecret | default (print (include "moldau.name" .) "-passwords") }}
{{- end }}

{{/* The users that earlier revisions may have stored and that the values no longer have, separated by spaces. */}}
{{- define "moldau.removedUsers" -}}
{{- $installed := include "moldau.installed" (list . "ConfigMap" "-config") | fromJson }}
{{- $stored := include "moldau.installed" (list . "ConfigMap" "-stored-users") | fromJson }}
{{- $lists := list $installed.users $stored.users }}
{{- if ne (get $installed "removed-in-revision") (get $stored "revision") }}
{{- $lists = append $lists (get $installed "removed-users") }}
{{- end }}
{{- $removed := compact $lists | join " " | splitList " " | uniq }}
{{- range include "moldau.users" . | splitList " " }}{{ $removed = without $removed . }}{{ end }}
{{- join " " $removed }}
{{- end }}
