//! Plans the placement: which shards are assigned to which node, and which ones move. This is a
//! pure function of the state. The leader calls it repeatedly, so it must not propose again what is
//! already in progress.

use super::cluster_nodes::{ClusterNode, NodeRole};
use super::command::PresenceAction;
use super::limits::{MAX_MOVING_SHARDS, SHARD_RELEASE_TIMEOUT};
use super::placement::{PlacedBy, RoleShard, ShardPlacement};
use super::state::PresenceState;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::NodeId;
use frontdesk_core::time::Timestamp;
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
    assignments: BTreeMap<NodeId, Vec<ShardId>>,
    moves: BTreeMap<NodeId, Vec<ShardId>>,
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
        let (assignments, moves) = Default::default();
        Self { state, role, now, shard_counts, moving_count, assignments, moves }
    }

    fn plan_actions(mut self) -> Vec<PresenceAction> {
        if self.shard_counts.is_empty() {
            return vec![];
        }

        ShardId::all().for_each(|shard| self.plan_shard(shard));
        self.balance_nodes();
        let Self { role, assignments, moves, .. } = self;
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

    fn plan_shard(&mut self, shard: ShardId) {
        let placement = self.state.placement_of(RoleShard { role: self.role, shard });
        let pending_move = placement.and_then(|placement| placement.pending_move.as_ref());
        let possible_move = pending_move.filter(|m| self.shard_counts.contains_key(&m.to));
        let owner = placement.map(|placement| &placement.owner);
        let live_owner = owner.filter(|owner| self.state.node_has_role(owner, self.role));
        match (live_owner, possible_move) {
            (Some(_), Some(m)) if self.now < m.requested_at + SHARD_RELEASE_TIMEOUT => {}
            // The owner is gone, or takes too long to release the shard.
            (_, Some(m)) => self.assignments.entry(m.to.clone()).or_default().push(shard),
            (None, None) => {
                let to = self.add_to_least_loaded();
                self.assignments.entry(to).or_default().push(shard);
            }
            // The destination of the move is gone.
            (Some(_), None) if pending_move.is_some() => self.move_to_least_loaded(shard),
            (Some(owner), None) => {
                let owner_leaves = !self.shard_counts.contains_key(owner);
                if owner_leaves && self.moving_count < MAX_MOVING_SHARDS {
                    self.moving_count += 1;
                    self.move_to_least_loaded(shard);
                }
            }
        }
    }

    fn move_to_least_loaded(&mut self, shard: ShardId) {
        let to = self.add_to_least_loaded();
        self.moves.entry(to).or_default().push(shard);
    }

    /// Moves shards from the node with the most to the node with the fewest, until they differ by
    /// at most one. It respects the limit of moves at once, and leaves shards where an operator has
    /// put them.
    fn balance_nodes(&mut self) {
        // While shards are being assigned, the numbers are about to change.
        if !self.assignments.is_empty() {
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
            self.shard_counts.insert(&placement.owner, load - 1);
            self.move_to_least_loaded(shard);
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
}

/// The owner after the move, if there is one.
fn owner_after_move(placement: &ShardPlacement) -> &NodeId {
    placement.pending_move.as_ref().map_or(&placement.owner, |m| &m.to)
}
