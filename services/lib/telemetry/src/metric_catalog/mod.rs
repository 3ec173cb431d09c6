//! The catalog of all Frontdesk metrics: name, kind, labels with all their values, and help text.
//! The `HELP` and `TYPE` lines, the histogram buckets, the reference page and the checks of
//! dashboards and alerts are made from this list. Code records a metric through its constant, which
//! this file must export.
//!
//! A name is `frontdesk_<part>_<what>[_<unit>]`; counters end in `_total`. Units are seconds, bytes
//! and ratios. A metric without a unit counts things. A label that lists its values here may have
//! no other.

#[macro_use]
mod declaration;

mod client_and_agent_metrics;
mod courier_metrics;
mod infrastructure_metrics;
pub mod labels;
mod operation_metrics;
mod ownership_metrics;

pub use client_and_agent_metrics::{
    DESK_EXPIRED_DATA_ERASED, DESK_PASSWORD_CHECK_SECONDS, DESK_SIGN_INS,
    GATEWAY_ACKNOWLEDGEMENT_SECONDS, GATEWAY_AUDIT_FAILURES, GATEWAY_BUSIEST_SITE_REQUESTS,
    GATEWAY_CLOSES, GATEWAY_CONNECTIONS, GATEWAY_DELIVERED_FRAMES, GATEWAY_DELIVERY_SECONDS,
    GATEWAY_HINTS_DROPPED, GATEWAY_OUTBOX_DEPTH, GATEWAY_OUTBOX_LIMIT, GATEWAY_RECEIVED_BATCHES,
    GATEWAY_RECEIVED_BYTES, GATEWAY_SENT_BYTES, GATEWAY_SIGN_INS, GATEWAY_SLO_EVENTS,
    GATEWAY_SLOWED_QUERIES, GATEWAY_TURNED_AWAY, GATEWAY_UNTRUSTED_PROXY_REQUESTS, PRESENCE_AGENTS,
    PRESENCE_OCCUPANCY_RATIO, PRESENCE_SLOTS_CAPACITY, PRESENCE_SLOTS_USED,
    QUEUEING_CONVERSATION_UPDATES, QUEUEING_ESTIMATE_ERROR_SECONDS, QUEUEING_ESTIMATES,
    QUEUEING_OFFERED, QUEUEING_POSITION_UPDATES, QUEUEING_RECONCILE_FAILURES, QUEUEING_REJECTED,
    QUEUEING_STALE_CONVERSATIONS, QUEUEING_TRANSFERS_RETURNED, QUEUEING_UNSERVED,
    QUEUEING_WAIT_SECONDS, QUEUEING_WAITING, REJECTED, ROUTING_ASSIGNMENT_WAIT_SECONDS,
    ROUTING_AUDIT_REPAIRS, ROUTING_INTERRUPTED_ASSIGNMENTS, ROUTING_NOTICES_DROPPED,
    ROUTING_OFFERS, ROUTING_POSTPONED_STEPS, ROUTING_RECONCILE_FAILURES, ROUTING_REJECTED,
    ROUTING_ROUND_ASSIGNMENTS, ROUTING_ROUND_REQUESTS, ROUTING_ROUND_SECONDS, ROUTING_ROUNDS,
    ROUTING_RUNNING_OPERATIONS, ROUTING_TAKEN_OVER,
};
pub use courier_metrics::{
    COURIER_APP_PUSHES, COURIER_BATCHES, COURIER_CHANNEL_DELIVERIES, COURIER_CHANNEL_ITEMS,
    COURIER_EMAILS, COURIER_FAILING_SECONDS, COURIER_INCOMING_EMAILS, COURIER_LAG_SECONDS,
    COURIER_MAILBOX_AWAY_SECONDS, COURIER_MAILBOX_CHECKS, COURIER_PUSHES,
    COURIER_STUCK_CONVERSATIONS, HEALTH_BROKEN, MODEL_CALL_SECONDS, MODEL_CALLS,
};
pub use declaration::{DeclaredMetric, MetricHandle};
pub use infrastructure_metrics::{
    BACKUP_LAST_SUCCESS_TIMESTAMP_SECONDS, BACKUP_OVERDUE, BUS_BATCHES_DROPPED, BUS_CONNECTED,
    BUS_MESSAGES_FORGED, BUS_MESSAGES_UNREADABLE, BUS_PROBE_AGE_SECONDS, BUS_PROBE_SECONDS,
    BUS_PUBLISHES, BUS_RECONNECTS, CLOCK_OFFSET_SECONDS, FILE_OPERATION_FAILURES,
    FILE_OPERATION_SECONDS, GATEWAY_BUS_LOSSES, GATEWAY_GAPS_DETECTED, GATEWAY_HISTORY_PAGES,
    GATEWAY_UNREADABLE_DELIVERIES, JOURNAL_APPENDS, JOURNAL_CHECKPOINT_FAILURES,
    JOURNAL_COMMIT_SECONDS, JOURNAL_GROUP_FAILURES, JOURNAL_GROUP_RECORDS, JOURNAL_QUEUE_DEPTH,
    JOURNAL_QUEUE_LIMIT, JOURNAL_RECORDS, PROCESS_CPU_SECONDS, PROCESS_OPEN_FDS,
    PROCESS_RESIDENT_MEMORY_BYTES, SLOW_STEPS, TASKS_PANICS, TASKS_RESTARTS,
    TLS_EXPIRY_TIMESTAMP_SECONDS, TLS_RELOADS, TRACES_DROPPED_SPANS, TRACES_EXPORTED_SPANS,
};
pub use labels::{HEALTH_KIND, SUBSCRIBER_KIND};
pub use metrics::{Counter, Gauge, Histogram};
pub use operation_metrics::{
    API_REQUEST_SECONDS, API_REQUESTS, ROLE_CALL_SECONDS, ROLE_CALLS, SQL_COMMITS, SQL_POOL_IN_USE,
    SQL_POOL_SIZE, SQL_POOL_WAIT_SECONDS, SQL_POOL_WAITS, SQL_ROWS, SQL_STATEMENT_SECONDS,
    SQL_STATEMENTS,
};
pub use ownership_metrics::{
    COMMANDS_REJECTED, GATEWAY_READERS_RESTARTED, PLACEMENT_MOVES, PLACEMENT_OWNED_SHARDS,
    PRESENCE_COMMANDS, RAFT_APPLIED_INDEX, RAFT_DISK_COMMIT_ENTRIES, RAFT_DISK_COMMIT_FAILURES,
    RAFT_DISK_COMMIT_SECONDS, RAFT_HAS_LEADER, RAFT_IS_LEADER, RAFT_LAST_LOG_INDEX,
    RAFT_PROPOSALS_FAILED, RAFT_PROPOSE_SECONDS, RAFT_SNAPSHOT_INDEX, RAFT_TERM, SESSIONS_COMMANDS,
    SESSIONS_COMMIT_SECONDS, SESSIONS_CONFLICTS, SESSIONS_CONVERSATIONS_IN_MEMORY,
    SESSIONS_EVENTS_LOST, SESSIONS_EVICTIONS, SESSIONS_LOADS, SESSIONS_MAILBOX_DEPTH,
    SESSIONS_MAILBOX_LIMIT, SESSIONS_MAILBOX_REJECTED, SESSIONS_NOTIFICATIONS_DROPPED,
    SESSIONS_PUBLISHES_LOST, SESSIONS_REJECTIONS, SESSIONS_RELOADS, SESSIONS_SHARDS_FENCED,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "snake_case")]
