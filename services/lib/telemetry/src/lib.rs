//! Logs, metrics and traces of a process. The binary sets them up once; every role uses them
//! through `tracing`, `metric_catalog`, `operations` and `traces`. This crate holds no state of any
//! role.

pub mod busiest_sites;
mod log_limit;
mod logs;
mod message_step;
pub mod metric_catalog;
mod metrics;
mod operation_outcome;
pub mod operations;
mod process_metrics;
mod settings;
mod slo;
pub mod slow_steps;
mod start_period;
pub mod threads;
pub mod traces;
mod work_cause;

pub use log_limit::LogLimit;
pub use logs::{LogControl, LogError, LogFormat, LogLevelStatus, LogSettings, init_logs};
pub use metrics::{MetricsError, MetricsHandle, init_metrics};
pub use settings::TelemetrySettings;
pub use start_period::{begin_start_period, is_in_start_period};
pub use work_cause::WorkCause;
