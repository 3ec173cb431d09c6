{{- with .Values.networkPolicy }}
{{- if .enabled }}
{{- $isCluster := ne $.Values.shape "single" }}
{{- if $isCluster }}
# Between processes: only those of this release reach the port that trusts certificates.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "peers") }}
  labels:
    {{- include "frontdesk.labels" (list $ "peers") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selectorOfRoles" $ | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: {{ $.Values.nameOverride | default $.Chart.Name }}
              app.kubernetes.io/instance: {{ $.Release.Name }}
            matchExpressions:
              - key: frontdesk/peers
                operator: In
                values: [serve, ask]
      ports:
        - port: peers
{{- end }}
---
# Metrics: the scraper, and `frontdesk-loadtest job`. Probes come from the node, which no policy keeps out.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "metrics") }}
  labels:
    {{- include "frontdesk.labels" (list $ "metrics") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selectorOfRoles" $ | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        {{- toYaml .metricsFrom | nindent 8 }}
        {{- if .metricsFrom }}
        - podSelector:
            matchLabels:
              {{- include "frontdesk.selector" (list $ "load-test") | nindent 14 }}
        {{- end }}
      ports:
        - port: health
---
# Clients: whoever comes through the proxy, and the release's own test and load.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "clients") }}
  labels:
    {{- include "frontdesk.labels" (list $ "clients") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selectorOfRole" (list $ "gateway") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- if .clientsFrom }}
    - from:
        {{- toYaml .clientsFrom | nindent 8 }}
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: {{ $.Values.nameOverride | default $.Chart.Name }}
              app.kubernetes.io/instance: {{ $.Release.Name }}
              frontdesk/clients: "true"
      ports:
        - port: clients
    {{- else }}
    - ports:
        - port: clients
    {{- end }}
{{- if .egress.enabled }}
---
# Out: names, each other, the database and the broker.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "out") }}
  labels:
    {{- include "frontdesk.labels" (list $ "out") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selectorOfRoles" $ | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- include "frontdesk.dnsPorts" $ | nindent 8 }}
    {{- if $isCluster }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "frontdesk.selectorOfRoles" $ | nindent 14 }}
      ports:
        - port: peers
    - ports:
        {{- include "frontdesk.postgresPorts" $ | nindent 8 }}
        {{- include "frontdesk.redisPorts" $ | nindent 8 }}
      {{- with .egress.enginesAt }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if dig "traces" "endpoint" "" $.Values.settings.telemetry }}
    # The collector of traces.
    - ports:
        {{- include "frontdesk.egressPorts" (list .egress.tracePorts $.Values.settings.telemetry.traces.endpoint) | nindent 8 }}
    {{- end }}
{{- if $isCluster }}
---
# Out of what runs once: hooks ask voters, the test and load make accounts and chat. Nobody
# gets in.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "voters") }}
  labels:
    {{- include "frontdesk.labels" (list $ "voters") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selector" (list $ "voters") | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
        {{- include "frontdesk.dnsPorts" $ | nindent 8 }}
    # Voters, and desks, which write down who votes before it changes.
    - to:
        {{- range $role := list "presence" "desk" }}
        - podSelector:
            matchLabels:
              {{- include "frontdesk.selectorOfRole" (list $ $role) | nindent 14 }}
        {{- end }}
      ports:
        - port: peers
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "checks") }}
  labels:
    {{- include "frontdesk.labels" (list $ "checks") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: {{ $.Values.nameOverride | default $.Chart.Name }}
      app.kubernetes.io/instance: {{ $.Release.Name }}
      frontdesk/clients: "true"
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
        {{- include "frontdesk.dnsPorts" $ | nindent 8 }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "frontdesk.selectorOfRole" (list $ "gateway") | nindent 14 }}
      ports:
        - port: clients
    - ports:
        {{- include "frontdesk.postgresPorts" $ | nindent 8 }}
      {{- with .egress.enginesAt }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- range $role, $targets := dict "courier" "mail servers and the receivers of webhooks" "assistant" "models" }}
{{- $oauth := dig $role "email_oauth" "token_endpoint" "" $.Values.settings }}
---
# Out of {{ $role }}s, besides: {{ $targets }}.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ (print "out-" $role)) }}
  labels:
    {{- include "frontdesk.labels" (list $ (print "out-" $role)) | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selectorOfRole" (list $ $role) | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- include "frontdesk.egressPorts" (list (get $.Values.networkPolicy.egress (print $role "Ports")) $.Values.settings.courier.webhook_proxy_url $oauth) | nindent 8 }}
      {{- with get $.Values.networkPolicy.egress (print $role "Targets") }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- if get $.Values.settings.gateway "oidc" }}
---
# Out of gateways, besides: the OpenID provider, wherever it is.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "out-oidc") }}
  labels:
    {{- include "frontdesk.labels" (list $ "out-oidc") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selectorOfRole" (list $ "gateway") | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- include "frontdesk.egressPorts" (list .egress.oidcPorts $.Values.settings.gateway.oidc.issuer) | nindent 8 }}
{{- end }}
{{- $scanner := get $.Values.settings.desk "virus_scanner" }}
{{- if and $scanner (not (hasPrefix "/" $scanner)) }}
---
# Out of desks, besides: the virus scanner, wherever it is.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "out-scanner") }}
  labels:
    {{- include "frontdesk.labels" (list $ "out-scanner") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selectorOfRole" (list $ "desk") | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- include "frontdesk.egressPorts" (list (list) $scanner) | nindent 8 }}
{{- end }}
{{- with include "frontdesk.bucketPorts" $ }}
---
# Out of gateways, desks and couriers, besides: the object store, wherever it is.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ "out-files") }}
  labels:
    {{- include "frontdesk.labels" (list $ "out-files") | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selectorOfRoles" $ | nindent 6 }}
      frontdesk/uses-files: "true"
  policyTypes: [Egress]
  egress:
    - ports:
        {{- . | nindent 8 }}
{{- end }}
{{- range $process := include "frontdesk.processes" $ | fromJsonArray }}
{{- $component := include "frontdesk.component" $process }}
{{- with include "frontdesk.variablePorts" (list $ $process) }}
---
# Out of these pods, besides: the proxy, and other addresses in their variables.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "frontdesk.name" (list $ (print "variables-" $component)) }}
  labels:
    {{- include "frontdesk.labels" (list $ (print "variables-" $component)) | nindent 4 }}
  {{- include "frontdesk.annotations" (list $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "frontdesk.selector" (list $ $component) | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- . | nindent 8 }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
