//! Plans the placement: which shards are assigned to which node, and which ones move. This is a
//! pure function of the state. The leader calls it repeatedly, so it must not propose again what is
//! already in progress.
//!
//! Each node gets the same number of a role's shards. That alone is not even, because one large site
//! has the same shard in `courier`, `routing` and `queueing`, and would load a single node with all
//! three. The plan therefore gives these three shards to different nodes. In a large cluster it also
//! keeps the last two away from the voters, one of which leads Raft. It ignores which one, so that an
//! election moves nothing.
//!
//! `sessions` pushes each commit to the courier of the same shard. Where both roles have the same
//! nodes, the courier's shard therefore follows that of `sessions`, and the push needs no network.
//!
//! The roles have a rank, and only the lower one ever moves because of another. A move for the sake of
//! even numbers never undoes that. So each move either improves a role's place towards the higher
//! ones or evens the numbers, and the plan cannot oscillate.

use super::cluster_nodes::{ClusterNode, NodeRole};
use super::command::PresenceAction;
use super::limits::{MAX_MOVING_SHARDS, SHARD_RELEASE_TIMEOUT};
use super::placement::{PlacedBy, RoleShard, ShardPlacement};
use super::state::PresenceState;
use frontdesk_core::cluster::shard::{SHARD_COUNT, ShardId};
use frontdesk_core::ids::NodeId;
use frontdesk_core::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// The roles that work for a whole site, the highest rank first. `sessions` ranks above them all.
const SITE_ROLES: [NodeRole; 3] = [NodeRole::Courier, NodeRole::Routing, NodeRole::Queueing];
/// With fewer other nodes, a cluster of many small sites needs the voters for these roles.
const OTHER_NODES_TO_SPARE_VOTERS: usize = 6;
/// Lower, so that a rolling restart does not move the shards to the voters and back.
const OTHER_NODES_TO_KEEP_VOTERS_SPARED: usize = 4;

/// The owner of each shard after all moves, also those that are only planned so far.
type FutureOwners<'s> = BTreeMap<RoleShard, &'s NodeId>;

/// The next steps for all roles; empty if no shard has to move. `now` is the caller's time.
pub fn plan_placement(
    state: &PresenceState,
    voter_addresses: &[&str],
    now: Timestamp,
) -> Vec<PresenceAction> {
    let placements = state.all_placements();
    let mut owners: FutureOwners<'_> =
        placements.map(|(place, placement)| (place, owner_after_move(placement))).collect();

    let mut actions = Vec::new();
    let mut are_higher_roles_settled = true;
    for role in [NodeRole::Sessions].into_iter().chain(SITE_ROLES) {
        let mut planner = PlacementPlanner::new(state, role, now, &mut owners);
        planner.spare_voters(voter_addresses);
        planner.plan_shards(are_higher_roles_settled);
        are_higher_roles_settled &= planner.moving_count == 0 && planner.assignments.is_empty();
        actions.extend(planner.into_actions());
    }
    actions
}

/// The other roles of a shard that a node has. Less is better.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct SharedRoles {
    /// For a courier that follows `sessions`, this is 1 where that role does not have the shard.
    higher_roles: usize,
    /// A bit for each role, the highest for the highest rank.
    bits: u8,
}

/// The moves that a step of balancing accepts, in the order in which they are tried.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BalancingMove {
    SeparatesRoles,
    JoinsNoRoles,
    /// The lower role may have to move afterwards.
    JoinsNoHigherRole,
}

/// The placement of one role, as it will be after all moves in progress.
struct PlacementPlanner<'s, 'o> {
    state: &'s PresenceState,
    role: NodeRole,
    now: Timestamp,
    owners: &'o mut FutureOwners<'s>,
    /// The future number of shards of each node that the plan uses.
    shard_counts: BTreeMap<&'s NodeId, usize>,
    /// They are not draining, but have only the shards that an operator puts there.
    spared_voters: BTreeSet<&'s NodeId>,
    /// The couriers and `sessions` have the same nodes.
    are_couriers_with_sessions: bool,
    moving_count: usize,
    assignments: BTreeMap<NodeId, Vec<ShardId>>,
    moves: BTreeMap<NodeId, Vec<ShardId>>,
}

