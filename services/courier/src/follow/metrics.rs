//! The metrics of following. Sites and names of webhooks must not be labels, because their number
//! is unlimited.

use super::stream_link::StreamStatus;
use super::subscription::Subscription;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_telemetry::metric_catalog;
use std::sync::Arc;

/// The log is read once a second, so a younger read is no lag.
const USUAL_READ_AGE: Millis = Millis::from_secs(2);

pub(super) fn count_batch(kind: &'static str, outcome: &'static str) {
    metric_catalog::COURIER_BATCHES.with_labels([kind, outcome]).increment(1);
}

/// `subscriptions` are those of the sites that this courier owns.
pub(super) fn publish_backlog_gauges(
    subscriptions: &[Arc<Subscription>],
    status: &StreamStatus,
    now: Timestamp,
) {
    let age = |time: Option<Timestamp>| now.since(time.unwrap_or(now)).to_duration().as_secs_f64();
    let stream_lag = age(Some(status.current_at + USUAL_READ_AGE));
    for &kind in metric_catalog::SUBSCRIBER_KIND.values {
        let of_kind = subscriptions.iter().filter(|one| one.profile.kind == kind);
        let delays = Vec::from_iter(of_kind.map(|one| *one.delays.lock()));
        let oldest_failure = delays.iter().filter_map(|one| one.oldest_failure).min();
        let stuck: u64 = delays.iter().map(|one| one.stuck).sum();
        let lag = age(status.oldest_due.get(kind).copied()).max(stream_lag);

        metric_catalog::COURIER_LAG_SECONDS.with_labels([kind]).set(lag);
        metric_catalog::COURIER_FAILING_SECONDS.with_labels([kind]).set(age(oldest_failure));
        metric_catalog::COURIER_STUCK_CONVERSATIONS.with_labels([kind]).set(stuck as f64);
    }
}
