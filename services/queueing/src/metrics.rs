//! The role's metrics. Sites and queues must not be labels, because their number is unlimited.

use frontdesk_conversation::queue::WaitEstimate;
use frontdesk_conversation::{UnservedAction, UnservedReason};
use frontdesk_core::time::Millis;
use frontdesk_telemetry::metric_catalog;

pub(crate) fn adjust_queue_gauges(waiting_change: i64, offered_change: i64) {
    metric_catalog::QUEUEING_WAITING.handle().increment(waiting_change as f64);
    metric_catalog::QUEUEING_OFFERED.handle().increment(offered_change as f64);
}

pub(crate) fn record_finished_wait(waited: Millis, estimated: Option<WaitEstimate>) {
    let seconds = |m: Millis| m.to_duration().as_secs_f64();
    metric_catalog::QUEUEING_WAIT_SECONDS.record(seconds(waited));
    if let Some(estimated) = estimated {
        let error = (seconds(waited) - seconds(estimated.mean)).abs();
        metric_catalog::QUEUEING_ESTIMATE_ERROR_SECONDS.record(error);
        let within_estimate = if waited <= estimated.p90 { "yes" } else { "no" };
        metric_catalog::QUEUEING_ESTIMATES.with_labels([within_estimate]).increment(1);
    }
}

pub(crate) fn count_unserved_conversation(
    unserved_reason: UnservedReason,
    unserved_action: &UnservedAction,
) {
    let reason = match unserved_reason {
        UnservedReason::OutOfHours => "out_of_hours",
        UnservedReason::QueueFull => "queue_full",
        UnservedReason::WaitedTooLong => "waited_too_long",
    };
    let action = match unserved_action {
        UnservedAction::MoveToQueue(_) => "queue",
        UnservedAction::MoveToInbox => "form",
        UnservedAction::OfferCallback => "callback",
    };
    metric_catalog::QUEUEING_UNSERVED.with_labels([reason, action]).increment(1);
}
