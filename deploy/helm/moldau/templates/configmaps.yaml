# Nodes with different voters could form two quorums. So this object is immutable, whichever tool applies the chart, and
# it is kept with the volumes.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moldau.metadata" (list . "-identity") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- if include "moldau.hasDefault" (list . "no-auto-create") }}
    moldau/no-auto-create: "true"
    {{- end }}
    {{- if include "moldau.spreadsByDefault" . }}
    moldau/machine-per-node: "true"
    {{- end }}
immutable: true
data:
  {{- include "moldau.identity" . | fromJson | toYaml | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moldau.metadata" (list . "-config") | nindent 2 }}
data:
  server.properties: {{ include "moldau.properties" . | toJson }}
  # The next upgrade finds the removed users by this list.
  users: {{ include "moldau.users" . | quote }}
  {{- with include "moldau.removedUsers" . }}
  removed-users: {{ quote . }}
  removed-in-revision: {{ quote $.Release.Revision }}
  {{- end }}
  replicas: {{ .Values.replicas | toJson | quote }}
  uses-global-registry: {{ include "moldau.usesGlobalRegistry" . | quote }}
  {{- with .Values.setupScript }}
  setup-script: {{ replace "\r\n" "\n" . | toJson }}
  {{- end }}
  {{- range $id, $address := include "moldau.externalAddresses" . | fromJsonArray }}
  external-{{ $id }}: "{{ $address.host }}:{{ $address.port }}"
  {{- end }}
  {{- range $path, $_ := .Files.Glob "scripts/*" }}
  {{ base $path }}: |
    {{- /* Git for Windows checks files out with CRLF. */}}
    {{- $.Files.Get $path | replace "\r" "" | trim | nindent 4 }}
  {{- end }}
{{- with (.Values.apply).file }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moldau.metadata" (list $ "-apply") | nindent 2 }}
data: {{ merge (dict "apply.yaml" .) ($.Values.apply.schemas | default dict) | toJson }}
{{- end }}
