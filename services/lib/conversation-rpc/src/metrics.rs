//! Metrics of commands to shards of other processes.

use frontdesk_telemetry::metric_catalog;

/// Why a command could not be sent.
#[derive(Debug, Clone, Copy, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum CommandRejection {
    OwnerQueueFull,
    NoOwner,
}

pub(crate) fn count_rejected_command(rejection: CommandRejection) {
    metric_catalog::COMMANDS_REJECTED.with_labels([rejection.into()]).increment(1);
}
