{{/* Checks of values that the schema cannot compare. Each message names the value to change. */}}

{{/* Seconds that a full gateway needs to ask all of its clients to leave. */}}
{{- define "frontdesk.evictionSeconds" -}}
{{- ceil (divf .Values.gateway.connectionsPerPod .Values.gateway.drain.clientsPerSecond) | int -}}
{{- end }}

{{/* Seconds that a process needs at most to close its ports and leave the presence group. */}}
{{- define "frontdesk.closingSeconds" -}}5{{- end }}

{{- define "frontdesk.checks" -}}
{{- include "frontdesk.checkShape" . -}}
{{- if ne .Values.shape "single" -}}
{{- include "frontdesk.checkGatewayDrain" . -}}
{{- include "frontdesk.checkJitter" . -}}
{{- include "frontdesk.checkOwnersDrain" . -}}
{{- include "frontdesk.checkEngines" . -}}
{{- include "frontdesk.checkVoters" . -}}
{{- end -}}
{{- include "frontdesk.checkSources" . -}}
{{- include "frontdesk.checkWays" . -}}
{{- include "frontdesk.checkPublishing" . -}}
{{- include "frontdesk.checkService" . -}}
{{- include "frontdesk.checkAutoscaling" . -}}
{{- include "frontdesk.checkConnections" . -}}
{{- include "frontdesk.checkCluster" . -}}
{{- end }}

{{/* Compares the values with the cluster. `helm template` sees no cluster and skips this. */}}
{{- define "frontdesk.checkCluster" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "frontdesk.name" (list . "presence")) -}}
{{- $founders := index .metadata.annotations "frontdesk/founders" -}}
{{- if ne (int $founders) (int $.Values.presence.initialVoters) -}}
{{- fail (printf "\n\npresence.initialVoters must stay %s, as at the first install. Change presence.replicas instead.\n" $founders) -}}
{{- end -}}
{{- end -}}
{{- if and (eq .Values.internalTls.mode "certManager") (not (.Capabilities.APIVersions.Has "cert-manager.io/v1")) (lookup "v1" "ServiceAccount" .Release.Namespace "default") -}}
{{- fail "\n\nThis cluster has no cert-manager. Install it, or set internalTls.mode to generated.\n" -}}
{{- end -}}
{{- end }}

{{- define "frontdesk.checkGatewayDrain" -}}
{{- $drain := .Values.gateway.drain -}}
{{- $evicting := include "frontdesk.evictionSeconds" . | int -}}
{{- $closing := include "frontdesk.closingSeconds" . | int -}}
{{- $sum := add $drain.preStopSeconds $evicting $drain.stragglerSeconds $drain.stopGraceSeconds $closing | int -}}
{{- if gt $sum (int $drain.gracePeriodSeconds) -}}
{{- fail (printf "\n\ngateway.drain.gracePeriodSeconds: a gateway needs %d s to stop, but has only %d s.\n  %d s  preStopSeconds\n  %d s  to move %d connections, %d a second\n  %d s  stragglerSeconds\n  %d s  stopGraceSeconds\n  %d s  to end the process\nRaise gateway.drain.gracePeriodSeconds to %d, raise gateway.drain.clientsPerSecond, or lower gateway.connectionsPerPod.\n" $sum (int $drain.gracePeriodSeconds) (int $drain.preStopSeconds) $evicting (int .Values.gateway.connectionsPerPod) (int $drain.clientsPerSecond) (int $drain.stragglerSeconds) (int $drain.stopGraceSeconds) $closing $sum) -}}
{{- end -}}
{{- end }}

{{- define "frontdesk.checkJitter" -}}
{{- $jitter := get .Values.settings.gateway "drain_jitter_ms" | default 1000 | int -}}
{{- if gt $jitter (mul 1000 (int .Values.gateway.drain.stragglerSeconds) | int) -}}
{{- fail (printf "\n\ngateway.drain.stragglerSeconds: %d s is too short, because clients wait up to %d ms before they reconnect (settings.gateway.drain_jitter_ms).\nRaise gateway.drain.stragglerSeconds, or lower settings.gateway.drain_jitter_ms.\n" (int .Values.gateway.drain.stragglerSeconds) $jitter) -}}
{{- end -}}
{{- end }}

