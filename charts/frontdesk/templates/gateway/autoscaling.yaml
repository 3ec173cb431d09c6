{{- with .Values.gateway.autoscaling }}
{{- if eq .kind "hpa" }}
# Needs the custom metrics API, such as from prometheus-adapter: see "Configure the Helm chart" in the handbook.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ include "frontdesk.name" (list $ "gateway") }}
  labels:
    {{- include "frontdesk.labels" (list $ "gateway") | nindent 4 }}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: {{ include "frontdesk.name" (list $ "gateway") }}
  minReplicas: {{ int .minReplicas }}
  maxReplicas: {{ int .maxReplicas }}
  metrics:
    - type: Pods
      pods:
        metric:
          name: frontdesk_gateway_connections
        target:
          type: AverageValue
          averageValue: {{ int .targetConnections | quote }}
  behavior:
    {{- include "frontdesk.scalingBehavior" $ | nindent 4 }}
{{- else if eq .kind "keda" }}
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ include "frontdesk.name" (list $ "gateway") }}
  labels:
    {{- include "frontdesk.labels" (list $ "gateway") | nindent 4 }}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: {{ include "frontdesk.name" (list $ "gateway") }}
  minReplicaCount: {{ int .minReplicas }}
  maxReplicaCount: {{ int .maxReplicas }}
  pollingInterval: 15
  # When Prometheus is away the number stays what it is.
  fallback:
    failureThreshold: 3
    replicas: {{ int .minReplicas }}
    behavior: currentReplicasIfHigher
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        {{- include "frontdesk.scalingBehavior" $ | nindent 8 }}
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: {{ .keda.prometheusAddress }}
        query: sum(frontdesk_gateway_connections{{ include "frontdesk.series" $ }})
        threshold: {{ int .targetConnections | quote }}
        # Nothing found is no answer, else a Prometheus that forgot would be nobody there.
        ignoreNullValues: "false"
        {{- with .keda.triggerMetadata }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .keda.authenticationRef }}
      authenticationRef:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
