{{- /* Refuses values with which a node would start without its console, or expose it. */}}
{{- $console := .Values.console | default dict }}
{{- $ingress := $console.ingress | default dict }}

{{- if $console.url }}
{{- $url := urlParse $console.url }}
{{- if .Values.auth.enabled }}
{{- if $console.allowAnonymous }}
{{- fail "console.allowAnonymous cannot work with auth.enabled, because every listener requires a login" }}
{{- end }}
{{- if and (eq $url.scheme "http") (not $console.allowHttp) }}
{{- fail "console.url must begin with https://, because users send passwords; in a network that you trust, set console.allowHttp" }}
{{- end }}
{{- else if include "moldau.requiresCertificate" (list . "clients") }}
{{- fail "console.url needs auth.enabled, because users of the console cannot log in with client certificates" }}
{{- else if not $console.allowAnonymous }}
{{- fail "console.url needs auth.enabled for logins; to let every visitor use the cluster, set console.allowAnonymous" }}
{{- end }}
{{- range .Values.extraArgs }}
{{- if regexMatch "^--console(-url|-login|-allow-http)?(=|$)" . }}
{{- fail (printf "extraArgs cannot have %s together with console.url; use the values under console" .) }}
{{- end }}
{{- end }}
{{- if and $ingress.enabled (or (trimSuffix "/" $url.path) (regexMatch "^[0-9.]+$" $url.hostname)) }}
{{- fail "console.ingress needs a console.url with a host name and without a path, such as https://kafka.example.com" }}
{{- end }}
{{- if and $ingress.enabled $ingress.tlsSecret (eq $url.scheme "http") }}
{{- fail "console.ingress.tlsSecret needs a console.url that begins with https://" }}
{{- end }}
{{- else if $ingress.enabled }}
{{- fail "console.ingress needs the address that users open: set console.url" }}
{{- end }}
