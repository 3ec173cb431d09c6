//! Metrics of the bus over Redis.

use crate::PublishOutcome;
use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};

/// The handles are looked up once, so that a publish costs one atomic operation.
#[derive(Debug)]
pub(super) struct BusMetrics {
    accepted: Counter,
    queue_full: Counter,
    no_subscriber: Counter,
    unavailable: Counter,
    /// Batches that were accepted and dropped later.
    pub(super) dropped_batches: Counter,
    /// Messages that could not be decoded.
    pub(super) undecodable_messages: Counter,
    pub(super) forged_messages: Counter,
    /// 1 while the subscription of this process receives messages.
    pub(super) connected: Gauge,
    pub(super) probe_seconds: Histogram,
    /// Seconds since the latest returned probe was sent.
    pub(super) probe_age: Gauge,
    /// Reconnects, of the publisher and of subscribers.
    pub(super) publisher_reconnects: Counter,
    pub(super) subscriber_reconnects: Counter,
}

impl BusMetrics {
    pub(super) fn new() -> Self {
        let outcome =
            |name| counter!("frontdesk_bus_publishes_total", "mode" => "redis", "outcome" => name);
        let reconnects = |side| counter!("frontdesk_bus_reconnects_total", "side" => side);
        Self {
            accepted: outcome("accepted"),
            queue_full: outcome("queue_full"),
            no_subscriber: outcome("no_subscriber"),
            unavailable: outcome("unavailable"),
            dropped_batches: counter!("frontdesk_bus_batches_dropped_total"),
            undecodable_messages: counter!("frontdesk_bus_messages_unreadable_total"),
            forged_messages: counter!("frontdesk_bus_messages_forged_total"),
            connected: gauge!("frontdesk_bus_connected"),
            probe_seconds: histogram!("frontdesk_bus_probe_seconds"),
            probe_age: gauge!("frontdesk_bus_probe_age_seconds"),
            publisher_reconnects: reconnects("publisher"),
            subscriber_reconnects: reconnects("subscriber"),
        }
    }

    pub(super) fn count_publish_outcome(&self, outcome: PublishOutcome) {
        let counter = match outcome {
            PublishOutcome::Accepted => &self.accepted,
            PublishOutcome::QueueFull => &self.queue_full,
            PublishOutcome::NoSubscriber => &self.no_subscriber,
            PublishOutcome::BusUnavailable => &self.unavailable,
        };
        counter.increment(1);
    }
}
