//! The result of a load test: its data model and JSON schema, the thresholds and baselines that
//! judge it, and its output as HTML, CSV, JUnit XML and text. These are pure functions without
//! network or clock.

mod baseline;
mod baseline_metrics;
mod comparison;
mod csv;
mod determine_verdict;
mod html;
mod json;
mod junit;
pub mod latency;
mod metric;
mod metric_unit;
mod run_result;
#[cfg(test)]
mod sample_results;
mod svg;
mod text_report;
mod text_table;
mod thresholds;

pub use baseline::{BASELINE_SCHEMA, Baseline, BaselineError, ExpectedMetric, MIN_BASELINE_RUNS};
pub use baseline_metrics::BetterDirection;
pub use comparison::{
    AllowedMachines, BaselineComparison, CompareError, MetricChange, MetricComparison,
    compare_with_baseline,
};
pub use csv::time_series_to_csv;
pub use determine_verdict::{
    MAX_SATURATED_SEND_DELAY_P99_US, MAX_SEND_DELAY_P99_US, MAX_STOLEN_CPU_SHARE,
    MAX_TASK_LAG_P99_US, MIN_IDLE_CPU_SHARE, determine_verdict,
};
pub use html::html_report;
pub use json::RunResultError;
pub use junit::junit_report;
pub use latency::{HistogramError, LatencyDistribution};
pub use metric::{
    COUNTER_NAMES, CounterStatistic, GeneratorMetric, LATENCY_NAMES, LatencyStatistic,
    MetricNameError, Percentile, RECONNECT_COUNTER, ResultMetric, ServerMetric,
};
pub use metric_unit::{MetricUnit, Quantity};
pub use run_result::{
    AuditResult, AuditViolation, ConnectionMemoryPoint, FaultResult, GeneratorStatistics,
    LoadModel, MachineInfo, MeasuredPeriod, PhaseKind, PhaseResult, RESULT_SCHEMA,
    ResultTimeSeries, RunPurpose, RunResult, RunVerdict, ScenarioInfo, ServerResourceUsage,
    ThresholdResult, VerdictReason, ViolationDetails,
};
pub use text_report::text_summary;
pub use thresholds::{ComparisonOperator, Threshold, ThresholdError};
