//! Logs, metrics and traces of a process. The binary sets them up once; every role uses them
//! through `tracing`, `metric_catalog` and `traces`. This crate holds no state of any role.

mod log_limit;
mod logs;
mod message_step;
pub mod metric_catalog;
mod metrics;
mod process_metrics;
mod settings;
pub mod slow_steps;
mod start_period;
pub mod threads;
pub mod traces;

pub use log_limit::LogLimit;
pub use logs::{LogControl, LogError, LogFormat, LogLevelStatus, LogSettings, init_logs};
pub use metrics::{MetricsError, MetricsHandle, init_metrics};
pub use settings::TelemetrySettings;
pub use start_period::{begin_start_period, is_in_start_period};
