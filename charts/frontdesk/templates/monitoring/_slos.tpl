{{/*
The rules of the SLOs, and of the single operations behind them: (list $ matchers).
services/docs/operate/kubernetes/slos.md explains them.

A burn rate says how fast the error budget is spent: at 1 it lasts exactly 30 days. An alert needs a
high rate in a long window, which shows that it matters, and in a short one, which shows that it
still goes on. On a quiet day one failure is a large share, so an alert also needs several of them.
*/}}
{{- define "frontdesk.sloRules" -}}
{{- $objectives := (index . 0).Values.monitoring.rules.objectives -}}
{{- $m := index . 1 -}}
{{- $minFailures := 5 -}}
{{- $events := printf "frontdesk_gateway_slo_events_total{%s,cause=\"demand\"" $m -}}
{{- $critical := list (dict "long" "1h" "short" "5m" "rate" 14.4) (dict "long" "6h" "short" "30m" "rate" 6) -}}
{{- $warning := list (dict "long" "3d" "short" "6h" "rate" 1) -}}
{{- $slos := list
  (dict "name" "messages" "alert" "FrontdeskMessagesFail"
    "summary" "Messages are acknowledged late or not at all"
    "effect" "Visitors and agents see their messages wait. Acknowledged messages are safe.")
  (dict "name" "offers" "alert" "FrontdeskOffersFail"
    "summary" "Waiting chats are not offered, although agents are free"
    "effect" "Visitors wait in vain. Chats that have an agent continue.")
  (dict "name" "api" "alert" "FrontdeskApiFails"
    "summary" "Calls of the API fail"
    "effect" "Visitors, agents and integrations get errors.") -}}
- name: frontdesk.slos
  rules:
    {{- range $slos }}
    - record: frontdesk:slo_error_budget:ratio
      expr: vector(1 - {{ get $objectives .name }} / 100)
      labels: {slo: {{ .name }}}
    {{- end }}
    {{- range list "5m" "30m" "1h" "6h" "3d" }}
    - record: frontdesk:slo_burn:rate{{ . }}
      expr: >-
        sum by (slo) (rate({{ $events }},outcome="bad"}[{{ . }}]))
        / sum by (slo) (rate({{ $events }}}[{{ . }}]))
        / on (slo) frontdesk:slo_error_budget:ratio{ {{- $m -}} }
    {{- end }}
    {{- range $slo := $slos }}
    {{- range $severity, $windows := dict "critical" $critical "warning" $warning }}
    - alert: {{ $slo.alert }}
      expr: >-
        {{- range $index, $_ := $windows }}
        {{ if $index }}or {{ end }}(frontdesk:slo_burn:rate{{ .long }}{ {{- $m -}} ,slo="{{ $slo.name }}"} > {{ .rate }}
        and frontdesk:slo_burn:rate{{ .short }}{ {{- $m -}} } > {{ .rate }}
        and on (slo) round(sum by (slo) (increase({{ $events }},outcome="bad"}[{{ .long }}]))) >= {{ $minFailures }})
        {{- end }}
      for: {{ eq $severity "critical" | ternary "2m" "15m" }}
      severity: {{ $severity }}
      summary: {{ $slo.summary }}
      description: >-
        {{ $slo.effect }} The objective of {{ get $objectives $slo.name }} % allows some failures, and they happen
        {{ "{{ $value | humanize }}" }} times as often.
    {{- end }}
    {{- end }}
    {{- range $kind, $metric := dict "method" "api_requests" "call" "role_calls" "statement" "sql_statements" "pool" "sql_pool_waits" }}
    {{- /* A starting process asks its peers and the presence group whether they are there yet, and a failure is a normal answer to that. */}}
    {{- $noProbes := ternary ",call!~\"Process[.].*|Presence[.]read_cluster_view\"" "" (eq $kind "call") }}
    {{- $runs := printf "frontdesk_%s_total{%s,cause=~\"demand|periodic\"%s}" $metric $m $noProbes }}
    # A series appears with the first run of its operation, and increase() misses the value with
    # which it appears. A series that is new in the window therefore counts with its whole value.
    - record: frontdesk:operations:increase10m
      expr: >-
        sum by (operation, outcome) (label_replace(
        ({{ $runs }} unless last_over_time({{ $runs }}[10m] offset 10m)) or increase({{ $runs }}[10m]),
        "operation", "$1", "{{ $kind }}", "(.*)"))
      labels: {kind: {{ $kind }}}
    {{- end }}
    {{- $failures := printf "sum by (kind, operation) (frontdesk:operations:increase10m{%s,outcome=\"failed\"})" $m }}
    - alert: FrontdeskOperationFails
      expr: >-
        round({{ $failures }}) >= {{ $minFailures }}
        and {{ $failures }} / sum by (kind, operation) (frontdesk:operations:increase10m{ {{- $m -}} }) > 0.25
      for: 2m
      severity: warning
      summary: A method, a call between roles, an SQL statement or a pool keeps failing
      description: >-
        The {{ "{{ $labels.kind }} {{ $labels.operation }}" }} has failed {{ "{{ $value }}" }} times in 10 minutes,
        which is more than a quarter of its runs. The feature that needs it may be broken for everybody.
{{- end }}
