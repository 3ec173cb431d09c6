//! Metrics of shard placement, and of commands to shards of other processes.

use frontdesk_core::presence::NodeRole;
use frontdesk_telemetry::metric_catalog;

#[derive(Debug, Clone, Copy, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum ShardMoveStep {
    Acquired,
    Released,
    /// The presence group has confirmed the release, so that the next owner can acquire the shard.
    ReleaseReported,
    AcquireFailed,
}

/// Counts moved shards, and sets how many this process now owns.
pub(crate) fn record_shard_move(
    role: NodeRole,
    move_step: ShardMoveStep,
    shards: usize,
    owned_shards: usize,
) {
    let role = role.as_str();
    metric_catalog::PLACEMENT_MOVES.with_labels([role, move_step.into()]).increment(shards as u64);
    metric_catalog::PLACEMENT_OWNED_SHARDS.with_labels([role]).set(owned_shards as f64);
}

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
