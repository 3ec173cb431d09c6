{{- if and (ne .Values.shape "single") .Values.presence.voterHooks.enabled }}
{{- $command := list "ctl" "raft" "set-voters" (printf "--timeout=%d" (int .Values.presence.voterHooks.deadlineSeconds)) }}
{{- range until (int .Values.presence.replicas) }}{{ $command = append $command (include "frontdesk.voterAddress" (list $ .)) }}{{ end }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "frontdesk.name" (list . "presence")) }}
{{- $hook := dict "root" $ "component" "voters" "is" (dict "frontdesk/peers" "ask") }}
{{- $priority := include "frontdesk.voterPriority" . }}
{{- /*
Without a view of the cluster, every upgrade may remove voters. Argo CD then runs the hook before each
sync: also before the first, and before one that must bring back a leader.
*/}}
{{- $leave := append $command "--only-remove" }}
{{- if not $running }}{{ $leave = append $leave "--skip-without-leader" }}{{ end }}
{{- if or (and (not $running) (ne .Values.moveFrom "single")) (gt (dig "spec" "replicas" 0 $running | int) (int .Values.presence.replicas)) }}
---
# Surplus voters leave before their pods stop.
{{ include "frontdesk.hook" (merge (dict "name" "voters-leave" "on" "pre-upgrade" "args" $leave "early" (not $running)
  "priority" (dig "spec" "template" "spec" "priorityClassName" "" $running)) $hook) }}
{{- end }}
---
# The same before a rollback, which must also work while the voters are down.
{{ include "frontdesk.hook" (merge (dict "name" "voters-rollback" "on" "pre-rollback" "priority" $priority
  "args" (concat $command (list "--only-remove" "--skip-without-leader"))) $hook) }}
---
# New pods add themselves. This waits for them, and repairs what an interrupted change has left.
{{ include "frontdesk.hook" (merge (dict "name" "voters-join" "on" "post-upgrade,post-rollback" "priority" $priority "args" $command) $hook) }}
{{- end }}
{{- /* A repair leaves old voters running, so the hook would wait in vain. */}}
{{- if and .Values.hooks.activateFormat (not .Values.presence.repair) }}
---
# Waits until no old process is left, and turns the new data format on.
{{ include "frontdesk.hook" (dict "root" $ "component" "voters" "is" (dict "frontdesk/peers" "ask") "name" "format" "on" "post-upgrade" "weight" 1
  "priority" (include "frontdesk.voterPriority" .) "args" (list "ctl" "format" "activate" (printf "--timeout=%d" (int .Values.rollout.progressDeadlineSeconds)))) }}
{{- end }}