impl<'s, 'o> PlacementPlanner<'s, 'o> {
    fn new(
        state: &'s PresenceState,
        role: NodeRole,
        now: Timestamp,
        owners: &'o mut FutureOwners<'s>,
    ) -> Self {
        let staying = state.all_nodes().filter(|m| m.roles.contains(&role) && !m.draining);
        let mut shard_counts: BTreeMap<&NodeId, usize> = staying.map(|m| (&m.id, 0)).collect();
        let mut moving_count = 0;
        for (_, placement) in state.all_placements().filter(|(place, _)| place.role == role) {
            if let Some(load) = shard_counts.get_mut(owner_after_move(placement)) {
                *load += 1;
            }
            moving_count += usize::from(placement.pending_move.is_some());
        }
        let has_both_or_none = |node: &ClusterNode| {
            node.roles.contains(&NodeRole::Sessions) == node.roles.contains(&NodeRole::Courier)
        };
        let are_couriers_with_sessions = state.all_nodes().all(has_both_or_none);
        let (spared_voters, assignments, moves) = Default::default();
        Self {
            state,
            role,
            now,
            owners,
            shard_counts,
            spared_voters,
            are_couriers_with_sessions,
            moving_count,
            assignments,
            moves,
        }
    }

    fn spare_voters(&mut self, voter_addresses: &[&str]) {
        let voters = self.state.all_nodes().filter(|node| {
            self.shard_counts.contains_key(&node.id) && voter_addresses.contains(&&*node.address)
        });
        let voters = BTreeSet::from_iter(voters.map(|node| &node.id));
        if voters.is_empty() || !matches!(self.role, NodeRole::Routing | NodeRole::Queueing) {
            return;
        }

        let are_spared = !self.state.all_placements().any(|(place, placement)| {
            place.role == self.role
                && placement.placed_by == PlacedBy::Plan
                && placement.pending_move.is_none()
                && voters.contains(&placement.owner)
        });
        let needed = if are_spared {
            OTHER_NODES_TO_KEEP_VOTERS_SPARED
        } else {
            OTHER_NODES_TO_SPARE_VOTERS
        };
        if self.shard_counts.len() - voters.len() >= needed {
            self.shard_counts.retain(|node, _| !voters.contains(node));
            self.spared_voters = voters;
        }
    }

    fn plan_shards(&mut self, are_higher_roles_settled: bool) {
        if self.shard_counts.is_empty() {
            return;
        }

        ShardId::all().for_each(|shard| self.plan_shard(shard));
        // While shards are being assigned, the numbers are about to change.
        if !self.assignments.is_empty() {
            return;
        }

        if self.follows_sessions() {
            return self.give_way_to_higher_roles();
        }

        use BalancingMove::{JoinsNoHigherRole, JoinsNoRoles, SeparatesRoles};
        for accepted in [SeparatesRoles, JoinsNoRoles, JoinsNoHigherRole] {
            self.balance_nodes(accepted);
        }
        // Otherwise a shard might move out of the way of one that is about to leave anyway.
        if are_higher_roles_settled {
            self.give_way_to_higher_roles();
        }
    }

    fn follows_sessions(&self) -> bool {
        self.role == NodeRole::Courier && self.are_couriers_with_sessions
    }

    fn into_actions(self) -> impl Iterator<Item = PresenceAction> + use<> {
        let Self { role, assignments, moves, .. } = self;
        let assignments = assignments
            .into_iter()
            .map(move |(node, shards)| PresenceAction::AssignShards { role, shards, node });
        let moves = moves.into_iter().map(move |(to, shards)| PresenceAction::MoveShards {
            role,
            shards,
            to,
            placed_by: PlacedBy::Plan,
        });
        assignments.chain(moves)
    }

    fn plan_shard(&mut self, shard: ShardId) {
        let stays =
            |node| self.shard_counts.contains_key(node) || self.spared_voters.contains(node);
        let placement = self.state.placement_of(RoleShard { role: self.role, shard });
        let pending_move = placement.and_then(|placement| placement.pending_move.as_ref());
        let possible_move = pending_move.filter(|m| stays(&m.to));
        let live = placement.filter(|one| self.state.node_has_role(&one.owner, self.role));
        match (live, possible_move) {
            (Some(_), Some(m)) if self.now < m.requested_at + SHARD_RELEASE_TIMEOUT => {}
            // The owner is gone, or takes too long to release the shard.
            (_, Some(m)) => self.assignments.entry(m.to.clone()).or_default().push(shard),
            (None, None) => {
                let to = self.find_best_node(shard);
                self.count_at_node(shard, to);
                self.assignments.entry(to.clone()).or_default().push(shard);
            }
            // The destination of the move is gone.
            (Some(_), None) if pending_move.is_some() => {
                self.plan_move(shard, self.find_best_node(shard));
            }
            (Some(ShardPlacement { owner, placed_by, .. }), None) => {
                let is_pinned = *placed_by == PlacedBy::Operator && stays(owner);
                let must_leave = !is_pinned && !self.shard_counts.contains_key(owner);
                if must_leave && self.moving_count < MAX_MOVING_SHARDS {
                    self.moving_count += 1;
                    self.plan_move(shard, self.find_best_node(shard));
                }
            }
        }
    }

