{{- $installed := include "moldau.installed" (list . "ConfigMap" "-config") | fromJson }}

{{- /* Tools that apply `helm template` would run a pre-upgrade hook before the installation too. */}}
{{- if and .Values.upgradeCheck.enabled .Release.IsUpgrade }}
{{- /*
An upgrade that adds this chart to a parent has no cluster to check. Only a Helm that can read the
namespace knows that, and such a Helm gets an answer when it lists the Secrets.
*/}}
{{- if or $installed (not (lookup "v1" "Secret" .Release.Namespace "")) (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "moldau.name" .)) }}
{{- $seconds := int .Values.upgradeCheck.waitSeconds }}
---
{{ include "moldau.hook" (dict "root" . "script" "check-upgrade" "args" (list .Values.replicas $seconds)
  "hooks" "pre-upgrade,pre-rollback" "retries" 0 "seconds" (add $seconds 600) "passwords" "moldau-node") }}
{{- end }}
{{- end }}

{{- if or .Values.auth.enabled .Values.setupScript }}
{{- $users := ternary (include "moldau.users" .) "" .Values.auth.enabled }}
{{- $job := dict "root" . "script" "set-users" "args" (list $users (include "moldau.removedUsers" .) .Values.replicas)
  "hooks" "post-install,post-upgrade,post-rollback" "retries" 4 "seconds" 3600 "passwords" (print "moldau-node " $users) }}
---
{{ include "moldau.hook" $job }}
---
# Helm writes this list only after that Job has succeeded. So a removed user is not forgotten if an upgrade fails or skips
# its hooks. A rollback leaves the list alone, because its Job does not know the users of later revisions.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moldau.metadata" (list . "-stored-users") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
data:
  users: {{ quote $users }}
  revision: {{ quote .Release.Revision }}

{{- /*
With --wait, Helm runs the hook only when all pods are ready, but the pods of a parent chart may
need their login for that. So an ordinary Job does the work early. The hook still deletes users,
and makes Helm wait for the result.
*/}}
{{- $early := (.Values.jobs).early }}
{{- if and (ternary $early (not .Chart.IsRoot) (kindIs "bool" $early)) (not .Values.recovery.maintenance) }}
{{- $spec := include "moldau.jobSpec" (set $job "args" (list $users "" .Values.replicas)) }}
{{- /* A Job is immutable and runs once, so each change and each revision needs a new name. */}}
{{- $hash := list $spec .Values.setupScript .Release.Revision | toJson | sha256sum | trunc 8 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "moldau.metadata" (list . (print "-setup-" $hash)) | nindent 2 }}
spec:
  {{- $spec | nindent 2 }}
{{- end }}
{{- end }}
