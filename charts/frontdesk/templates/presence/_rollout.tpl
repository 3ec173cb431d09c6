{{/*
Keeps a rollout from costing the quorum. A StatefulSet whose pods start in parallel replaces them from
the last to the first, and waits only for those that it has already replaced. So if the first of three
voters is down, it stops the third all the same (Kubernetes issue 96218). The voters cannot start in
order instead, because the first is not ready before it has a majority.

Three things prevent that:

  this file           rejects a Helm upgrade before it changes anything, and names the voters that are down
  rollout-guard.yaml  does the same for a rollback and for Argo CD, which cannot look at the cluster.
                      It also holds a running rollout, because a voter may fail after the check
  presence.repair     passes the check, because Kubernetes then replaces no voter by itself

An upgrade that leaves the voters' pods as they are always passes. So does one without a quorum, because
it has none to lose and may be the repair.
*/}}

{{/* The template of the voters' pods. */}}
{{- define "frontdesk.voterPod" -}}
{{- $process := list . (include "frontdesk.voterProcess" .) -}}
metadata:
  {{- include "frontdesk.podMetadata" $process | nindent 2 }}
spec:
  {{- include "frontdesk.podBase" $process | nindent 2 }}
  {{- include "frontdesk.containers" $process | nindent 2 }}
  volumes:
    {{- include "frontdesk.volumes" $process | nindent 4 }}
{{- end }}

{{/* Changes whenever Kubernetes would begin to replace the voters. It is "none" if Kubernetes replaces none. */}}
{{- define "frontdesk.voterRollout" -}}
{{- if or .Values.presence.repair (eq .Values.shape "single") }}none{{ else }}{{ include "frontdesk.voterPod" . | sha256sum }}{{ end -}}
{{- end }}

{{/* The ordinals of the running StatefulSet's pods that are missing, not ready or stopping, as a list: (list $ 3). */}}
{{- define "frontdesk.downVoters" -}}
{{- $root := index . 0 -}}
{{- $down := list -}}
{{- range $ordinal := until (index . 1) -}}
{{- $pod := lookup "v1" "Pod" $root.Release.Namespace (include "frontdesk.name" (list $root (printf "presence-%d" $ordinal))) -}}
{{- $isReady := false -}}
{{- range dig "status" "conditions" list $pod }}{{ if eq .type "Ready" }}{{ $isReady = eq .status "True" }}{{ end }}{{ end -}}
{{- if or (not $isReady) (dig "metadata" "deletionTimestamp" "" $pod) }}{{ $down = append $down $ordinal }}{{ end -}}
{{- end -}}
{{- toJson $down -}}
{{- end }}

{{/*
Whether a rollout would stop a voter that the quorum needs:
(dict "running" 3 "wanted" 5 "down" (list 0) "isRolling" false).
*/}}
{{- define "frontdesk.rolloutCostsQuorum" -}}
{{- $hasQuorum := lt (mul 2 (len .down)) .running -}}
{{- /* Surplus voters leave before any is replaced. New ones do not count, because they may fail to join. */ -}}
{{- $staying := min .running .wanted -}}
{{- $down := list -}}
{{- range .down }}{{ if lt (int .) $staying }}{{ $down = append $down (int .) }}{{ end }}{{ end -}}
{{- /* A rollout that has failed leaves the last voter down. The next one replaces that voter first. */ -}}
{{- if .isRolling }}{{ $down = without $down (sub $staying 1 | int) }}{{ end -}}
{{- if and $hasQuorum $down (ge (mul 2 (add1 (len $down))) $staying) }}yes{{ end -}}
{{- end }}

{{- define "frontdesk.checkVoters" -}}
{{- $name := include "frontdesk.name" (list . "presence") -}}
{{- with $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $running := int $set.spec.replicas -}}
{{- $down := include "frontdesk.downVoters" (list $ $running) | fromJsonArray -}}
{{- $isInRepair := eq $set.spec.updateStrategy.type "OnDelete" -}}
{{- if $.Values.presence.repair -}}
{{- /* Helm keeps a value for later upgrades, which would then leave the voters at their old version. */ -}}
{{- if and $isInRepair (not $down) -}}
{{- fail "\n\nAll voters are ready again. Set presence.repair to false, because no upgrade replaces the voters until then.\n" -}}
{{- end -}}
{{- else if ne (include "frontdesk.voterRollout" $) (dig "metadata" "annotations" "frontdesk/voter-rollout" "" $set) -}}
{{- $isRolling := and (not $isInRepair) (ne (dig "status" "currentRevision" "" $set) (dig "status" "updateRevision" "" $set)) -}}
{{- if include "frontdesk.rolloutCostsQuorum" (dict "running" $running "wanted" (int $.Values.presence.replicas) "down" $down "isRolling" $isRolling) -}}
{{- $pods := list -}}
{{- range $down }}{{ $pods = append $pods (printf "%s-%d" $name (int .)) }}{{ end -}}
{{- fail (printf "\n\nThis upgrade restarts the voters, but the quorum cannot spare one. Not ready: %s. Nothing has changed.\nFind the cause with: kubectl -n %s describe pod %s\nRepair it, and repeat the upgrade. If the repair needs new values, also set presence.repair to true, and then delete the pod that is not ready. It returns with the new values, and the other voters keep running.\n" (join ", " $pods) $.Release.Namespace (join " " $pods)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
A policy of rollout-guard.yaml with its binding, without the end of its spec:
(dict "root" $ "name" "rollout" "apiVersion" "apps/v1" "kind" "StatefulSet").
Its `params` are the voters' object of that kind.
*/}}
{{- define "frontdesk.rolloutPolicy" -}}
{{- $policy := printf "%s.%s" .root.Release.Namespace (include "frontdesk.name" (list .root .name)) -}}
{{- $annotations := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-wave" "-1" -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels:
    {{- include "frontdesk.labels" (list .root "rollout") | nindent 4 }}
  {{- include "frontdesk.annotations" (list .root $annotations) }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
  paramRef:
    name: {{ include "frontdesk.name" (list .root "presence") }}
    parameterNotFoundAction: Allow
  matchResources:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ .root.Release.Namespace }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels:
    {{- include "frontdesk.labels" (list .root "rollout") | nindent 4 }}
  {{- include "frontdesk.annotations" (list .root $annotations) }}
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: {{ .apiVersion }}
    kind: {{ .kind }}
{{- end }}
