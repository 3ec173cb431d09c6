//! Tests the operator's work on one server: backups, keys, TLS, telemetry and commands.

mod backup;
mod clock_jumps;
mod closed_by_default;
mod disk_loss;
mod lost_data;
mod lost_keys;
mod metrics_and_logs;
mod operator_questions;
mod scheduled_backups;
mod terminal_commands;
pub(crate) mod tls;
mod traces;