    /// Moves shards from the nodes with more to those with fewer, until they differ by at most one, or
    /// no such move is left.
    fn balance_nodes(&mut self, accepted: BalancingMove) {
        let node_count = self.shard_counts.len();
        for shard in ShardId::all() {
            let Some((owner, load)) = self.find_owner_of_movable_shard(shard) else { continue };
            let at_owner = self.find_shared_roles(shard, owner);

            let targets = self.shard_counts.iter().filter(|(node, target_load)| {
                if load <= **target_load + 1 {
                    return false;
                }
                // The choosier steps would otherwise overshoot, and cause further moves.
                let nears_mean = load * node_count > usize::from(SHARD_COUNT)
                    && **target_load * node_count < usize::from(SHARD_COUNT);
                let at_target = self.find_shared_roles(shard, node);
                match accepted {
                    BalancingMove::SeparatesRoles => nears_mean && at_target < at_owner,
                    BalancingMove::JoinsNoRoles => nears_mean && at_target <= at_owner,
                    BalancingMove::JoinsNoHigherRole => {
                        at_target.higher_roles <= at_owner.higher_roles
                    }
                }
            });
            if let Some((target, _)) = targets.min_by_key(|(node, load)| (**load, **node)) {
                self.move_from_owner(shard, owner, target);
            }
        }
    }

    fn give_way_to_higher_roles(&mut self) {
        for shard in ShardId::all() {
            let Some((owner, _)) = self.find_owner_of_movable_shard(shard) else { continue };
            let higher_roles = self.find_shared_roles(shard, owner).higher_roles;
            if higher_roles == 0 {
                continue;
            }

            let best = self.find_best_node(shard);
            if self.find_shared_roles(shard, best).higher_roles < higher_roles {
                self.move_from_owner(shard, owner, best);
            }
        }
    }

    /// With its number of shards. It respects the limit of moves at once, and leaves shards where an
    /// operator has put them.
    fn find_owner_of_movable_shard(&self, shard: ShardId) -> Option<(&'s NodeId, usize)> {
        let place = RoleShard { role: self.role, shard };
        let placement = self.state.placement_of(place)?;
        let stays = self.moving_count >= MAX_MOVING_SHARDS
            || placement.pending_move.is_some()
            || placement.placed_by == PlacedBy::Operator
            || self.owners.get(&place) != Some(&&placement.owner);
        if stays {
            return None;
        }
        Some((&placement.owner, *self.shard_counts.get(&placement.owner)?))
    }

    fn find_shared_roles(&self, shard: ShardId, node: &NodeId) -> SharedRoles {
        let mut shared = SharedRoles::default();
        let has_role = |role| self.owners.get(&RoleShard { role, shard }) == Some(&node);
        if self.follows_sessions() {
            shared.higher_roles = usize::from(!has_role(NodeRole::Sessions));
            return shared;
        }

        // `sessions` chooses for the courier that will follow it.
        let chooses_for_courier =
            self.role == NodeRole::Sessions && self.are_couriers_with_sessions;
        let own_role = if chooses_for_courier { NodeRole::Courier } else { self.role };
        let Some(own_rank) = SITE_ROLES.iter().position(|role| *role == own_role) else {
            return shared;
        };
        for (rank, role) in SITE_ROLES.into_iter().enumerate() {
            let is_there = rank != own_rank && has_role(role);
            shared.higher_roles += usize::from(is_there && rank < own_rank);
            shared.bits = (shared.bits << 1) | u8::from(is_there);
        }
        shared
    }

    /// Among the nodes with the fewest other roles of this shard, the one with the fewest shards. Names
    /// decide between equal nodes.
    fn find_best_node(&self, shard: ShardId) -> &'s NodeId {
        let nodes = self.shard_counts.iter();
        let best = nodes.min_by_key(|(node, load)| (self.find_shared_roles(shard, node), **load));
        best.map(|(node, _)| *node).expect("the plan ends early without nodes")
    }

    fn move_from_owner(&mut self, shard: ShardId, owner: &'s NodeId, to: &'s NodeId) {
        self.moving_count += 1;
        self.shard_counts.entry(owner).and_modify(|load| *load -= 1);
        self.plan_move(shard, to);
    }

    fn plan_move(&mut self, shard: ShardId, to: &'s NodeId) {
        self.count_at_node(shard, to);
        self.moves.entry(to.clone()).or_default().push(shard);
    }

    fn count_at_node(&mut self, shard: ShardId, node: &'s NodeId) {
        self.shard_counts.entry(node).and_modify(|load| *load += 1);
        self.owners.insert(RoleShard { role: self.role, shard }, node);
    }
}

/// The owner after the move, if there is one.
fn owner_after_move(placement: &ShardPlacement) -> &NodeId {
    placement.pending_move.as_ref().map_or(&placement.owner, |m| &m.to)
}
