{{/* Which secrets a pod uses, and when it must restart for them. */}}

{{/* The user's secret, or the generated one: (list $ "tokenKeys"). */}}
{{- define "frontdesk.secretName" -}}
{{- $generated := include "frontdesk.name" (list (index . 0) (print "generated-" (kebabcase (index . 1)))) -}}
{{- (index (index . 0).Values (index . 1)).existingSecret.name | default $generated -}}
{{- end }}

{{/* The key in that secret: (list $ "tokenKeys"). */}}
{{- define "frontdesk.secretKey" -}}
{{- with (index (index . 0).Values (index . 1)).existingSecret }}{{ ternary "value" .key (empty .name) }}{{ end -}}
{{- end }}

{{/* Secrets of a role as files, which it reads again when they change: (list $ "gateway"). */}}
{{- define "frontdesk.secretFiles" -}}
{{- $root := index . 0 -}}
{{- $role := index . 1 -}}
{{- $postgres := $root.Values.postgres.passwordSecret -}}
{{- $redis := $root.Values.redis.existingSecret -}}
{{- $oidc := $root.Values.oidc.existingSecret -}}
{{- $usesRedis := include "frontdesk.usesEngine" (list $role "redis") -}}
{{- /* Each row: the setting, whether this role uses it, the secret, its key. */ -}}
{{- range list
  (list "POSTGRES__PASSWORD" (include "frontdesk.usesEngine" (list $role "postgres")) $postgres.name $postgres.key)
  (list "POSTGRES__DESK_PASSWORD" (include "frontdesk.runs" (list $role "desk" "courier" "load")) $postgres.name $postgres.deskKey)
  (list "REDIS__PASSWORD" $usesRedis $redis.name $redis.key)
  (list "REDIS__SENTINEL_PASSWORD" $usesRedis $redis.name $redis.sentinelKey)
  (list "GATEWAY__OIDC__CLIENT_SECRET" (include "frontdesk.runs" (list $role "gateway")) $oidc.name $oidc.key)
  (list "ENCRYPTION__SECRET" (include "frontdesk.runs" (list $role "desk" "courier")) (include "frontdesk.secretName" (list $root "encryption")) (include "frontdesk.secretKey" (list $root "encryption")))
}}
{{- if and (index . 1) (index . 2) (index . 3) }}
- variable: FRONTDESK_{{ index . 0 }}_FILE
  volume: {{ regexReplaceAll "_+" (index . 0) "-" | lower }}
  secret: {{ index . 2 }}
  key: {{ index . 3 }}
{{- end }}
{{- end }}
{{- end }}

{{/* Secrets of a role as variables, only those that it uses: (list $ "gateway"). */}}
{{- define "frontdesk.secretEnv" -}}
{{- $root := index . 0 -}}
{{- $role := index . 1 -}}
{{- $postgres := $root.Values.postgres.existingSecret -}}
{{- $email := $root.Values.email.existingSecret -}}
{{- $admin := $root.Values.monitoring.adminToken.existingSecret -}}
{{- $setup := $root.Values.setup.existingSecret -}}
{{- $site := $root.Values.setup.site -}}
{{- /* Each row: the setting, whether this role uses it, the secret, its key. */ -}}
{{- range list
  (list "POSTGRES__URL" (include "frontdesk.usesEngine" (list $role "postgres")) ($postgres.name | default (include "frontdesk.name" (list $root "generated-postgres"))) $postgres.key)
  (list "POSTGRES__DESK_URL" (include "frontdesk.runs" (list $role "desk" "courier" "load")) $postgres.name $postgres.deskKey)
  (list "COURIER__SMTP_URL" (include "frontdesk.runs" (list $role "courier")) $email.name $email.smtpKey)
  (list "COURIER__IMAP_URL" (include "frontdesk.runs" (list $role "courier")) $email.name $email.imapKey)
  (list "TELEMETRY__ADMIN_TOKEN" (ne $role "load") $admin.name $admin.key)
  (list "DESK__OPERATOR_KEY" (include "frontdesk.runs" (list $role "desk")) $root.Values.operatorKey.existingSecret.name $root.Values.operatorKey.existingSecret.key)
  (list "DESK__RELAY__SECRET" (include "frontdesk.runs" (list $role "desk")) $root.Values.relay.existingSecret.name $root.Values.relay.existingSecret.key)
  (list "DESK__SETUP__TOKEN" (and (include "frontdesk.runs" (list $role "desk")) (not $site)) (include "frontdesk.secretName" (list $root "setup")) (include "frontdesk.secretKey" (list $root "setup")))
  (list "DESK__SETUP__ADMIN_EMAIL" (and (include "frontdesk.runs" (list $role "desk")) $site) $setup.name $setup.emailKey)
  (list "DESK__SETUP__ADMIN_PASSWORD" (and (include "frontdesk.runs" (list $role "desk")) $site) $setup.name $setup.passwordKey)
}}
{{- if and (index . 1) (index . 2) (index . 3) }}
- name: FRONTDESK_{{ index . 0 }}
  valueFrom:
    secretKeyRef:
      name: {{ index . 2 }}
      key: {{ index . 3 }}
{{- end }}
{{- end }}
{{- range include "frontdesk.secretFiles" . | fromYamlArray }}
- name: {{ .variable }}
  value: /secrets/{{ .volume }}/value
{{- end }}
{{- end }}

{{/* The user's secrets that a role reads only when it starts, with commas: (list $ "gateway"). */}}
{{- define "frontdesk.startSecrets" -}}
{{- $values := include "frontdesk.valuesOf" . | fromJson -}}
{{- $generated := include "frontdesk.name" (list (index . 0) "generated-") -}}
{{- $names := list -}}
{{- range concat (include "frontdesk.secretEnv" . | fromYamlArray) ($values.extraEnv | default list) ($values.extraEnvFrom | default list) -}}
{{- $name := dig "valueFrom" "secretKeyRef" "name" (dig "secretRef" "name" "" .) . -}}
{{- if not (hasPrefix $generated $name) }}{{ $names = append $names $name }}{{ end -}}
{{- end -}}
{{- range include "frontdesk.volumes" . | fromYamlArray -}}
{{- if has .name (list "redis-tls" "oidc-ca" "s3-ca") }}{{ $names = append $names .secret.secretName }}{{ end -}}
{{- end -}}
{{- compact $names | uniq | join "," -}}
{{- end }}

{{/* Changes with these secrets. Their UIDs keep readers of pods from guessing a password. */}}
{{- define "frontdesk.secretsChecksum" -}}
{{- $root := index . 0 -}}
{{- $contents := list (and (include "frontdesk.usesEngine" (list (index . 1) "postgres")) $root.Values.postgres.url) -}}
{{- range include "frontdesk.startSecrets" . | splitList "," | compact -}}
{{- with lookup "v1" "Secret" $root.Release.Namespace . }}{{ $contents = append $contents (list .metadata.uid .data) }}{{ end -}}
{{- end -}}
{{- toJson $contents | sha256sum -}}
{{- end }}

{{/* Annotations of a role's workload. Reloader, if installed, restarts it without an upgrade. */}}
{{- define "frontdesk.workloadAnnotations" -}}
{{- $reload := dict "secret.reloader.stakater.com/reload" (include "frontdesk.startSecrets" .) -}}
{{- mergeOverwrite $reload (index . 0).Values.commonAnnotations ((include "frontdesk.valuesOf" . | fromJson).annotations | default dict) | toYaml -}}
{{- end }}