pub enum MetricKind {
    Counter,
    Gauge,
    Histogram,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MetricLabel {
    pub name: &'static str,
    /// Empty if declarations elsewhere in the code provide them.
    pub values: &'static [&'static str],
}

/// The histogram buckets of a metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BucketScale {
    /// Durations of machine work: microseconds to seconds.
    WorkSeconds,
    /// Durations that people wait: one second to one hour.
    WaitSeconds,
    /// Counts, such as items per batch.
    Counts,
}

#[derive(Debug, Clone, Copy)]
pub struct Metric {
    pub name: &'static str,
    pub kind: MetricKind,
    pub labels: &'static [MetricLabel],
    /// One line, for `HELP`.
    pub help: &'static str,
    bucket_scale: BucketScale,
}

impl Metric {
    const fn with_buckets(self, bucket_scale: BucketScale) -> Self {
        Self { bucket_scale, ..self }
    }

    /// The unit at the end of the name. `None` for a plain count, or a number such as a version.
    pub fn unit(&self) -> Option<&'static str> {
        let name = self.name.strip_suffix("_total").unwrap_or(self.name);
        name.rsplit('_').next().filter(|word| ["seconds", "bytes", "ratio"].contains(word))
    }

    pub(crate) fn bucket_scale(&self) -> BucketScale {
        if self.unit().is_none() { BucketScale::Counts } else { self.bucket_scale }
    }
}

