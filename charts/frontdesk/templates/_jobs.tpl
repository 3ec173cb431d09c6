{{/* Pods that run once: hooks and the test. */}}

{{/* Metadata of such a pod: (dict "root" $ "component" "load" "is" (dict "frontdesk/clients" "true")). */}}
{{- define "frontdesk.jobLabels" -}}
{{ include "frontdesk.labels" (list .root .component) }}
{{ toYaml .is }}
{{- with .root.Values.jobs.podLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The part of such a pod's spec that stands beside its containers. */}}
{{- define "frontdesk.jobBase" -}}
restartPolicy: Never
{{ include "frontdesk.everyPod" . }}
securityContext:
  {{- include "frontdesk.podSecurity" . | nindent 2 }}
{{- include "frontdesk.placement" (list . .Values.jobs) }}
{{- end }}

{{/* Annotations of such a pod: (list $ "load"). */}}
{{- define "frontdesk.jobAnnotations" -}}
{{ include "frontdesk.settingsAnnotation" . }}
{{- $values := (index . 0).Values }}
{{- with mergeOverwrite dict $values.commonAnnotations $values.podAnnotations ($values.jobs.podAnnotations | default dict) }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/*
A hook: (dict "root" $ "name" … "component" … "is" … "on" … "weight" … "priority" … "args" … "env" … "annotations" …).
With "early" it may run before the release's own account exists.
Its command gives up by itself. A deadline of the job would delete the pod and its log.
*/}}
{{- define "frontdesk.hook" -}}
{{- $component := list .root .component -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "frontdesk.name" (list .root .name) }}
  labels:
    {{- include "frontdesk.labels" $component | nindent 4 }}
  annotations:
    {{- with merge dict (.annotations | default dict) .root.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    frontdesk/stage: {{ include "frontdesk.stage" .root }}
    helm.sh/hook: {{ .on }}
    helm.sh/hook-weight: {{ .weight | default 0 | quote }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # A pod that was evicted runs again.
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget, status: "True" }]
  template:
    metadata:
      labels:
        {{- include "frontdesk.jobLabels" . | nindent 8 }}
      annotations:
        {{- include "frontdesk.jobAnnotations" $component | nindent 8 }}
    spec:
      {{- include "frontdesk.jobBase" .root | nindent 6 }}
      serviceAccountName: {{ ternary "default" (include "frontdesk.serviceAccount" .root) (and (not (empty .early)) .root.Values.serviceAccount.create) }}
      {{- with .root.Values.jobs.priorityClassName | default .priority }}
      priorityClassName: {{ . }}
      {{- end }}
      containers:
        - name: {{ .component }}
          image: {{ include "frontdesk.image" .root | quote }}
          imagePullPolicy: {{ .root.Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          args:
            {{- toYaml .args | nindent 12 }}
          env:
            {{- range $name, $value := merge (dict "FRONTDESK_CONFIG" "/etc/frontdesk/cluster.toml") (.env | default dict) }}
            - name: {{ $name }}
              value: {{ quote $value }}
            {{- end }}
          resources:
            {{- toYaml .root.Values.hooks.resources | nindent 12 }}
          securityContext:
            {{- include "frontdesk.containerSecurity" .root | nindent 12 }}
          volumeMounts:
            {{- include "frontdesk.volumeMounts" $component | nindent 12 }}
      volumes:
        {{- include "frontdesk.volumes" $component | nindent 8 }}
{{- end }}
