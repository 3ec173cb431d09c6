//! Metrics of shard placement.

use frontdesk_presence_core::NodeRole;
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
