{{- if .Values.hooks.checkSettings }}
{{- $env := dict }}
{{- range $role := include "frontdesk.processes" . | fromJsonArray }}
{{- range (include "frontdesk.valuesOf" (list $ $role) | fromJson).extraEnv }}
{{- if and (regexMatch "^(FRONTDESK_|OTEL_.*_ENDPOINT$)" .name) (not (and (eq $role "single") (hasPrefix "FRONTDESK_BACKUP__" .name))) .value (not (contains "$(" .value)) }}{{ $_ := set $env .name .value }}{{ end }}
{{- end }}
{{- end }}
{{- /* Only the class of the running voters is sure to exist. */}}
{{- $voters := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "frontdesk.name" (list . "presence")) }}
{{- /* A rollback may lead to a rejected upgrade, which is a revision too, or to a shape that the guard rejects. */}}
{{- $on := "pre-install,pre-upgrade,pre-rollback" }}
# The new image checks the new settings before anything changes.
{{ include "frontdesk.hook" (dict "root" $ "name" "check" "component" "check" "is" (dict "frontdesk/peers" "none") "on" $on "weight" -1 "early" true
  "priority" (dig "spec" "template" "spec" "priorityClassName" "" $voters) "args" (list "cluster" "check") "env" $env
  "annotations" (dict "frontdesk/voter-rollout" (include "frontdesk.voterRollout" .))) }}
{{- end }}