/// All metrics, sorted by name. The standard `process_*` metrics come last.
pub fn all_metrics() -> Vec<Metric> {
    let lists = [
        client_and_agent_metrics::METRICS,
        courier_metrics::METRICS,
        operation_metrics::METRICS,
        ownership_metrics::METRICS,
        infrastructure_metrics::METRICS,
    ];
    let mut metrics: Vec<Metric> = lists.into_iter().flatten().copied().collect();
    metrics.sort_by_key(|metric| (!metric.name.starts_with("frontdesk_"), metric.name));
    metrics
}

/// Finds the metric of a series. A histogram has three series: `_bucket`, `_sum` and `_count`.
pub fn find_metric_of_series(series: &str) -> Option<Metric> {
    let metrics = all_metrics();
    let find_by_name = |name: &str| metrics.iter().find(|metric| metric.name == name).copied();
    let suffixes = ["_bucket", "_sum", "_count"];
    let find_histogram = || {
        let base = suffixes.iter().find_map(|suffix| series.strip_suffix(suffix))?;
        find_by_name(base).filter(|metric| metric.kind == MetricKind::Histogram)
    };
    find_by_name(series)
        .filter(|metric| metric.kind != MetricKind::Histogram)
        .or_else(find_histogram)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn metric_names_follow_the_naming_rules() {
        let mut seen = BTreeSet::new();
        for metric in all_metrics() {
            let name = metric.name;
            assert!(seen.insert(name), "{name} is listed twice");
            assert!(name.bytes().all(|b| b.is_ascii_lowercase() || b == b'_'), "{name}");
            assert_eq!(name.ends_with("_total"), metric.kind == MetricKind::Counter, "{name}");

            // A unit may stand only at the end, and other units are not allowed.
            let base = name.strip_suffix("_total").unwrap_or(name);
            for unit in ["seconds", "bytes", "ratio"] {
                let inside = base.split('_').rev().skip(1).any(|word| word == unit);
                assert!(!inside || name.starts_with("process_"), "{name}");
            }
            for unit in ["ms", "millis", "milliseconds", "micros", "minutes", "kb", "percent"] {
                assert!(!base.split('_').any(|word| word == unit), "{name}");
            }
            for suffix in ["_bucket", "_sum", "_count"] {
                assert!(!name.ends_with(suffix), "{name} looks like a part of a histogram");
            }
            assert!(name.starts_with("frontdesk_") || name.starts_with("process_"), "{name}");
        }
    }

    #[test]
    fn metrics_have_help_and_few_series() {
        for metric in all_metrics() {
            let name = metric.name;
            assert!(metric.help.ends_with('.') && !metric.help.contains(['|', '\n']), "{name}");
            let series: usize = metric.labels.iter().map(|label| label.values.len()).product();
            // Operators must see which limit rejects requests, so that metric has a series for each.
            let max_series = match name {
                "frontdesk_rejected_total" => labels::LIMIT.values.len(),
                _ => 80,
            };
            assert!(series <= max_series, "{name} would have {series} series");
            for label in metric.labels {
                assert!(!["role", "job", "instance", "pod", "le"].contains(&label.name), "{name}");
                let distinct: BTreeSet<_> = label.values.iter().collect();
                assert_eq!(distinct.len(), label.values.len(), "{name}: {}", label.name);
            }
        }
    }

    #[test]
    fn metrics_are_found_by_series_name() {
        let metric_name = |series| find_metric_of_series(series).map(|metric| metric.name);
        let commits = "frontdesk_journal_commit_seconds";
        assert_eq!(metric_name("frontdesk_journal_commit_seconds_bucket"), Some(commits));
        assert_eq!(metric_name(commits), None, "a histogram has no series with its own name");
        assert_eq!(metric_name("frontdesk_gateway_connections_count"), None);
        let connections = "frontdesk_gateway_connections";
        assert_eq!(metric_name(connections), Some(connections));
    }
}
