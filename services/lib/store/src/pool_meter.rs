//! Measures a pool of database connections: its size, its use, and the waits for it.

use frontdesk_telemetry::metric_catalog::{self, Gauge};
use frontdesk_telemetry::operations::{
    OperationMeter, OperationOutcome, OperationTimer, SQL_POOL_WAITS,
};

/// The pools of a process that share a name are shown as one.
#[derive(Debug)]
pub struct PoolMeter {
    waits: &'static OperationMeter,
    in_use: Gauge,
    _size: GaugeShare,
}

/// A part of a gauge's value. Dropping it takes that part away.
#[derive(Debug)]
#[must_use]
pub struct GaugeShare {
    gauge: Gauge,
    amount: f64,
}

impl PoolMeter {
    pub fn new(name: &'static str, size: usize) -> Self {
        Self {
            waits: SQL_POOL_WAITS.register_meter([name]),
            in_use: metric_catalog::SQL_POOL_IN_USE.with_labels([name]),
            _size: GaugeShare::add(metric_catalog::SQL_POOL_SIZE.with_labels([name]), size as f64),
        }
    }

    /// Measures the wait for a connection, which counts as in use until the share is dropped.
    pub async fn measure_wait<T, E>(
        &self,
        wait: impl Future<Output = Result<T, E>>,
    ) -> Result<(T, GaugeShare), E> {
        let timer = self.start_wait_timer();
        let result = wait.await;
        timer.finish(OperationOutcome::ok_or_failed(&result));
        Ok((result?, self.mark_in_use()))
    }

    pub(crate) fn start_wait_timer(&self) -> OperationTimer {
        self.waits.start_timer()
    }

    pub(crate) fn mark_in_use(&self) -> GaugeShare {
        GaugeShare::add(self.in_use.clone(), 1.0)
    }
}

impl GaugeShare {
    fn add(gauge: Gauge, amount: f64) -> Self {
        gauge.increment(amount);
        Self { gauge, amount }
    }
}

impl Drop for GaugeShare {
    fn drop(&mut self) {
        self.gauge.decrement(self.amount);
    }
}
