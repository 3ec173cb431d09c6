//! The metric labels. Each has a closed set of values. An unbounded value (a site, a queue, a
//! person, an address) is never a label.

use super::MetricLabel;
use strum::VariantNames as _;

const fn define_metric_label(name: &'static str, values: &'static [&'static str]) -> MetricLabel {
    MetricLabel { name, values }
}

pub(super) const TRANSPORT: MetricLabel =
    define_metric_label("transport", &["ws_protobuf", "ws_json", "grpc", "http"]);

pub(super) const MAIL_KIND: MetricLabel =
    define_metric_label("kind", &["answers", "transcript", "rule", "auto-reply", "staff"]);

pub(super) const MAIL_STATE: MetricLabel =
    define_metric_label("state", &["sent", "delayed", "failed"]);

pub(super) const LIMIT: MetricLabel =
    define_metric_label("limit", &frontdesk_core::limits::LIMIT_NAMES);

pub(super) const CLOSE_REASON: MetricLabel = define_metric_label(
    "reason",
    &[
        "draining",
        "too_slow",
        "silent",
        "too_many_connections",
        "overloaded",
        "token_refused",
        "token_expired",
        "protocol",
        "too_large",
        "no_hello",
        "signed_out",
    ],
);

pub(super) const INCOMING_MAIL_OUTCOME: MetricLabel = define_metric_label(
    "outcome",
    &["started", "continued", "duplicate", "bounce", "robot", "refused", "postponed"],
);

pub(super) const ERASED_KIND: MetricLabel =
    define_metric_label("kind", &["conversations", "attachments", "unsent_attachments"]);

pub(super) const GATEWAY_SIGN_IN_OUTCOME: MetricLabel =
    define_metric_label("outcome", &["ok", "refused", "limited"]);
pub(super) const DESK_SIGN_IN_OUTCOME: MetricLabel =
    define_metric_label("outcome", &["ok", "refused", "overloaded", "throttled"]);

pub(super) const COMMAND_OUTCOME: MetricLabel =
    define_metric_label("outcome", &["done", "sent", "duplicate", "rejected", "unavailable"]);
pub(super) const REJECTION_REASON: MetricLabel = define_metric_label(
    "reason",
    &["not_found", "forbidden", "invalid", "wrong_state", "missing_predecessor"],
);
pub(super) const COMMAND_REFUSAL_REASON: MetricLabel =
    define_metric_label("reason", &["owner_queue_full", "no_owner"]);

pub(super) const APPEND_OUTCOME: MetricLabel = define_metric_label(
    "outcome",
    &["ok", "duplicate", "seq_conflict", "fenced", "unavailable", "unknown", "queue_full"],
);

pub(super) const FILE_OPERATION: MetricLabel =
    define_metric_label("operation", &["put", "get", "delete"]);

pub(super) const BUS_MODE: MetricLabel = define_metric_label("mode", &["local", "redis", "direct"]);
pub(super) const PUBLISH_OUTCOME: MetricLabel =
    define_metric_label("outcome", &["accepted", "queue_full", "no_subscriber", "unavailable"]);
pub(super) const REDIS_CONNECTION_SIDE: MetricLabel =
    define_metric_label("side", &["publisher", "subscriber"]);

pub(super) const SHARD_ROLE: MetricLabel =
    define_metric_label("shard_role", &["sessions", "queueing", "routing", "courier"]);
pub const SUBSCRIBER_KIND: MetricLabel = define_metric_label(
    "kind",
    &["inbox", "search", "mail", "push", "rules", "webhook", "channel", "assistant", "voice"],
);
pub(super) const CHANNEL_ITEM_OUTCOME: MetricLabel =
    define_metric_label("outcome", &["handled", "postponed", "dropped", "forged"]);
pub(super) const DELIVERY_STATE: MetricLabel = define_metric_label(
    "state",
    &["sending", "delayed", "waiting", "sent", "delivered", "read", "failed"],
);
pub(super) const PUSH_OUTCOME: MetricLabel =
    define_metric_label("outcome", &["sent", "gone", "failed"]);
pub(super) const BATCH_OUTCOME: MetricLabel =
    define_metric_label("outcome", &["ok", "failed", "stuck", "unreadable"]);
pub(super) const SHARD_MOVE_STEP: MetricLabel =
    define_metric_label("step", &["acquired", "released", "release_reported", "acquire_failed"]);

pub(super) const PRESENCE_COMMAND: MetricLabel = define_metric_label(
    "command",
    &[
        "expire",
        "join_node",
        "drain_node",
        "remove_node",
        "assign_shards",
        "move_shards",
        "release_shards",
        "connect",
        "disconnect",
        "set_status",
        "reserve",
        "confirm",
        "release",
    ],
);
pub(super) const PRESENCE_COMMAND_OUTCOME: MetricLabel =
    define_metric_label("outcome", &["done", "refused", "failed"]);
pub(super) const AGENT_STATUS: MetricLabel =
    define_metric_label("status", &["online", "busy", "away", "offline"]);

pub(super) const WITHIN_ESTIMATE: MetricLabel =
    define_metric_label("within_estimate", &["yes", "no"]);
pub(super) const UNSERVED_REASON: MetricLabel =
    define_metric_label("reason", &["out_of_hours", "queue_full", "waited_too_long"]);
pub(super) const UNSERVED_ACTION: MetricLabel =
    define_metric_label("action", &["queue", "form", "callback"]);
pub(super) const ALARM_KIND: MetricLabel = define_metric_label(
    "kind",
    &["answer_overdue", "long_wait", "unanswered", "abandoned", "visitor_lost"],
);
pub(super) const OFFER_OUTCOME: MetricLabel = define_metric_label(
    "outcome",
    &[
        "made",
        "accepted",
        "declined",
        "expired",
        "withdrawn",
        "no_capacity",
        "no_longer_waiting",
        "unknown",
    ],
);

pub(super) const EXPORT_OUTCOME: MetricLabel = define_metric_label("outcome", &["sent", "failed"]);
pub(super) const SPAN_DROP_REASON: MetricLabel =
    define_metric_label("reason", &["queue_full", "too_many_failures", "too_many_incoming"]);

pub(super) const RELOAD_OUTCOME: MetricLabel = define_metric_label("outcome", &["done", "failed"]);

pub(super) const MESSAGE_STEP: MetricLabel =
    define_metric_label("step", crate::slow_steps::MessageStep::VARIANTS);
