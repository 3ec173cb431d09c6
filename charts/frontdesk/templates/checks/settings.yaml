{{- if .Values.hooks.checkSettings }}
{{- $env := dict }}
{{- range $role := list "presence" "sessions" "queueing" "routing" "desk" "courier" "assistant" "gateway" }}
{{- range (index $.Values $role).extraEnv }}
{{- if and (hasPrefix "FRONTDESK_" .name) .value (not (contains "$(" .value)) }}{{ $_ := set $env .name .value }}{{ end }}
{{- end }}
{{- end }}
{{- /* Only the class of the running voters is sure to exist. */}}
{{- $voters := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "frontdesk.name" (list . "presence")) }}
{{- /* A rejected upgrade is a revision too, to which nobody should roll back. */}}
{{- $on := ternary "pre-install,pre-upgrade" "pre-upgrade,pre-rollback" .Release.IsInstall }}
# The new image checks the new settings before anything changes.
{{ include "frontdesk.hook" (dict "root" $ "name" "check" "component" "check" "is" (dict "frontdesk/peers" "none") "on" $on "weight" -1 "early" true
  "priority" (dig "spec" "template" "spec" "priorityClassName" "" $voters) "args" (list "cluster" "check") "env" $env) }}
{{- end }}
