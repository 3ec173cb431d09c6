//! Metrics of the bus over Redis.

use crate::PublishOutcome;
use crate::batch_counter::BatchCounter;
use frontdesk_telemetry::metric_catalog::{self, Counter, Gauge, Histogram};

/// The handles are looked up once, so that a publish costs one atomic operation.
#[derive(Debug)]
pub(super) struct BusMetrics {
    accepted: BatchCounter,
    queue_full: BatchCounter,
    no_subscriber: BatchCounter,
    unavailable: BatchCounter,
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
        let outcome = |name| BatchCounter::new("redis", name);
        let reconnects = |side| metric_catalog::BUS_RECONNECTS.with_labels([side]);
        Self {
            accepted: outcome("accepted"),
            queue_full: outcome("queue_full"),
            no_subscriber: outcome("no_subscriber"),
            unavailable: outcome("unavailable"),
            dropped_batches: metric_catalog::BUS_BATCHES_DROPPED.handle(),
            undecodable_messages: metric_catalog::BUS_MESSAGES_UNREADABLE.handle(),
            forged_messages: metric_catalog::BUS_MESSAGES_FORGED.handle(),
            connected: metric_catalog::BUS_CONNECTED.handle(),
            probe_seconds: metric_catalog::BUS_PROBE_SECONDS.handle(),
            probe_age: metric_catalog::BUS_PROBE_AGE_SECONDS.handle(),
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
        counter.count_batch();
    }
}
