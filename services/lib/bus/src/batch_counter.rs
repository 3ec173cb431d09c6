//! Counts published batches, for the metric `frontdesk_bus_publishes_total`.

use frontdesk_telemetry::WorkCause;
use frontdesk_telemetry::metric_catalog::{self, Counter};

/// The handle is looked up once, so that a publish costs one atomic operation.
#[derive(Debug)]
pub(crate) struct BatchCounter(Counter);

impl BatchCounter {
    pub(crate) fn new(mode: &'static str, outcome: &'static str) -> Self {
        Self(metric_catalog::BUS_PUBLISHES.with_labels([mode, outcome]))
    }

    /// Leaves out the periodic repeats of `numbering`, because they carry no batch.
    pub(crate) fn count_batch(&self) {
        if !WorkCause::current().is_periodic() {
            self.0.increment(1);
        }
    }
}