{{/* Before these processes end, they hand over their shards, at most a tenth at a time. */}}
{{- define "frontdesk.checkOwnersDrain" -}}
{{- $closing := include "frontdesk.closingSeconds" . | int -}}
{{- $drain := get .Values.settings.cluster "drain_seconds" | default 15 | int -}}
{{- range $role := ternary (list "sessions" "queueing" "routing" "courier") list (eq .Values.shape "roles") -}}
{{- $grace := (index $.Values $role).gracePeriodSeconds | int -}}
{{- $sum := add $drain 10 $closing | int -}}
{{- if gt $sum $grace -}}
{{- fail (printf "\n\n%s.gracePeriodSeconds: a process needs %d s to stop, but has only %d s.\n  %d s  to hand over its shards (settings.cluster.drain_seconds)\n  10 s  to save its data\n  %d s  to end the process\nRaise %s.gracePeriodSeconds to %d, or lower settings.cluster.drain_seconds.\n" $role $sum $grace $drain $closing $role $sum) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Exactly one of these values must name the server: (list $ "redis.host" "redis.cluster"). */}}
{{- define "frontdesk.checkOneSource" -}}
{{- $root := index . 0 -}}
{{- $names := append (rest .) "devEngines.enabled" -}}
{{- $given := list -}}
{{- range $names -}}
{{- $value := $root.Values.AsMap -}}
{{- range splitList "." . }}{{ $value = get $value . }}{{ end -}}
{{- if $value }}{{ $given = append $given . }}{{ end -}}
{{- end -}}
{{- if ne (len $given) 1 -}}
{{- fail (printf "\n\nSet exactly one of %s (for trials only). You have set %s.\n" (join ", " $names) (join " and " $given | default "none of them")) -}}
{{- end -}}
{{- end }}

{{/* Addresses of PostgreSQL and Redis. There is no default password. */}}
{{- define "frontdesk.checkEngines" -}}
{{- include "frontdesk.checkOneSource" (list . "postgres.url" "postgres.existingSecret.name") -}}
{{- if and .Values.postgres.existingSecret.deskKey (not .Values.postgres.existingSecret.name) -}}
{{- fail "\n\npostgres.existingSecret.deskKey needs postgres.existingSecret.name, a secret with both addresses.\n" -}}
{{- end -}}
{{- include "frontdesk.checkOneSource" (list . "redis.host" "redis.sentinels" "redis.cluster") -}}
{{- if and .Values.devEngines.enabled (ne (int .Values.redis.port) 6379) -}}
{{- fail "\n\nredis.port must stay 6379 with devEngines.enabled, because the trial's Redis listens there.\n" -}}
{{- end -}}
{{- if and .Values.redis.tlsSecret.name (not .Values.redis.tls) -}}
{{- fail "\n\nredis.tlsSecret.name has no effect without TLS. Set redis.tls to true.\n" -}}
{{- end -}}
{{- end }}

{{/* PostgreSQL rejects a connection only when the load is high or a rollout runs, which is too late. */}}
{{- define "frontdesk.checkConnections" -}}
{{- /* PostgreSQL keeps three for its superusers. */ -}}
{{- $needed := add (include "frontdesk.postgresConnections" .) 3 -}}
{{- if and (gt $needed (int .Values.postgres.maxConnections)) (not .Values.devEngines.enabled) -}}
{{- fail (printf "\n\nThese pods need max_connections = %d in PostgreSQL, with a rollout and all autoscaled pods, but postgres.maxConnections is %d. Raise max_connections, and then set postgres.maxConnections to it. Or run fewer pods: three nodes fit the default of 100.\n" $needed (int .Values.postgres.maxConnections)) -}}
{{- end -}}
{{- end }}

