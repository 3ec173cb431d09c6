{{- /*
_rollout.tpl explains the problem. Helm keeps these policies, for two reasons. A rollback to a chart
without them must still be guarded. And once the last binding for a kind of `params` is gone, an API
server stops following that kind until it restarts (Kubernetes issue 130887), so policies that came
back would see old numbers. Without voters they allow everything. Argo CD creates them in an earlier
wave than the StatefulSet, so they also guard the sync that brings them.
*/ -}}
{{- if and (ne .Values.shape "single") .Values.presence.scaleGuard.enabled }}
{{- $name := include "frontdesk.name" (list $ "presence") }}
{{- $listVoters := printf "kubectl -n %s get pods -l app.kubernetes.io/component=presence" .Release.Namespace }}
# The API server rejects the first hook of a rollback or a sync that would cost the quorum. It lets an
# unfinished rollout be corrected or taken back, because the policies below still hold it.
{{ include "frontdesk.rolloutPolicy" (dict "root" $ "name" "rollout-start" "apiVersion" "apps/v1" "kind" "StatefulSet") }}
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [jobs]
        resourceNames: [{{ include "frontdesk.name" (list . "check") }}]
  variables:
    - name: rollout
      expression: "object.metadata.?annotations[?'frontdesk/voter-rollout'].orValue('')"
    - name: replacesVoters
      expression: "!(variables.rollout in ['none', params.metadata.?annotations[?'frontdesk/voter-rollout'].orValue('')])"
    - name: isRolling
      expression: "params.spec.updateStrategy.type != 'OnDelete' && params.status.?currentRevision != params.status.?updateRevision"
    - name: ready
      expression: "params.status.?readyReplicas.orValue(0)"
    - name: down
      expression: "params.spec.replicas - variables.ready"
    - name: costsQuorum
      expression: "variables.down > 0 && variables.ready > variables.down && 2 * (variables.down + 1) >= params.spec.replicas"
  validations:
    - expression: "!variables.replacesVoters || variables.isRolling || !variables.costsQuorum"
      messageExpression: >-
        'this change restarts the voters, but only ' + string(variables.ready) + ' of ' + string(params.spec.replicas) +
        ' are ready, and the quorum cannot spare one. Repair the voter that "{{ $listVoters }}" shows as not ready.' +
        ' If that needs new values, set presence.repair to true. If it needs this rollback, add --no-hooks. Then delete its pod'
      reason: Forbidden
{{- /* The StatefulSet counts a stopping pod as ready. The budget does not, but it may be switched off. */}}
{{- range list
  (dict "name" "rollout-ready" "apiVersion" "apps/v1" "kind" "StatefulSet" "voters" "params.spec.replicas"
    "down" "(params.status.replicas > variables.voters ? params.status.replicas : variables.voters) - params.status.?readyReplicas.orValue(0)")
  (dict "name" "rollout-budget" "apiVersion" "policy/v1" "kind" "PodDisruptionBudget" "voters" "params.status.expectedPods"
    "down" "variables.voters - params.status.currentHealthy")
}}
---
# The StatefulSet may stop a ready voter only if a majority remains. It tries again by itself.
{{ include "frontdesk.rolloutPolicy" (merge (dict "root" $) .) }}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [pods]
        resourceNames: [{{ range $ordinal := until 5 }}{{ if $ordinal }}, {{ end }}{{ $name }}-{{ $ordinal }}{{ end }}]
  matchConditions:
    - name: by-the-statefulset
      expression: "request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller'"
  variables:
    - name: voters
      expression: {{ quote .voters }}
    - name: down
      expression: {{ quote .down }}
    - name: isReady
      expression: "oldObject.status.?conditions.orValue([]).exists(condition, condition.type == 'Ready' && condition.status == 'True')"
    - name: isSurplus
      expression: "int(request.name.substring({{ len $name | add1 }})) >= variables.voters"
  validations:
    - expression: "!variables.isReady || variables.isSurplus || variables.voters < 3 || 2 * (variables.down + 1) < variables.voters"
      message: {{ printf "the rollout waits, because another voter is down and the quorum needs this one. Repair the voter that \"%s\" shows as not ready, or delete its pod to give it the new values" $listVoters | quote }}
      reason: Forbidden
{{- end }}
{{- end }}
