//! Metrics of connections, queues, offers, agents and sign-in.

declare_metrics! {
    /// Events that the SLOs judge. messages: acknowledged within a second. offers: a waiting chat
    /// is offered while an agent is free. api: any other request does not fail.
    GATEWAY_SLO_EVENTS: Counter =
        "frontdesk_gateway_slo_events_total", labels [SLO, WORK_CAUSE, SLO_OUTCOME];
    /// Open client connections, by transport.
    GATEWAY_CONNECTIONS: Gauge = "frontdesk_gateway_connections", labels [TRANSPORT];
    /// Batches of requests received from clients, by transport.
    GATEWAY_RECEIVED_BATCHES: Counter =
        "frontdesk_gateway_received_batches_total", labels [TRANSPORT];
    /// Bytes received from clients, by transport.
    GATEWAY_RECEIVED_BYTES: Counter = "frontdesk_gateway_received_bytes_total", labels [TRANSPORT];
    /// Bytes sent to clients, by transport. Added when a connection ends.
    GATEWAY_SENT_BYTES: Counter = "frontdesk_gateway_sent_bytes_total", labels [TRANSPORT];
    /// Events and notices queued for sending to clients.
    GATEWAY_DELIVERED_FRAMES: Counter = "frontdesk_gateway_delivered_frames_total";
    /// Typing notices, read marks and other live updates skipped because a client reads too slowly,
    /// and typing and viewing notices dropped because messages were late.
    GATEWAY_HINTS_DROPPED: Counter = "frontdesk_gateway_hints_dropped_total";
    /// Connections and requests rejected because a limit was reached, by limit.
    REJECTED: Counter = "frontdesk_rejected_total", labels [LIMIT];
    /// Requests whose `X-Forwarded-For` named a client behind an address that is not in
    /// `gateway.trusted_proxies`.
    GATEWAY_UNTRUSTED_PROXY_REQUESTS: Counter = "frontdesk_gateway_untrusted_proxy_requests_total";
    /// Times that a new visitor was asked to try again later, because Frontdesk is overloaded.
    GATEWAY_TURNED_AWAY: Counter = "frontdesk_gateway_turned_away_total";
    /// Lists, searches and reports that had to wait, because messages were late.
    GATEWAY_SLOWED_QUERIES: Counter = "frontdesk_gateway_slowed_queries_total";
    /// Connections closed by the gateway, by reason.
    GATEWAY_CLOSES: Counter = "frontdesk_gateway_closes_total", labels [CLOSE_REASON];
    /// Requests of the last minute, also rejected ones, for the ten busiest sites of this gateway.
    GATEWAY_BUSIEST_SITE_REQUESTS: Gauge =
        "frontdesk_gateway_busiest_site_requests", labels [BUSY_SITE];
    /// Sign-in attempts of agents and supervisors at the gateway, by result. limited: too many
    /// attempts.
    GATEWAY_SIGN_INS: Counter =
        "frontdesk_gateway_sign_ins_total", labels [GATEWAY_SIGN_IN_OUTCOME];
    /// Supervisor actions rejected because the audit log could not be written.
    GATEWAY_AUDIT_FAILURES: Counter = "frontdesk_gateway_audit_failures_total";
    /// Frames waiting to be sent to a client, measured on each connection at every ping.
    GATEWAY_OUTBOX_DEPTH: Histogram = "frontdesk_gateway_outbox_depth";
    /// Maximum number of frames that may wait for a client. Above it, the gateway disconnects the
    /// client.
    GATEWAY_OUTBOX_LIMIT: Gauge = "frontdesk_gateway_outbox_limit";
    /// Time from receiving a message until it is stored and acknowledged. Measured for 1 message in
    /// 16.
    GATEWAY_ACKNOWLEDGEMENT_SECONDS: Histogram = "frontdesk_gateway_acknowledgement_seconds";
    /// Time from the sessions process to the reader's gateway. Measured for 1 event in 32; depends
    /// on synchronized clocks.
    GATEWAY_DELIVERY_SECONDS: Histogram = "frontdesk_gateway_delivery_seconds";
    /// Conversations waiting for an agent, without those offered to one.
    QUEUEING_WAITING: Gauge = "frontdesk_queueing_waiting";
    /// Conversations offered to an agent who has not answered yet.
    QUEUEING_OFFERED: Gauge = "frontdesk_queueing_offered";
    /// Time that conversations waited in a queue until they got an agent.
    QUEUEING_WAIT_SECONDS: Histogram = "frontdesk_queueing_wait_seconds", buckets WaitSeconds;
    /// Difference between the estimated and the actual waiting time.
    QUEUEING_ESTIMATE_ERROR_SECONDS: Histogram =
        "frontdesk_queueing_estimate_error_seconds", buckets WaitSeconds;
    /// Finished waits with an estimate, by whether they stayed within its upper bound.
    QUEUEING_ESTIMATES: Counter = "frontdesk_queueing_estimates_total", labels [WITHIN_ESTIMATE];
    /// Conversations that a queue did not serve, by reason and by what the visitor got instead.
    QUEUEING_UNSERVED: Counter =
        "frontdesk_queueing_unserved_total", labels [UNSERVED_REASON, UNSERVED_ACTION];
    /// Transfers returned because no agent accepted them.
    QUEUEING_TRANSFERS_RETURNED: Counter = "frontdesk_queueing_transfers_returned_total";
    /// Updates of the queue position sent to waiting visitors.
    QUEUEING_POSITION_UPDATES: Counter = "frontdesk_queueing_position_updates_total";
    /// Conversation updates processed by the queueing role.
    QUEUEING_CONVERSATION_UPDATES: Counter = "frontdesk_queueing_conversation_updates_total";
    /// Requests and conversation updates rejected because the queueing role was overloaded or
    /// stopping.
    QUEUEING_REJECTED: Counter = "frontdesk_queueing_rejected_total";
    /// Failed comparisons of the queues with all open conversations. They are retried.
    QUEUEING_RECONCILE_FAILURES: Counter = "frontdesk_queueing_reconcile_failures_total";
    /// Chats whose start, change or end the queues had missed, because an update was lost. The
    /// queues are corrected when such a chat is found.
    QUEUEING_STALE_CONVERSATIONS: Counter = "frontdesk_queueing_stale_conversations_total";
    /// Offers of conversations to agents: how many were made, and their results.
    ROUTING_OFFERS: Counter = "frontdesk_routing_offers_total", labels [OFFER_OUTCOME];
    /// Time from the start of the wait until an agent accepted the conversation.
    ROUTING_ASSIGNMENT_WAIT_SECONDS: Histogram =
        "frontdesk_routing_assignment_wait_seconds", buckets WaitSeconds;
    /// Conversations taken over by a supervisor.
    ROUTING_TAKEN_OVER: Counter = "frontdesk_routing_taken_over_total";
    /// Duration of a matching round, which selects agents for waiting conversations.
    ROUTING_ROUND_SECONDS: Histogram = "frontdesk_routing_round_seconds";
    /// Matching rounds, which select agents for waiting conversations.
    ROUTING_ROUNDS: Counter = "frontdesk_routing_rounds_total";
    /// Waiting conversations considered in a matching round.
    ROUTING_ROUND_REQUESTS: Histogram = "frontdesk_routing_round_requests";
    /// Conversations for which a matching round selected an agent.
    ROUTING_ROUND_ASSIGNMENTS: Histogram = "frontdesk_routing_round_assignments";
    /// Interrupted assignments that were found and repaired.
    ROUTING_INTERRUPTED_ASSIGNMENTS: Counter = "frontdesk_routing_interrupted_assignments_total";
    /// Missed changes and interrupted assignments that only the periodic audit has found, because
    /// no failure had pointed to them. It should stay near zero.
    ROUTING_AUDIT_REPAIRS: Counter = "frontdesk_routing_audit_repairs_total";
    /// Assignment steps postponed because another role was unavailable. They are retried.
    ROUTING_POSTPONED_STEPS: Counter = "frontdesk_routing_postponed_steps_total";
    /// Failed searches for interrupted assignments. They are retried.
    ROUTING_RECONCILE_FAILURES: Counter = "frontdesk_routing_reconcile_failures_total";
    /// Notices to agents, such as new offers, that could not be sent to a gateway.
    ROUTING_NOTICES_DROPPED: Counter = "frontdesk_routing_notices_dropped_total";
    /// Conversations with a routing operation in progress, such as making or accepting an offer.
    ROUTING_RUNNING_OPERATIONS: Gauge = "frontdesk_routing_running_operations";
    /// Routing operations rejected because too many were in progress or waiting.
    ROUTING_REJECTED: Counter = "frontdesk_routing_rejected_total";
    /// Agents, by status.
    PRESENCE_AGENTS: Gauge = "frontdesk_presence_agents", labels [AGENT_STATUS];
    /// Chat slots in use, of agents in any status.
    PRESENCE_SLOTS_USED: Gauge = "frontdesk_presence_slots_used";
    /// Chat slots of all online agents, free or in use. At 0, nobody can take new chats.
    PRESENCE_SLOTS_CAPACITY: Gauge = "frontdesk_presence_slots_capacity";
    /// Chat slots in use divided by the slots of online agents. 0 if no agent is online.
    PRESENCE_OCCUPANCY_RATIO: Gauge = "frontdesk_presence_occupancy_ratio";
    /// Sign-ins by password or identity provider, by result. throttled: too soon after failures.
    /// overloaded: too many at once.
    DESK_SIGN_INS: Counter = "frontdesk_desk_sign_ins_total", labels [DESK_SIGN_IN_OUTCOME];
    /// Conversations and attachments erased because their retention time was over.
    DESK_EXPIRED_DATA_ERASED: Counter =
        "frontdesk_desk_expired_data_erased_total", labels [ERASED_KIND];
    /// Time to check a password at sign-in.
    DESK_PASSWORD_CHECK_SECONDS: Histogram = "frontdesk_desk_password_check_seconds";
}
