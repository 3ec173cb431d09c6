//! Plans the placement: which shards are assigned to which node, and which ones move. This is a
//! pure function of the state. The leader calls it repeatedly, so it must not propose again what is
//! already in progress.

use super::cluster_nodes::{ClusterNode, NodeRole};
use super::command::PresenceAction;
use super::limits::{MAX_MOVING_SHARDS, SHARD_RELEASE_TIMEOUT};
use super::placement::{PlacedBy, RoleShard, ShardPlacement};
use super::state::PresenceState;
use crate::cluster::shard::ShardId;
use crate::ids::NodeId;
use crate::time::Timestamp;
use std::collections::BTreeMap;

/// The next steps for all roles; empty if no shard has to move. `now` is the caller's time.
pub fn plan_placement(state: &PresenceState, now: Timestamp) -> Vec<PresenceAction> {
    NodeRole::SHARDED
        .into_iter()
        .flat_map(|role| PlacementPlanner::new(state, role, now).plan_actions())
        .collect()
}

/// The placement of one role, as it will be after all moves in progress.
struct PlacementPlanner<'s> {
    state: &'s PresenceState,
    role: NodeRole,
    now: Timestamp,
    /// The future number of shards of each node that is not draining.
    shard_counts: BTreeMap<&'s NodeId, usize>,
    moving_count: usize,
}

impl<'s> PlacementPlanner<'s> {
    fn new(state: &'s PresenceState, role: NodeRole, now: Timestamp) -> Self {
        let stays = |m: &&ClusterNode| m.roles.contains(&role) && !m.draining;
        let mut shard_counts: BTreeMap<&NodeId, usize> =
            state.all_nodes().filter(stays).map(|m| (&m.id, 0)).collect();
        let mut moving_count = 0;
        for (_, placement) in state.all_placements().filter(|(place, _)| place.role == role) {
            if let Some(load) = shard_counts.get_mut(owner_after_move(placement)) {
                *load += 1;
            }
            moving_count += usize::from(placement.pending_move.is_some());
        }
        Self { state, role, now, shard_counts, moving_count }
    }

    fn plan_actions(mut self) -> Vec<PresenceAction> {
        if self.shard_counts.is_empty() {
            return vec![];
        }
        let mut assignments: BTreeMap<NodeId, Vec<ShardId>> = BTreeMap::new();
        let mut moves: BTreeMap<NodeId, Vec<ShardId>> = BTreeMap::new();
        for shard in ShardId::all() {
            let role_shard = RoleShard { role: self.role, shard };
            match self.state.placement_of(role_shard) {
                None => assignments.entry(self.add_to_least_loaded()).or_default().push(shard),
                Some(placement) => self.plan_shard(shard, placement, &mut assignments, &mut moves),
            }
        }
        self.balance_nodes(&assignments, &mut moves);
        let role = self.role;
        let assignments = assignments
            .into_iter()
            .map(|(node, shards)| PresenceAction::AssignShards { role, shards, node });
        let moves = moves.into_iter().map(|(to, shards)| PresenceAction::MoveShards {
            role,
            shards,
            to,
            placed_by: PlacedBy::Plan,
        });
        assignments.chain(moves).collect()
    }

    fn plan_shard(
        &mut self,
        shard: ShardId,
        placement: &ShardPlacement,
        assignments: &mut BTreeMap<NodeId, Vec<ShardId>>,
        moves: &mut BTreeMap<NodeId, Vec<ShardId>>,
    ) {
        let owner_lives = self.state.node_has_role(&placement.owner, self.role);
        let destination =
            placement.pending_move.as_ref().filter(|m| self.shard_counts.contains_key(&m.to));
        match (owner_lives, &placement.pending_move, destination) {
            // The owner is gone, so nobody can release the shard.
            (false, _, Some(destination)) => {
                assignments.entry(destination.to.clone()).or_default().push(shard)
            }
            (false, _, None) => {
                assignments.entry(self.add_to_least_loaded()).or_default().push(shard)
            }
            // The owner takes too long to release the shard.
            (true, Some(m), Some(destination))
                if self.now >= m.requested_at + SHARD_RELEASE_TIMEOUT =>
            {
                assignments.entry(destination.to.clone()).or_default().push(shard);
            }
            (true, Some(_), Some(_)) => {}
            // The destination of the move is gone.
            (true, Some(_), None) => {
                let to = self.add_to_least_loaded();
                moves.entry(to).or_default().push(shard);
            }
            (true, None, _) => {
                let owner_leaves = !self.shard_counts.contains_key(&placement.owner);
                if owner_leaves && self.moving_count < MAX_MOVING_SHARDS {
                    self.moving_count += 1;
                    let to = self.add_to_least_loaded();
                    moves.entry(to).or_default().push(shard);
                }
            }
        }
    }

    /// Moves shards from the node with the most to the node with the fewest, until they differ by
    /// at most one. It respects the limit of moves at once, and leaves shards where an operator has
    /// put them.
    fn balance_nodes(
        &mut self,
        assignments: &BTreeMap<NodeId, Vec<ShardId>>,
        moves: &mut BTreeMap<NodeId, Vec<ShardId>>,
    ) {
        // While shards are being assigned, the numbers are about to change.
        if !assignments.is_empty() {
            return;
        }
        for shard in ShardId::all() {
            if self.moving_count >= MAX_MOVING_SHARDS {
                return;
            }
            let Some(placement) = self.state.placement_of(RoleShard { role: self.role, shard })
            else {
                continue;
            };
            let Some(load) = self.shard_counts.get(&placement.owner).copied() else { continue };
            let least_loaded = self.least_loaded_node();
            let stays =
                placement.pending_move.is_some() || placement.placed_by == PlacedBy::Operator;
            if stays || load <= self.shard_counts[&least_loaded] + 1 {
                continue;
            }
            self.moving_count += 1;
            self.shard_counts
                .entry(self.shard_count_key(&placement.owner))
                .and_modify(|load| *load -= 1);
            moves.entry(self.add_to_least_loaded()).or_default().push(shard);
        }
    }

    /// The node with the fewest shards. Names decide between equal nodes.
    fn least_loaded_node(&self) -> &'s NodeId {
        let least_loaded = self.shard_counts.iter().min_by_key(|(node, load)| (**load, **node));
        least_loaded.map(|(node, _)| *node).expect("the plan ends early without nodes")
    }

    fn add_to_least_loaded(&mut self) -> NodeId {
        let least_loaded = self.least_loaded_node();
        self.shard_counts.entry(least_loaded).and_modify(|load| *load += 1);
        least_loaded.clone()
    }

    /// The key of a node in `shard_counts`.
    fn shard_count_key(&self, node: &NodeId) -> &'s NodeId {
        let entry = self.shard_counts.get_key_value(node);
        entry.map(|(node, _)| *node).expect("the node has a shard count")
    }
}

/// The owner after the move, if there is one.
fn owner_after_move(placement: &ShardPlacement) -> &NodeId {
    placement.pending_move.as_ref().map_or(&placement.owner, |m| &m.to)
}
