{{/*
The alerts about causes, after those of _slos.tpl about what people notice.
The summary says what is broken, the description what it means for visitors and agents.
services/docs/operate/runbook has a page for each group, with a section for each alert.
tests/cluster/chart makes each alert fire, on the series of a real cluster.
*/}}

{{- define "frontdesk.alerts" -}}
{{- $m := printf "namespace=%q,job=%q" .Release.Namespace (include "frontdesk.fullname" .) -}}
{{- $pod := "{{ $labels.pod }}" -}}
{{- $shardRole := "{{ $labels.shard_role }}" -}}
{{- $limit := "{{ $labels.limit }}" -}}
{{- $value := "{{ $value | humanize }}" -}}
{{- $count := "{{ $value | printf \"%.0f\" }}" -}}
{{- $percentage := "{{ $value | humanizePercentage }}" -}}
{{- $duration := "{{ $value | humanizeDuration }}" -}}
groups:
  {{- include "frontdesk.sloRules" (list . $m) | nindent 2 }}
  - name: frontdesk.group
    rules:
      - alert: FrontdeskNoLeader
        expr: max(frontdesk_raft_has_leader{ {{- $m -}} }) == 0 or absent(frontdesk_raft_has_leader{ {{- $m -}} })
        for: 1m
        severity: critical
        summary: The presence group has no leader, so waiting visitors get no agent
        description: >-
          Agents cannot change their status either. Chats that have an agent continue. More than half of the
          presence pods must run and reach each other.
      - alert: FrontdeskVoterMissing
        expr: count(frontdesk_raft_term{ {{- $m -}} }) < {{ ternary 1 (int .Values.presence.replicas) (eq .Values.shape "single") }}
        for: 5m
        severity: warning
        summary: A voter of the presence group is down
        description: >-
          {{ $count }} of {{ ternary 1 (int .Values.presence.replicas) (eq .Values.shape "single") }} voters run. Visitors and agents notice nothing
          yet. If too many voters fail, waiting visitors get no agent.
      - alert: FrontdeskElectionsOften
        expr: max(delta(frontdesk_raft_term{ {{- $m -}} }[15m])) > 4
        severity: warning
        summary: The presence group changes its leader again and again
        description: >-
          The voters have held {{ $count }} elections in 15 minutes. After each one, waiting visitors get no
          agent for one or two seconds.
      - alert: FrontdeskVoterLags
        expr: max(frontdesk_raft_last_log_index{ {{- $m -}} }) - min(frontdesk_raft_applied_index{ {{- $m -}} }) > 1000
        for: 5m
        severity: warning
        summary: A voter is far behind the others
        description: >-
          It lacks {{ $count }} log entries, so it could not take over quickly as the leader. Visitors and
          agents notice nothing yet.
      - alert: FrontdeskVoterDiskFails
        expr: sum by (pod) (increase(frontdesk_raft_disk_commit_failures_total{ {{- $m -}} }[5m])) > 0
        severity: critical
        summary: A voter cannot write to its volume
        description: >-
          {{ $pod }} does not vote until it can. Visitors and agents notice nothing while more than half of
          the voters work. Check whether the volume is full.
      - alert: FrontdeskVoterDiskSlow
        expr: histogram_quantile(0.99, sum by (pod, le) (rate(frontdesk_raft_disk_commit_seconds_bucket{ {{- $m -}} }[10m]))) > 0.1
        for: 10m
        severity: warning
        summary: A voter's volume is slow
        description: >-
          One write in a hundred takes {{ $duration }} or longer on {{ $pod }}. Each assignment takes
          several writes, so visitors wait longer for an agent.
      - alert: FrontdeskProposalsFail
        expr: sum(rate(frontdesk_raft_proposals_failed_total{ {{- $m -}} }[5m])) > 1
        for: 5m
        severity: warning
        summary: The presence group fails to carry out requests
        description: >-
          {{ $value }} requests a second fail. Agents get new chats late, and changes of their status take
          long.
  - name: frontdesk.processes
    rules:
      {{- $effects := dict "sessions" "no message is accepted" "queueing" "waiting visitors get no agent" "routing" "waiting visitors get no agent" "desk" "nobody can sign in" "courier" "no email and no webhook is sent" "assistant" "people get all questions" "gateway" "nobody can connect" }}
      {{- /* In the shapes single and nodes, one workload runs all roles. */}}
      {{- range $role := include "frontdesk.deployedRoles" . | fromJsonArray | default (list (ternary "single" "presence" (eq .Values.shape "single"))) }}
      {{- $effect := get $effects $role | default $effects.gateway }}
      - alert: FrontdeskRoleGone
        expr: sum(up{ {{- $m -}} ,role={{ $role | quote }}}) == 0 or absent(up{ {{- $m -}} ,role={{ $role | quote }}})
        for: 2m
        severity: critical
        role: {{ $role }}
        summary: No {{ $role }} process answers, so {{ $effect }}
        description: >-
          Prometheus reaches no {{ $role }} pod. If these pods are ready, Frontdesk works, and only
          Prometheus cannot reach them: check networkPolicy.metricsFrom.
      {{- end }}
      - alert: FrontdeskProcessDown
        expr: up{ {{- $m -}} } == 0
        for: 10m
        severity: warning
        summary: A process does not answer
        description: >-
          {{ $pod }} has not answered for 10 minutes. Visitors and agents notice nothing while other
          processes of its role have room for its work.
      - alert: FrontdeskTakeOversFail
        expr: sum by (shard_role) (increase(frontdesk_placement_moves_total{ {{- $m -}} ,step="acquire_failed"}[15m])) > 3
        severity: warning
        summary: Processes fail to take over shards
        description: >-
          {{ $count }} attempts of {{ $shardRole }} processes failed in 15 minutes. The chats or queues of
          these shards stand still until an attempt succeeds.
      - alert: FrontdeskPanics
        expr: sum by (pod) (increase(frontdesk_tasks_panics_total{ {{- $m -}} }[15m])) > 0
        severity: warning
        summary: A part of a process has crashed
        description: >-
          {{ $pod }} continues without this part, which may affect visitors or agents. This is a bug. The
          log of the pod names the part.
      - alert: FrontdeskFenced
        expr: sum by (pod) (increase(frontdesk_sessions_shards_fenced_total{ {{- $m -}} }[15m])) > 100
        severity: warning
        summary: A process still served chats that another process had taken over
        description: >-
          The database rejected the writes of {{ $pod }} for {{ $count }} shards, so no message is lost. The
          pod was frozen, or it could not reach the voters.
      - alert: FrontdeskCertificateNotRenewed
        expr: sum by (pod) (increase(frontdesk_tls_reloads_total{ {{- $m -}} ,outcome="failed"}[10m])) > 0
        severity: critical
        summary: A process cannot use its new certificate
        description: >-
          {{ $pod }} keeps the old certificate. When that expires, connections to this pod fail.
      - alert: FrontdeskCertificateExpires
        expr: min by (certificate) (frontdesk_tls_expiry_timestamp_seconds{ {{- $m -}} }) - time() < {{ int .Values.monitoring.rules.certificateHours }} * 3600
        for: 10m
        severity: critical
        summary: A certificate expires soon
        description: >-
          The certificate "{{ "{{ $labels.certificate }}" }}" expires in {{ $duration }}. Then connections fail.
  - name: frontdesk.messages
    rules:
      - alert: FrontdeskMailboxesFill
        expr: sum by (pod) (frontdesk_sessions_mailbox_depth{ {{- $m -}} }) / sum by (pod) (frontdesk_sessions_mailbox_limit{ {{- $m -}} }) > 0.5
        for: 2m
        severity: warning
        summary: A sessions process falls behind
        description: >-
          The request queues of {{ $pod }} are {{ $percentage }} full. When they are full, the process
          rejects requests, and messages have to wait.
      - alert: FrontdeskDeliveriesLate
        expr: histogram_quantile(0.99, sum by (le) (rate(frontdesk_gateway_delivery_seconds_bucket{ {{- $m -}} }[10m]))) > 1
        for: 10m
        severity: warning
        summary: Messages arrive late
        description: >-
          One message in a hundred takes {{ $duration }} or longer to reach its reader. Check the database,
          Redis, and the clocks of the nodes.
      - alert: FrontdeskBusSilent
        # Only a pod that runs a gateway listens to Redis.
        expr: min by (pod) (frontdesk_bus_connected{ {{- $m -}} }) == 0 and on (pod) frontdesk_gateway_connections{ {{- $m -}} }
        for: 2m
        severity: warning
        summary: A gateway receives nothing from Redis
        description: >-
          The other processes send messages to {{ $pod }} directly, so visitors and agents miss nothing.
          Check Redis.
  - name: frontdesk.people
    rules:
      - alert: FrontdeskGatewayNearlyFull
        expr: sum by (pod) (frontdesk_gateway_connections{ {{- $m -}} }) > {{ mulf .Values.gateway.connectionsPerPod 0.75 | floor | int64 }}
        for: 10m
        severity: warning
        summary: A gateway is nearly full
        description: >-
          {{ $pod }} has {{ $count }} of at most {{ int .Values.gateway.connectionsPerPod }} connections.
          When it is full, it rejects further visitors and agents. Add gateways (gateway.replicas).
      - alert: FrontdeskTurnsPeopleAway
        expr: sum by (limit) (rate(frontdesk_rejected_total{ {{- $m -}} ,limit!~"(person|conversation)_.*"}[5m])) > 1
        for: 10m
        severity: warning
        summary: Visitors or agents are rejected, because a limit is reached
        description: >-
          The gateways reject {{ $value }} connections or requests a second because of the limit "{{ $limit }}".
      - alert: FrontdeskOverloaded
        expr: sum(rate(frontdesk_gateway_turned_away_total{ {{- $m -}} }[2m])) > 0
        for: 5m
        severity: warning
        summary: New visitors must wait, because Frontdesk is overloaded
        description: >-
          The gateways ask {{ $value }} visitors a second to try again later. Running chats continue.
      - alert: FrontdeskFilesFail
        expr: sum(rate(frontdesk_file_operation_failures_total{ {{- $m -}} }[5m])) > 0
        for: 5m
        severity: warning
        summary: Files cannot be uploaded, downloaded or erased
        description: >-
          {{ $value }} operations a second fail. Chats continue without files. Data that should be erased is
          kept until the storage works again.
      - alert: FrontdeskPasswordsGuessed
        expr: sum(rate(frontdesk_desk_sign_ins_total{ {{- $m -}} ,outcome="rejected"}[10m])) > 1
        for: 10m
        severity: warning
        summary: Somebody is probably guessing passwords
        description: >-
          {{ $value }} sign-ins a second fail. Agents whose accounts are attacked may have to wait up to a
          minute before they can sign in.
      - alert: FrontdeskSignInsShed
        expr: sum(rate(frontdesk_desk_sign_ins_total{ {{- $m -}} ,outcome="overloaded"}[5m])) > 0
        for: 5m
        severity: warning
        summary: Agents cannot sign in, because too many sign in at once
        description: >-
          {{ $value }} sign-ins a second are rejected, and the agents are asked to try again. Add processes
          that check passwords (desk.replicas).
      - alert: FrontdeskAuditFails
        expr: sum(increase(frontdesk_gateway_audit_failures_total{ {{- $m -}} }[15m])) > 0
        severity: warning
        summary: Actions of supervisors are rejected, because the audit log cannot be written
        description: >-
          {{ $count }} actions were rejected in 15 minutes, such as taking over a chat or changing the
          configuration. Check the database.
      - alert: FrontdeskNobodyServes
        expr: sum(frontdesk_queueing_waiting{ {{- $m -}} }) > 0 and max(frontdesk_presence_slots_capacity{ {{- $m -}} }) == 0
        for: 10m
        severity: warning
        summary: Visitors are waiting, but no agent is online
        description: >-
          Call an agent. If nobody should be at work now, correct the opening hours in the site's
          configuration.
      - alert: FrontdeskWaitsLong
        expr: histogram_quantile(0.9, sum by (le) (rate(frontdesk_queueing_wait_seconds_bucket{ {{- $m -}} }[15m]))) > 300
        for: 15m
        severity: warning
        summary: Visitors wait long for an agent
        description: >-
          One visitor in ten waits {{ $duration }} or longer. Bring in more agents, or let more agents serve
          the busy queues.
      - alert: FrontdeskQueueUpdatesLost
        expr: sum(increase(frontdesk_queueing_stale_conversations_total{ {{- $m -}} }[30m])) > 0
        severity: warning
        summary: The queues had missed changes of chats
        description: >-
          The queues had missed a change of {{ $count }} chats, and are corrected now. Until then, visitors
          saw a wrong position.
  - name: frontdesk.courier
    rules:
      - alert: FrontdeskConnectionBroken
        expr: max by (kind) (frontdesk_health_broken{ {{- $m -}} }) > 0
        for: 10m
        severity: warning
        summary: A connection or a background job has been broken for 10 minutes
        description: >-
          The page Health of a site shows a problem. `frontdesk doctor` names the site, the reason and the remedy.
      - alert: FrontdeskEmailNotDelivered
        expr: max(frontdesk_courier_failing_seconds{ {{- $m -}} ,kind="email"}) > 900
        for: 1m
        severity: critical
        summary: Email has not been delivered for 15 minutes
        description: >-
          The SMTP server has not accepted an email for {{ $duration }}. Visitors who have left get no answer.
          Check the SMTP server and the log of the couriers.
      - alert: FrontdeskMailboxAway
        expr: max(frontdesk_courier_mailbox_away_seconds{ {{- $m -}} }) > 900
        for: 1m
        severity: critical
        summary: The mailbox has not been read for 15 minutes
        description: >-
          Reading the IMAP mailbox has been failing for {{ $duration }}. New emails wait there, and nobody sees them.
          Check the IMAP server and the log of the couriers.
      - alert: FrontdeskChannelFails
        expr: max(frontdesk_courier_failing_seconds{ {{- $m -}} ,kind="channel"}) > 900
        for: 1m
        severity: critical
        summary: A channel has not delivered an answer for 15 minutes
        description: >-
          A messenger's platform has not accepted an answer for {{ $duration }}. Customers wait for it.
          Read the platform's reason on the channel's page.
      - alert: FrontdeskWebhookStuck
        expr: sum(frontdesk_courier_stuck_conversations{ {{- $m -}} ,kind="webhook"}) > 0
        for: 1m
        severity: warning
        summary: A webhook is stuck
        description: >-
          A receiver has rejected events for three days, so Frontdesk no longer retries {{ $count }} conversations.
          Repair the receiver. Then retry or skip these events.
      - alert: FrontdeskCourierBehind
        # A platform that hangs also causes a lag, but has its own alert.
        expr: >-
          max by (kind) (frontdesk_courier_lag_seconds{ {{- $m -}} }) > 300
          unless max by (kind) (frontdesk_courier_failing_seconds{ {{- $m -}} ,kind="channel"}) > 900
        for: 15m
        severity: warning
        summary: The courier is behind
        description: >-
          Events wait {{ $duration }} for email, search, rules, a channel or a webhook. Check whether a receiver or the
          database is slow.
{{- end }}
