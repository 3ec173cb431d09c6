{{- if ne .Values.shape "single" }}
{{- $role := list $ "presence" }}
{{- $process := list $ (include "frontdesk.voterProcess" .) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "frontdesk.name" $role }}
  labels:
    {{- include "frontdesk.labels" $role | nindent 4 }}
  annotations:
    frontdesk/stage: {{ include "frontdesk.stage" . }}
    # The guard compares: whoever changes the number of voters changes both.
    frontdesk/voters: {{ int .Values.presence.replicas | quote }}
    # And nobody ever changes who founded the group.
    frontdesk/founders: {{ int .Values.presence.initialVoters | quote }}
    # The next upgrade compares this with its own, to see whether it restarts the voters.
    frontdesk/voter-rollout: {{ include "frontdesk.voterRollout" . | quote }}
    {{- include "frontdesk.workloadAnnotations" $process | nindent 4 }}
spec:
  replicas: {{ int .Values.presence.replicas }}
  revisionHistoryLimit: 5
  # Kubernetes asks for this name. Each voter has a service of its own instead.
  serviceName: {{ include "frontdesk.name" $role }}
  # Voters found the group together, so they start together.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int .Values.rollout.minReadySeconds }}
  updateStrategy:
    {{- if .Values.presence.repair }}
    # A voter gets the new values only when somebody deletes its pod.
    type: OnDelete
    {{- else }}
    # One at a time, as maxUnavailable is 1 where nothing is said (older API servers drop
    # the field), and the next one only when this one has its leader again.
    type: RollingUpdate
    rollingUpdate:
      partition: 0
    {{- end }}
  # A voter's log is its vote: it is never deleted along with a pod or by a scale-down.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "frontdesk.selector" $role | nindent 6 }}
  template:
    {{- include "frontdesk.voterPod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "frontdesk.selector" $role | nindent 10 }}
      spec:
        accessModes: [{{ .Values.presence.storage.accessMode }}]
        {{- with .Values.presence.storage.className | default (get (.Values.global | default dict) "storageClass") }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.presence.storage.size }}
{{- end }}
