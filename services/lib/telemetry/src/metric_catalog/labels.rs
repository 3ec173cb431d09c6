//! The metric labels. Each has a closed set of values. An unbounded value (a site, a queue, a
//! person, an address) is never a label. A label that lists no values takes them from declarations
//! elsewhere in the code, such as the methods of the schema.

use super::MetricLabel;
use strum::VariantNames as _;

macro_rules! declare_labels {
    ($($constant:ident: $name:literal = $values:expr;)+) => {
        $(pub const $constant: MetricLabel = MetricLabel { name: $name, values: $values };)+
    };
}

declare_labels! {
    TRANSPORT: "transport" = &["ws_protobuf", "ws_json", "grpc", "http"];
    EMAIL_KIND: "kind" = &["answers", "transcript", "rule", "auto-reply", "staff"];
    EMAIL_STATE: "state" = &["sent", "delayed", "overdue", "failed"];
    LIMIT: "limit" = &frontdesk_core::limits::LIMIT_NAMES;
    CLOSE_REASON: "reason" = &[
        "draining", "too_slow", "silent", "too_many_connections", "overloaded", "token_rejected",
        "token_expired", "protocol", "too_large", "no_hello", "signed_out", "access_changed",
    ];
    INCOMING_EMAIL_OUTCOME: "outcome" =
        &["started", "continued", "duplicate", "bounce", "robot", "spam", "rejected", "postponed"];
    ERASED_KIND: "kind" = &["conversations", "attachments", "unsent_attachments"];
    GATEWAY_SIGN_IN_OUTCOME: "outcome" = &["ok", "rejected", "limited"];
    DESK_SIGN_IN_OUTCOME: "outcome" = &["ok", "rejected", "overloaded", "throttled"];
    COMMAND_OUTCOME: "outcome" = &["done", "sent", "duplicate", "rejected", "unavailable"];
    REJECTION_REASON: "reason" =
        &["not_found", "forbidden", "invalid", "wrong_state", "missing_predecessor"];
    COMMAND_REJECTION_REASON: "reason" = &["owner_queue_full", "no_owner"];
    APPEND_OUTCOME: "outcome" =
        &["ok", "duplicate", "seq_conflict", "fenced", "unavailable", "unknown", "queue_full"];
    FILE_OPERATION: "operation" = &["put", "get", "delete"];
    BUS_MODE: "mode" = &["local", "redis", "direct"];
    PUBLISH_OUTCOME: "outcome" = &["accepted", "queue_full", "no_subscriber", "unavailable"];
    REDIS_CONNECTION_SIDE: "side" = &["publisher", "subscriber"];
    SHARD_ROLE: "shard_role" = &["sessions", "queueing", "routing", "courier"];
    SUBSCRIBER_KIND: "kind" =
        &["inbox", "reports", "search", "email", "notifications", "push", "rules", "webhook", "channel",
            "assistant", "voice", "app_push"];
    CHANNEL_ITEM_OUTCOME: "outcome" = &["handled", "postponed", "dropped", "forged"];
    DELIVERY_STATE: "state" =
        &["sending", "delayed", "overdue", "waiting", "sent", "delivered", "read", "failed"];
    HEALTH_KIND: "kind" = frontdesk_core::health_kind::HealthKind::VARIANTS;
    PUSH_OUTCOME: "outcome" = &["sent", "gone", "failed"];
    BATCH_OUTCOME: "outcome" = &["ok", "failed", "stuck", "unreadable"];
    SHARD_MOVE_STEP: "step" = &["acquired", "released", "release_reported", "acquire_failed"];
    PRESENCE_COMMAND: "command" = frontdesk_presence_core::PresenceAction::VARIANTS;
    PRESENCE_COMMAND_OUTCOME: "outcome" = &["done", "rejected", "failed"];
    AGENT_STATUS: "status" = &["online", "busy", "away", "offline"];
    WITHIN_ESTIMATE: "within_estimate" = &["yes", "no"];
    UNSERVED_REASON: "reason" = &["out_of_hours", "queue_full", "waited_too_long"];
    UNSERVED_ACTION: "action" = &["queue", "form", "callback"];
    OFFER_OUTCOME: "outcome" = &[
        "made", "accepted", "declined", "expired", "withdrawn", "no_capacity", "no_longer_waiting",
        "unknown",
    ];
    EXPORT_OUTCOME: "outcome" = &["sent", "failed"];
    SPAN_DROP_REASON: "reason" = &["queue_full", "too_many_failures", "too_many_incoming"];
    CERTIFICATE: "certificate" = &["gateway", "cluster", "authority"];
    MODEL_JOB: "model" = &["chat", "embeddings", "speech"];
    MODEL_OUTCOME: "outcome" = &["ok", "rejected", "timed_out", "unreachable", "unusable"];
    RELOAD_OUTCOME: "outcome" = &["done", "failed"];
    API_METHOD: "method" = &[];
    API_PROTOCOL: "protocol" = &["grpc", "http", "live", "mcp"];
    ROLE_CALL: "call" = &[];
    CROSSED_NETWORK: "network" = &["yes", "no"];
    SQL_STATEMENT: "statement" = &[];
    SQL_POOL: "pool" = &[];
    BUSY_SITE: "site" = &[];
    WORK_CAUSE: "cause" = crate::work_cause::WorkCause::VARIANTS;
    OPERATION_OUTCOME: "outcome" = crate::operation_outcome::OperationOutcome::VARIANTS;
    SLO: "slo" = crate::slo::Slo::VARIANTS;
    SLO_OUTCOME: "outcome" = crate::slo::SloOutcome::VARIANTS;
    MESSAGE_STEP: "step" = crate::message_step::MessageStep::VARIANTS;
}
