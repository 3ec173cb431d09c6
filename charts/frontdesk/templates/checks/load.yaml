{{- with .Values.loadtest }}
{{- if .enabled }}
# A run's verdict is the pod's exit status; the report is its log.
apiVersion: batch/v1
kind: Job
metadata:
  # Jobs do not change: each release has its own.
  name: {{ include "frontdesk.name" (list $ (printf "load-%s-%d" .scenario $.Release.Revision)) | trunc 63 | trimSuffix "-" }}
  labels:
    {{- include "frontdesk.labels" (list $ "load") | nindent 4 }}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "frontdesk.jobLabels" (dict "root" $ "component" "load" "is" (dict "frontdesk/clients" "true")) | nindent 8 }}
      annotations:
        {{- include "frontdesk.jobAnnotations" (list $ "load") | nindent 8 }}
    spec:
      {{- $args := list }}
      {{- if .resultsClaim }}
      {{- $args = list (printf "--json=/results/%s-%d.json" .scenario $.Release.Revision) (printf "--html=/results/%s-%d.html" .scenario $.Release.Revision) }}
      {{- end }}
      {{- with .seed }}
      {{- $args = append $args (printf "--seed=%d" (int .)) }}
      {{- end }}
      {{- include "frontdesk.loadPod" (dict "root" $ "site" "load-test" "agents" .agents "scenario" .scenario "args" $args "resources" .resources "claim" .resultsClaim) | nindent 6 }}
{{- end }}
{{- end }}
