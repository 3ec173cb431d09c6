{{/*
The public paths of a gateway. Its /readyz and /livez are not public, and the
demo shop is not unless it is asked for.
*/}}
{{- define "frontdesk.paths" -}}
- { type: Exact, path: / }
- { type: Exact, path: /openapi.json }
- { type: Prefix, path: /schemas }
- { type: Prefix, path: /v1 }
- { type: Prefix, path: /auth }
- { type: Prefix, path: /widget }
- { type: Prefix, path: /portal }
- { type: Prefix, path: /call }
- { type: Prefix, path: /help }
- { type: Prefix, path: /docs }
- { type: Prefix, path: /assets }
- { type: Prefix, path: /icons }
- { type: Exact, path: /manifest.webmanifest }
- { type: Exact, path: /service-worker.js }
{{- if .Values.routes.demo }}
- { type: Prefix, path: /demo }
{{- end }}
{{- end }}

{{/* The services of the protocol over gRPC; reflection is not for the outside. tests/cluster/chart compares them with the schema. */}}
{{- define "frontdesk.grpcServices" -}}
- frontdesk.v1.AccountService
- frontdesk.v1.ApiKeyService
- frontdesk.v1.AppPushService
- frontdesk.v1.ArticleService
- frontdesk.v1.AssistantTestService
- frontdesk.v1.AttachmentService
- frontdesk.v1.AuditService
- frontdesk.v1.AuthService
- frontdesk.v1.BlockService
- frontdesk.v1.CannedReplyService
- frontdesk.v1.ChannelService
- frontdesk.v1.ChatService
- frontdesk.v1.CompanyService
- frontdesk.v1.ConfigurationService
- frontdesk.v1.ConversationLinkService
- frontdesk.v1.ConversationService
- frontdesk.v1.CopilotService
- frontdesk.v1.CorrectionService
- frontdesk.v1.CustomerCardService
- frontdesk.v1.CustomerService
- frontdesk.v1.ExportService
- frontdesk.v1.HealthService
- frontdesk.v1.HelpService
- frontdesk.v1.IdentitySecretService
- frontdesk.v1.ImageService
- frontdesk.v1.ImportJobService
- frontdesk.v1.ImportService
- frontdesk.v1.InboxService
- frontdesk.v1.MailServerService
- frontdesk.v1.MailboxService
- frontdesk.v1.ModelService
- frontdesk.v1.NotificationService
- frontdesk.v1.OperatorService
- frontdesk.v1.PasswordLinkService
- frontdesk.v1.PlatformSignInService
- frontdesk.v1.PushService
- frontdesk.v1.QuestionService
- frontdesk.v1.QueueStatusService
- frontdesk.v1.RelayService
- frontdesk.v1.ReviewService
- frontdesk.v1.RuleResultService
- frontdesk.v1.SearchService
- frontdesk.v1.SetupService
- frontdesk.v1.SignInService
- frontdesk.v1.StatisticsService
- frontdesk.v1.TeamRoomService
- frontdesk.v1.VoiceCallService
- frontdesk.v1.WebhookService
- frontdesk.v1.WebsiteService
- frontdesk.v1.WidgetService
{{- end }}

{{/* The name in the certificate that gateways show to the proxy; a pattern is no name. */}}
{{- define "frontdesk.backendHostname" -}}
{{- $names := list -}}
{{- range concat .Values.gateway.tls.certManager.dnsNames .Values.routes.gatewayApi.hostnames .Values.routes.ingress.hosts -}}
{{- if not (hasPrefix "*." .) }}{{ $names = append $names . }}{{ end -}}
{{- end -}}
{{- .Values.routes.gatewayApi.backendTls.hostname | default (append $names "" | first) -}}
{{- end }}

{{/* The address at which people reach Frontdesk: as it is set, or the first host of the routes. May be empty. */}}
{{- define "frontdesk.publicUrl" -}}
{{- $urls := list .Values.settings.courier.public_url -}}
{{- with .Values.routes.gatewayApi -}}
{{- range ternary .hostnames list .enabled }}{{ $urls = append $urls (print "https://" .) }}{{ end -}}
{{- end -}}
{{- with .Values.routes.ingress -}}
{{- $scheme := ternary "http://" "https://" (and (empty .tls) (ne (include "frontdesk.ingressController" $) "alb")) -}}
{{- range ternary .hosts list .enabled }}{{ $urls = append $urls (print $scheme .) }}{{ end -}}
{{- end -}}
{{- range compact $urls }}{{ if not (contains "*" .) }}{{ . }}{{ break }}{{ end }}{{ end -}}
{{- end }}

{{/* The address behind the port forwarding that the notes print. */}}
{{- define "frontdesk.forwardedUrl" -}}
{{ ternary "https" "http" .Values.gateway.tls.enabled }}://localhost:8080
{{- end }}