{{/* Secrets, and the settings that belong to them. */}}
{{- define "frontdesk.checkSources" -}}
{{- if and (or .Values.setup.site .Values.setup.existingSecret.documentKey) (not (and .Values.setup.site .Values.setup.existingSecret.name)) -}}
{{- fail "\n\nA declared site needs setup.site and setup.existingSecret.name, a secret with the first administrator's email and password.\n" -}}
{{- end -}}
{{- if and (or .Values.oidc.existingSecret.name .Values.oidc.caSecret.name) (not (get .Values.settings.gateway "oidc")) -}}
{{- fail "\n\nsettings.gateway.oidc is missing, but oidc.existingSecret.name or oidc.caSecret.name is set. Set the provider in settings.gateway.oidc, or remove the secrets.\n" -}}
{{- end -}}
{{- if and .Values.email.existingSecret.name .Values.email.existingSecret.smtpKey (not (include "frontdesk.publicUrl" .)) -}}
{{- fail "\n\nsettings.courier.public_url is missing, but email.existingSecret.name is set. Emails contain links, so set the address at which people reach Frontdesk, such as https://chat.example.com.\n" -}}
{{- end -}}
{{- $relayUrls := dig "relay" "urls" list .Values.settings.desk -}}
{{- if and (or .Values.relay.enabled $relayUrls) (not (and $relayUrls .Values.relay.existingSecret.name)) -}}
{{- fail "\n\nThe relay for calls is incomplete. Set both settings.desk.relay.urls and relay.existingSecret.name.\n" -}}
{{- end -}}
{{- with .Values.attachments.s3 -}}
{{- if and (or .existingSecret.name .caSecret.name) (not (get $.Values.settings.attachments "s3")) -}}
{{- fail "\n\nsettings.attachments.s3 is missing, but attachments.s3.existingSecret.name or attachments.s3.caSecret.name is set. Set the bucket in settings.attachments.s3, or remove the secrets.\n" -}}
{{- end -}}
{{- end -}}
{{- if and (eq .Values.internalTls.mode "existingSecret") (not .Values.internalTls.existingSecret) -}}
{{- fail "\n\ninternalTls.existingSecret is missing. Set it to the name of a secret with tls.crt, tls.key and ca.crt, for the name frontdesk.internal.\n" -}}
{{- end -}}
{{- with .Values.gateway.tls -}}
{{- if and .enabled (not .existingSecret) (not .certManager.issuerRef) -}}
{{- fail "\n\ngateway.tls.enabled needs a certificate. Set gateway.tls.existingSecret or gateway.tls.certManager.issuerRef.\n" -}}
{{- end -}}
{{- if and .enabled .certManager.issuerRef (not .existingSecret) (not .certManager.dnsNames) -}}
{{- fail "\n\ngateway.tls.certManager.dnsNames is missing. List the names for the certificate, such as chat.example.com.\n" -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Routes and ingresses. */}}
{{- define "frontdesk.checkWays" -}}
{{- if and .Values.routes.gatewayApi.enabled (not .Values.routes.gatewayApi.parentRefs) -}}
{{- fail "\n\nroutes.gatewayApi.parentRefs is missing. Name the Gateway object that the routes belong to, such as [{name: public, namespace: gateways}].\n" -}}
{{- end -}}
{{- if and .Values.routes.gatewayApi.enabled .Values.routes.gatewayApi.backendTls.enabled .Values.gateway.tls.enabled (not (include "frontdesk.backendHostname" .)) -}}
{{- fail "\n\nroutes.gatewayApi.backendTls.hostname is missing. Set it to the name in the certificate of the gateways, because gateway.tls.enabled is true.\n" -}}
{{- end -}}
{{- if and (ne .Values.shape "single") .Values.gateway.tls.enabled .Values.tests.enabled (not (include "frontdesk.harnessTlsName" .)) -}}
{{- fail "\n\ntests.tls.name is missing. Set it to the name in the certificate of the gateways, because gateway.tls.enabled is true. Or set tests.enabled to false.\n" -}}
{{- end -}}
{{- $cidrs := false -}}
{{- range .Values.networkPolicy.metricsFrom }}{{ if hasKey . "ipBlock" }}{{ $cidrs = true }}{{ end }}{{ end -}}
{{- if and .Values.routes.ingress.enabled (eq (include "frontdesk.ingressController" .) "alb") .Values.networkPolicy.enabled (not $cidrs) -}}
{{- fail "\n\nnetworkPolicy.metricsFrom must contain the subnets of the AWS ALB, which checks the health of each pod itself. Add them, such as {ipBlock: {cidr: 10.0.0.0/16}}.\n" -}}
{{- end -}}
{{- if and .Values.routes.ingress.enabled (not .Values.routes.ingress.hosts) -}}
{{- fail "\n\nroutes.ingress.hosts is missing. List at least one host name, such as chat.example.com.\n" -}}
{{- end -}}
{{- $ping := get .Values.settings.gateway "ping_interval_seconds" | default 25 | int -}}
{{- if and .Values.routes.ingress.enabled (lt (int .Values.routes.ingress.idleTimeoutSeconds) (mul 2 $ping | int)) -}}
{{- fail (printf "\n\nroutes.ingress.idleTimeoutSeconds: %d s is too short and would disconnect quiet chats. Set it to %d or more, twice the ping interval (settings.gateway.ping_interval_seconds).\n" (int .Values.routes.ingress.idleTimeoutSeconds) (mul 2 $ping)) -}}
{{- end -}}
{{- if and .Values.routes.ingress.enabled (not (include "frontdesk.ingressController" .)) -}}
{{- fail "\n\nroutes.ingress.controller is missing, and routes.ingress.className does not name one. Without its annotations, a controller breaks gRPC, uploads and quiet chats. Set it to nginx, haproxy, traefik or alb. Or set it to other, and add the annotations yourself.\n" -}}
{{- end -}}
{{- with .Values.routes.gatewayApi -}}
{{- if and .enabled .grpcHostnames (not .controller) -}}
{{- fail "\n\nroutes.gatewayApi.controller is missing. A GRPCRoute has no timeout of its own, so a controller may end gRPC streams after seconds. Set it to envoy-gateway. Or set it to other, and lift that limit in your controller.\n" -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "frontdesk.checkService" -}}
{{- with .Values.gateway.service -}}
{{- if and (ne .type "LoadBalancer") (or .loadBalancerClass .loadBalancerSourceRanges) -}}
{{- fail "\n\ngateway.service.loadBalancerClass and loadBalancerSourceRanges have no effect without a load balancer. Set gateway.service.type to LoadBalancer, or remove them.\n" -}}
{{- end -}}
{{- if and (eq .type "ClusterIP") .externalTrafficPolicy -}}
{{- fail "\n\ngateway.service.externalTrafficPolicy has no effect inside the cluster. Set gateway.service.type to LoadBalancer or NodePort, or remove it.\n" -}}
{{- end -}}
{{- $sources := $.Values.networkPolicy.clientsFrom -}}
{{- if and (ne .type "ClusterIP") $.Values.networkPolicy.enabled $sources (not (contains "\"ipBlock\"" (toJson $sources))) -}}
{{- fail (printf "\n\nnetworkPolicy.clientsFrom admits only pods, so it would block the clients of the %s. Add their networks, such as {ipBlock: {cidr: 0.0.0.0/0}}.\n" .type) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "frontdesk.checkAutoscaling" -}}
{{- range $role := include "frontdesk.deployedRoles" . | fromJsonArray -}}
{{- $values := index $.Values $role -}}
{{- with $values.autoscaling -}}
{{- if and (ne .kind "none") (gt (int .minReplicas) (int .maxReplicas)) -}}
{{- fail (printf "\n\n%s.autoscaling: minReplicas (%d) must not be higher than maxReplicas (%d).\n" $role (int .minReplicas) (int .maxReplicas)) -}}
{{- end -}}
{{- if and (eq .kind "cpu") (not (dig "requests" "cpu" "" $values.resources)) -}}
{{- fail (printf "\n\n%s.resources.requests.cpu is missing. Set it, because the autoscaler's target is a share of it.\n" $role) -}}
{{- end -}}
{{- if and (has .kind (list "hpa" "keda")) (ge (int .targetConnections) (int $values.connectionsPerPod)) -}}
{{- fail (printf "\n\ngateway.autoscaling.targetConnections (%d) must be lower than gateway.connectionsPerPod (%d). Otherwise gateways reject clients before another gateway starts.\n" (int .targetConnections) (int $values.connectionsPerPod)) -}}
{{- end -}}
{{- if and (eq .kind "keda") (not .keda.prometheusAddress) -}}
{{- fail "\n\ngateway.autoscaling.keda.prometheusAddress is missing. KEDA reads the number of connections from Prometheus.\n" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Values that a route needs, and that the chart cannot derive. */}}
{{- define "frontdesk.checkPublishing" -}}
{{- $api := .Values.routes.gatewayApi -}}
{{- if or $api.enabled .Values.routes.ingress.enabled -}}
{{- if not .Values.gateway.trustedProxies -}}
{{- fail "\n\ngateway.trustedProxies is missing, so all customers would share the rate limits of the proxy. List the network of your controller's pods or of your load balancer, such as [10.244.0.0/16].\n" -}}
{{- end -}}
{{- if not (include "frontdesk.publicUrl" .) -}}
{{- fail "\n\nsettings.courier.public_url is missing, and the routes have no host name without *. Links and channels need the address at which people reach Frontdesk, such as https://chat.example.com.\n" -}}
{{- end -}}
{{- end -}}
{{- range $grpc := ternary $api.grpcHostnames list $api.enabled -}}
{{- range $http := $api.hostnames | default (list "*") -}}
{{- if or (eq $grpc $http) (and (hasPrefix "*" $http) (hasSuffix (trimPrefix "*" $http) $grpc)) (and (hasPrefix "*" $grpc) (hasSuffix (trimPrefix "*" $grpc) $http)) -}}
{{- fail (printf "\n\nroutes.gatewayApi.grpcHostnames: %s overlaps with routes.gatewayApi.hostnames (%s), and a Gateway may accept only one route for a host. Remove grpcHostnames to serve gRPC on the same host.\n" $grpc $http) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}
