{{- with .Values.routes.ingress }}
{{- if .enabled }}
{{- range $kind := list "http" "grpc" }}
{{- $name := ternary "gateway" "gateway-grpc" (eq $kind "http") }}
{{- $port := ternary $.Values.gateway.service.port $.Values.gateway.service.grpcPort (eq $kind "http") }}
{{- $ingress := $.Values.routes.ingress }}
{{- $paths := list }}
{{- if eq $kind "http" }}
{{- $paths = include "frontdesk.paths" $ | fromYamlArray }}
{{- else }}
{{- range include "frontdesk.grpcServices" $ | fromYamlArray }}
{{- $paths = append $paths (dict "type" "Prefix" "path" (printf "/%s" .)) }}
{{- end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "frontdesk.name" (list $ $name) }}
  labels:
    {{- include "frontdesk.labels" (list $ "gateway") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $ $ingress.annotations (include "frontdesk.ingressAnnotations" (list $ $kind) | fromYaml)) }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with $ingress.tls }}
  tls:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- range $host := $ingress.hosts }}
    - host: {{ $host | quote }}
      http:
        paths:
          {{- range $paths }}
          - {{- include "frontdesk.ingressPath" (list $ .) | nindent 12 }}
            backend:
              service:
                name: {{ include "frontdesk.name" (list $ $name) }}
                port:
                  number: {{ int $port }}
          {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
