//! The metrics of following. Sites and names of webhooks must not be labels, because their number
//! is unlimited.

use super::followed_site::FollowedSite;
use frontdesk_core::time::Timestamp;
use frontdesk_telemetry::metric_catalog;
use std::sync::Arc;

pub(super) fn count_batch(kind: &'static str, outcome: &'static str) {
    metric_catalog::COURIER_BATCHES.with_labels([kind, outcome]).increment(1);
}

pub(super) fn publish_backlog_gauges(sites: &[Arc<FollowedSite>], now: Timestamp) {
    let lanes: Vec<_> = sites.iter().flat_map(|site| site.lanes()).collect();
    let age = |time: Option<Timestamp>| now.since(time.unwrap_or(now)).to_duration().as_secs_f64();
    for &kind in metric_catalog::SUBSCRIBER_KIND.values {
        let of_kind = lanes.iter().filter(|lane| lane.profile.kind == kind);
        let backlogs: Vec<_> = of_kind.map(|lane| lane.backlog()).collect();
        let oldest_due = backlogs.iter().filter_map(|b| b.oldest_due).min();
        let oldest_failure = backlogs.iter().filter_map(|b| b.counts.oldest_failure).min();
        let stuck: u64 = backlogs.iter().map(|b| b.counts.stuck).sum();
        metric_catalog::COURIER_LAG_SECONDS.with_labels([kind]).set(age(oldest_due));
        metric_catalog::COURIER_FAILING_SECONDS.with_labels([kind]).set(age(oldest_failure));
        metric_catalog::COURIER_STUCK_CONVERSATIONS.with_labels([kind]).set(stuck as f64);
    }
}
