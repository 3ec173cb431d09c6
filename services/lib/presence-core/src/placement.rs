//! Which node owns which shard, and which shards are moving.
//!
//! The epoch of an ownership comes from the log index of its assignment. A moving shard keeps its
//! owner and epoch until the owner releases it or it is assigned again.

use super::cluster_nodes::{ClusterNodes, NodeRole};
use super::rejection::PresenceRejection;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, NodeId};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct RoleShard {
    /// Shards of `Sessions` contain conversations; those of the other roles contain sites.
    pub role: NodeRole,
    pub shard: ShardId,
}

/// The origin of a placement decision.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PlacedBy {
    /// The automatic plan, which may change it again.
    #[default]
    Plan,
    /// An operator. The plan leaves the shard there as long as its owner stays.
    Operator,
}

impl PlacedBy {
    fn is_plan(&self) -> bool {
        *self == Self::Plan
    }
}

/// The planned move of a shard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ShardMove {
    /// The next owner.
    pub to: NodeId,
    /// When the owner was asked to finish.
    pub requested_at: Timestamp,
    #[serde(default, skip_serializing_if = "PlacedBy::is_plan")]
    pub placed_by: PlacedBy,
}

/// The owner of a shard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ShardPlacement {
    /// This node may have died since.
    pub owner: NodeId,
    /// Log index of the assignment, plus the group's epoch offset.
    pub epoch: Epoch,
    /// Set while the shard is moving.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pending_move: Option<ShardMove>,
    /// The origin of this placement.
    #[serde(default, skip_serializing_if = "PlacedBy::is_plan")]
    pub placed_by: PlacedBy,
}

impl ShardPlacement {
    /// The placement after an assignment by the plan.
    pub fn new_planned_placement(node: NodeId, epoch: Epoch) -> Self {
        Self { owner: node, epoch, pending_move: None, placed_by: PlacedBy::Plan }
    }
}

/// The owners of all shards that were ever assigned.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct PlacementTable {
    placements: BTreeMap<RoleShard, ShardPlacement>,
}

impl PlacementTable {
    pub(super) fn from_placements(
        placements: impl IntoIterator<Item = (RoleShard, ShardPlacement)>,
    ) -> Self {
        Self { placements: placements.into_iter().collect() }
    }

    pub(super) fn all_placements(&self) -> impl Iterator<Item = (RoleShard, &ShardPlacement)> {
        self.placements.iter().map(|(place, placement)| (*place, placement))
    }

    pub(super) fn placement_of(&self, place: RoleShard) -> Option<&ShardPlacement> {
        self.placements.get(&place)
    }

    /// Restarts the timeouts of moves that seem to begin after `now`. Returns their shards.
    pub(super) fn set_time_back(&mut self, now: Timestamp) -> Vec<RoleShard> {
        let restart = |(place, placement): (&RoleShard, &mut ShardPlacement)| {
            placement.pending_move.as_mut().filter(|m| m.requested_at > now)?.requested_at = now;
            Some(*place)
        };
        self.placements.iter_mut().filter_map(restart).collect()
    }

    /// Gives every shard a new epoch under its present owner. Returns the shards.
    pub(super) fn renew_epochs(&mut self, epoch: Epoch) -> Vec<RoleShard> {
        for placement in self.placements.values_mut() {
            placement.epoch = epoch;
        }
        self.placements.keys().copied().collect()
    }

    /// Assigns shards to a node at once, even if another node owns them.
    pub(super) fn assign_shards(
        &mut self,
        role: NodeRole,
        shards: &[ShardId],
        node: &NodeId,
        epoch: Epoch,
        nodes: &ClusterNodes,
    ) -> Result<(), PresenceRejection> {
        nodes.check_may_own_shards(node, role)?;
        for shard in shards {
            let role_shard = RoleShard { role, shard: *shard };
            let mut placement = ShardPlacement::new_planned_placement(node.clone(), epoch);
            // A forced move keeps the `placed_by` of the requested move.
            let requested_move =
                self.placements.get(&role_shard).and_then(|known| known.pending_move.as_ref());
            if let Some(requested) = requested_move.filter(|requested| requested.to == *node) {
                placement.placed_by = requested.placed_by;
            }
            self.placements.insert(role_shard, placement);
        }
        Ok(())
    }

    /// Asks the owners of shards to release them. If a shard is already at its destination, only
    /// `placed_by` is updated. A shard that was never assigned is ignored. A shard
    /// that is moving elsewhere changes its destination.
    pub(super) fn request_shard_moves(
        &mut self,
        role: NodeRole,
        shards: &[ShardId],
        shard_move: ShardMove,
        nodes: &ClusterNodes,
    ) -> Result<Vec<RoleShard>, PresenceRejection> {
        let ShardMove { to, placed_by, .. } = &shard_move;
        nodes.check_may_own_shards(to, role)?;
        let mut changed = Vec::new();
        for shard in shards {
            let role_shard = RoleShard { role, shard: *shard };
            let Some(placement) = self.placements.get_mut(&role_shard) else { continue };
            let current_move = placement.pending_move.as_ref();
            if placement.owner == *to && current_move.is_none() {
                if placement.placed_by != *placed_by {
                    placement.placed_by = *placed_by;
                    changed.push(role_shard);
                }
            } else if current_move.is_none_or(|current_move| {
                current_move.to != *to || current_move.placed_by != *placed_by
            }) {
                placement.pending_move = Some(shard_move.clone());
                changed.push(role_shard);
            }
        }
        Ok(changed)
    }

    /// The owner has finished its work under the given epoch. Each moving shard goes to its next
    /// owner if that node can still take it. Otherwise it stays, and the plan decides again. Shards
    /// that the node no longer owns are ignored.
    pub(super) fn hand_over_released_shards(
        &mut self,
        role: NodeRole,
        node: &NodeId,
        shards: &[(ShardId, Epoch)],
        epoch: Epoch,
        nodes: &ClusterNodes,
    ) -> Vec<RoleShard> {
        let mut changed = Vec::new();
        for (shard, held_epoch) in shards {
            let role_shard = RoleShard { role, shard: *shard };
            let Some(placement) = self.placements.get_mut(&role_shard) else { continue };
            let Some(ShardMove { to, placed_by, .. }) = placement.pending_move.clone() else {
                continue;
            };
            let is_owner = placement.owner == *node && placement.epoch == *held_epoch;
            if is_owner && nodes.check_may_own_shards(&to, role).is_ok() {
                *placement = ShardPlacement { owner: to, epoch, pending_move: None, placed_by };
                changed.push(role_shard);
            }
        }
        changed
    }
}
