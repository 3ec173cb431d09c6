//! The metrics that a baseline contains, with the direction in which each is better and the
//! smallest difference that counts as a change.

use crate::results::RunResult;
use crate::results::metric::{
    CounterStatistic, LatencyStatistic, Percentile, ResultMetric, ServerMetric,
};
use serde::{Deserialize, Serialize};

/// Whether lower or higher values are better.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BetterDirection {
    /// For latencies, costs and errors.
    Lower,
    /// For throughput.
    Higher,
}

#[derive(Debug, Clone)]
pub(crate) struct BaselineMetric {
    pub(crate) metric: ResultMetric,
    pub(crate) better_direction: BetterDirection,
    /// The tolerance is at least this share of the median.
    pub(crate) min_relative_tolerance: f64,
    /// The tolerance is at least this value, in the metric's base unit.
    pub(crate) min_absolute_tolerance: f64,
}

impl BaselineMetric {
    /// Whether the run has enough values for this percentile: at least ten must be above it.
    pub(crate) fn has_enough_values(&self, run: &RunResult) -> bool {
        const MIN_VALUES_ABOVE: f64 = 10.0;
        let ResultMetric::Latency(name, LatencyStatistic::Percentile(percentile)) = &self.metric
        else {
            return true;
        };
        let count = run.latencies.get(*name).map_or(0, |latency| latency.count);
        count as f64 * (1.0 - percentile.quantile()) >= MIN_VALUES_ABOVE * 0.999
    }
}

/// Medians and 99th percentiles vary by several percent with the placement of processes and memory.
/// Three runs in a row do not show that. Use a profiler to find changes below 10 %.
const MIN_RELATIVE_LATENCY_TOLERANCE: f64 = 0.10;

/// A 99.9th percentile depends on a thousandth of the values, so it varies more.
const MIN_RELATIVE_TAIL_TOLERANCE: f64 = 0.25;

/// Waking a task takes about this long, in microseconds. Smaller differences are not caused by the
/// server.
const MIN_LATENCY_TOLERANCE_US: f64 = 100.0;

/// The schedule determines the throughput, except at the start and end of the measured period.
const MIN_RELATIVE_RATE_TOLERANCE: f64 = 0.02;

/// CPU time and memory vary less than latencies, but clock rates and allocators still affect them.
const MIN_RELATIVE_RESOURCE_TOLERANCE: f64 = 0.05;

/// One more error in a thousand messages is not a trend.
const MIN_ERROR_SHARE_TOLERANCE: f64 = 0.001;

/// All metrics of a baseline, in the order in which they are shown.
pub(crate) fn baseline_metrics() -> Vec<BaselineMetric> {
    let latency = |name, percentile| BaselineMetric {
        metric: ResultMetric::Latency(name, LatencyStatistic::Percentile(percentile)),
        better_direction: BetterDirection::Lower,
        min_relative_tolerance: if percentile > Percentile::P99 {
            MIN_RELATIVE_TAIL_TOLERANCE
        } else {
            MIN_RELATIVE_LATENCY_TOLERANCE
        },
        min_absolute_tolerance: MIN_LATENCY_TOLERANCE_US,
    };
    let server = |server_metric| BaselineMetric {
        metric: ResultMetric::Server(server_metric),
        better_direction: BetterDirection::Lower,
        min_relative_tolerance: MIN_RELATIVE_RESOURCE_TOLERANCE,
        min_absolute_tolerance: 0.0,
    };
    let errors = |name| BaselineMetric {
        metric: ResultMetric::Counter(name, CounterStatistic::Share),
        better_direction: BetterDirection::Lower,
        min_relative_tolerance: MIN_RELATIVE_LATENCY_TOLERANCE,
        min_absolute_tolerance: MIN_ERROR_SHARE_TOLERANCE,
    };
    vec![
        BaselineMetric {
            metric: ResultMetric::Counter("delivered", CounterStatistic::Rate),
            better_direction: BetterDirection::Higher,
            min_relative_tolerance: MIN_RELATIVE_RATE_TOLERANCE,
            min_absolute_tolerance: 0.0,
        },
        latency("ack", Percentile::P50),
        latency("ack", Percentile::P99),
        latency("ack", Percentile::P999),
        latency("receipt", Percentile::P50),
        latency("receipt", Percentile::P99),
        latency("receipt", Percentile::P999),
        latency("conversation_start", Percentile::P99),
        latency("assignment", Percentile::P99),
        latency("connect", Percentile::P99),
        errors("retried"),
        errors("rejected"),
        errors("unsent"),
        BaselineMetric {
            metric: ResultMetric::Recovery(None),
            better_direction: BetterDirection::Lower,
            min_relative_tolerance: MIN_RELATIVE_TAIL_TOLERANCE,
            min_absolute_tolerance: 1e6,
        },
        server(ServerMetric::CpuPerMessage),
        server(ServerMetric::BytesPerConnection),
        server(ServerMetric::ResidentMemory),
    ]
}
