//! The role's metrics.

use frontdesk_core::time::Millis;
use frontdesk_telemetry::metric_catalog;
use std::time::Duration;

#[derive(Debug, Clone, Copy, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum OfferResult {
    Made,
    Accepted,
    Declined,
    Expired,
    Withdrawn,
    /// The agent had no capacity after all.
    NoCapacity,
    /// The conversation was not waiting any more.
    NoLongerWaiting,
    /// Unknown. The reconciler finds the actual result.
    Unknown,
}

pub(crate) fn count_offer_result(outcome: OfferResult) {
    metric_catalog::ROUTING_OFFERS.with_labels([outcome.into()]).increment(1);
}

/// Records the time from the start of the wait to the assignment.
pub(crate) fn record_time_to_assignment(waited: Millis) {
    let seconds = waited.to_duration().as_secs_f64();
    metric_catalog::ROUTING_ASSIGNMENT_WAIT_SECONDS.record(seconds);
}

/// Records the size and duration of a matching round.
pub(crate) fn record_matching_round(requests: usize, assignments: usize, duration: Duration) {
    metric_catalog::ROUTING_ROUND_SECONDS.record(duration.as_secs_f64());
    metric_catalog::ROUTING_ROUNDS.increment(1);
    metric_catalog::ROUTING_ROUND_REQUESTS.record(requests as f64);
    metric_catalog::ROUTING_ROUND_ASSIGNMENTS.record(assignments as f64);
}
