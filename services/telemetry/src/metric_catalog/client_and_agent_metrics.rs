//! Metrics of connections, queues, offers, agents and sign-in.

use super::labels::{
    AGENT_STATUS, ALARM_KIND, CLOSE_REASON, DESK_SIGN_IN_OUTCOME, ERASED_KIND,
    GATEWAY_SIGN_IN_OUTCOME, LIMIT, OFFER_OUTCOME, TRANSPORT, UNSERVED_ACTION, UNSERVED_REASON,
    WITHIN_ESTIMATE,
};
use super::{Metric, define_counter, define_gauge, define_histogram};

pub(super) const METRICS: &[Metric] = &[
    define_gauge("frontdesk_gateway_connections", "Open client connections, by transport.")
        .with_labels(&[TRANSPORT]),
    define_counter(
        "frontdesk_gateway_received_batches_total",
        "Batches of requests received from clients, by transport.",
    )
    .with_labels(&[TRANSPORT]),
    define_counter(
        "frontdesk_gateway_received_frames_total",
        "Requests received from clients, by transport.",
    )
    .with_labels(&[TRANSPORT]),
    define_counter(
        "frontdesk_gateway_received_bytes_total",
        "Bytes received from clients, by transport.",
    )
    .with_labels(&[TRANSPORT]),
    define_counter(
        "frontdesk_gateway_sent_bytes_total",
        "Bytes sent to clients, by transport. Added when a connection ends.",
    )
    .with_labels(&[TRANSPORT]),
    define_counter(
        "frontdesk_gateway_delivered_frames_total",
        "Events and notices queued for sending to clients.",
    ),
    define_counter(
        "frontdesk_gateway_hints_dropped_total",
        "Typing notices, read marks and other live updates skipped because a client reads too \
         slowly.",
    ),
    define_counter(
        "frontdesk_refused_total",
        "Connections and requests refused because a limit was reached, by limit.",
    )
    .with_labels(&[LIMIT]),
    define_counter(
        "frontdesk_gateway_closes_total",
        "Connections closed by the gateway, by reason.",
    )
    .with_labels(&[CLOSE_REASON]),
    define_counter(
        "frontdesk_gateway_sign_ins_total",
        "Sign-in attempts of agents and supervisors at the gateway, by result. limited: too many \
         attempts.",
    )
    .with_labels(&[GATEWAY_SIGN_IN_OUTCOME]),
    define_counter(
        "frontdesk_gateway_audit_failures_total",
        "Supervisor actions refused because the audit log could not be written.",
    ),
    define_histogram(
        "frontdesk_gateway_outbox_depth",
        "Frames waiting to be sent to a client, measured on each connection at every ping.",
    ),
    define_gauge(
        "frontdesk_gateway_outbox_limit",
        "Maximum number of frames that may wait for a client. Above it, the gateway disconnects \
         the client.",
    ),
    define_histogram(
        "frontdesk_gateway_acknowledgement_seconds",
        "Time from receiving a message until it is stored and acknowledged. Measured for 1 \
         message in 16.",
    ),
    define_histogram(
        "frontdesk_gateway_delivery_seconds",
        "Time from the sessions process to the reader's gateway. Measured for 1 event in 32; \
         depends on synchronized clocks.",
    ),
    define_gauge(
        "frontdesk_queueing_waiting",
        "Conversations waiting for an agent, without those offered to one.",
    ),
    define_gauge(
        "frontdesk_queueing_offered",
        "Conversations offered to an agent who has not answered yet.",
    ),
    define_histogram(
        "frontdesk_queueing_wait_seconds",
        "Time that conversations waited in a queue until they got an agent.",
    )
    .with_wait_buckets(),
    define_histogram(
        "frontdesk_queueing_estimate_error_seconds",
        "Difference between the estimated and the actual waiting time.",
    )
    .with_wait_buckets(),
    define_counter(
        "frontdesk_queueing_estimates_total",
        "Finished waits with an estimate, by whether they stayed within its upper bound.",
    )
    .with_labels(&[WITHIN_ESTIMATE]),
    define_counter(
        "frontdesk_queueing_unserved_total",
        "Conversations that a queue did not serve, by reason and by what the visitor got instead.",
    )
    .with_labels(&[UNSERVED_REASON, UNSERVED_ACTION]),
    define_counter(
        "frontdesk_queueing_alarms_total",
        "Alarms raised for conversations, by kind, such as a long wait.",
    )
    .with_labels(&[ALARM_KIND]),
    define_counter(
        "frontdesk_queueing_transfers_returned_total",
        "Transfers returned because no agent accepted them.",
    ),
    define_counter(
        "frontdesk_queueing_position_updates_total",
        "Updates of the queue position sent to waiting visitors.",
    ),
    define_counter(
        "frontdesk_queueing_conversation_updates_total",
        "Conversation updates processed by the queueing role.",
    ),
    define_counter(
        "frontdesk_queueing_refused_total",
        "Requests and conversation updates refused because the queueing role was overloaded or \
         stopping.",
    ),
    define_counter(
        "frontdesk_queueing_reconcile_failures_total",
        "Failed comparisons of the queues with all open conversations. They are retried.",
    ),
    define_counter(
        "frontdesk_queueing_stale_conversations_total",
        "Ended conversations that were still in a queue, because an update was lost. They are \
         removed when they are found.",
    ),
    define_counter(
        "frontdesk_routing_offers_total",
        "Offers of conversations to agents: how many were made, and their results.",
    )
    .with_labels(&[OFFER_OUTCOME]),
    define_histogram(
        "frontdesk_routing_assignment_wait_seconds",
        "Time from the start of the wait until an agent accepted the conversation.",
    )
    .with_wait_buckets(),
    define_counter(
        "frontdesk_routing_taken_over_total",
        "Conversations taken over by a supervisor.",
    ),
    define_histogram(
        "frontdesk_routing_round_seconds",
        "Duration of a matching round, which selects agents for waiting conversations.",
    ),
    define_counter(
        "frontdesk_routing_rounds_total",
        "Matching rounds, which select agents for waiting conversations.",
    ),
    define_histogram(
        "frontdesk_routing_round_requests",
        "Waiting conversations considered in a matching round.",
    ),
    define_histogram(
        "frontdesk_routing_round_assignments",
        "Conversations for which a matching round selected an agent.",
    ),
    define_counter(
        "frontdesk_routing_interrupted_assignments_total",
        "Interrupted assignments that were found and repaired.",
    ),
    define_counter(
        "frontdesk_routing_postponed_steps_total",
        "Assignment steps postponed because another role was unavailable. They are retried.",
    ),
    define_counter(
        "frontdesk_routing_reconcile_failures_total",
        "Failed searches for interrupted assignments. They are retried.",
    ),
    define_counter(
        "frontdesk_routing_notices_dropped_total",
        "Notices to agents, such as new offers, that could not be sent to a gateway.",
    ),
    define_gauge(
        "frontdesk_routing_running_operations",
        "Conversations with a routing operation in progress, such as making or accepting an offer.",
    ),
    define_counter(
        "frontdesk_routing_refused_total",
        "Routing operations refused because too many were in progress or waiting.",
    ),
    define_gauge("frontdesk_presence_agents", "Agents, by status.").with_labels(&[AGENT_STATUS]),
    define_gauge("frontdesk_presence_slots_used", "Chat slots in use, of agents in any status."),
    define_gauge(
        "frontdesk_presence_slots_capacity",
        "Chat slots of all online agents, free or in use. At 0, nobody can take new chats.",
    ),
    define_gauge(
        "frontdesk_presence_occupancy_ratio",
        "Chat slots in use divided by the slots of online agents. 0 if no agent is online.",
    ),
    define_counter(
        "frontdesk_desk_sign_ins_total",
        "Sign-ins by password or identity provider, by result. throttled: too soon after failures. \
         overloaded: too many at once.",
    )
    .with_labels(&[DESK_SIGN_IN_OUTCOME]),
    define_counter(
        "frontdesk_desk_expired_data_erased_total",
        "Conversations and attachments erased because their retention time was over.",
    )
    .with_labels(&[ERASED_KIND]),
    define_histogram(
        "frontdesk_desk_password_check_seconds",
        "Time to check a password at sign-in.",
    ),
];
