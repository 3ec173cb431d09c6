//! Tests where the roles of one shard go when each node has all roles.

use super::*;
use frontdesk_core::cluster::shard::ShardId;
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

const VOTERS: [&str; 3] = ["n1:7000", "n2:7000", "n3:7000"];

#[derive(Default)]
struct NodeCluster {
    log: PresenceLogFixture,
    settled: SettledPlacement,
    /// The moves and assignments since the last call of `take_moves`.
    moves: BTreeMap<NodeRole, usize>,
}

fn node_id(n: u64) -> NodeId {
    build_node_id(&format!("n{n}"), 1).unwrap()
}

impl NodeCluster {
    /// The nodes join one after the other, as in a new installation.
    fn with_nodes(count: u64) -> Self {
        let mut cluster = Self::default();
        for n in 1..=count {
            cluster.join(n);
            cluster.run_one_plan();
        }
        cluster.settle();
        cluster.take_moves();
        cluster
    }

    fn join(&mut self, n: u64) {
        for role in NodeRole::SHARDED {
            let join = PresenceAction::JoinNode {
                node: node_id(n),
                role,
                address: format!("n{n}:7000").into(),
                delivery_key: None,
                newest_format: DataFormat::NEWEST,
            };
            self.log.apply_action(0, join);
        }
    }

    /// Returns whether anything has moved.
    fn run_one_plan(&mut self) -> bool {
        let placements = self.log.state.all_placements();
        let moving = placements.filter(|(_, placement)| placement.pending_move.is_some());
        let mut actions = Vec::from_iter(moving.map(|(place, placement)| {
            let shards = vec![(place.shard, placement.epoch)];
            PresenceAction::ReleaseShards {
                role: place.role,
                node: placement.owner.clone(),
                shards,
            }
        }));
        for release in actions.drain(..) {
            self.log.apply_action(0, release);
        }

        let actions = plan_placement(&self.log.state, &VOTERS, at(0));
        assert_eq!(self.settled.plan_changes(&self.log.state, &VOTERS, at(0)), actions);
        for action in &actions {
            if let PresenceAction::AssignShards { role, shards, .. }
            | PresenceAction::MoveShards { role, shards, .. } = action
            {
                *self.moves.entry(*role).or_default() += shards.len();
            }
            self.log.apply_action(0, action.clone());
        }
        !actions.is_empty()
    }

    fn settle(&mut self) {
        assert!((0..100).any(|_| !self.run_one_plan()), "the plan never ends");
    }

    fn take_moves(&mut self) -> BTreeMap<NodeRole, usize> {
        std::mem::take(&mut self.moves)
    }

    fn owner(&self, role: NodeRole, shard: ShardId) -> NodeId {
        self.log.state.placement_of(RoleShard { role, shard }).unwrap().owner.clone()
    }

    fn count_shards(&self, role: NodeRole) -> BTreeMap<NodeId, usize> {
        let mut counts = BTreeMap::new();
        ShardId::all().for_each(|shard| *counts.entry(self.owner(role, shard)).or_default() += 1);
        counts
    }

    #[track_caller]
    fn assert_is_spread(&self) {
        let nodes = self.log.state.all_nodes().filter(|node| !node.draining).count();
        for shard in ShardId::all() {
            let [sessions, queueing, routing, courier] =
                NodeRole::SHARDED.map(|role| self.owner(role, shard));
            assert_eq!(courier, sessions);
            assert_eq!(BTreeSet::from([queueing, routing, courier]).len(), nodes.min(3));
        }

        for role in NodeRole::SHARDED {
            let counts = self.count_shards(role);
            let (least, most) = (counts.values().min().unwrap(), counts.values().max().unwrap());
            assert!(most - least <= 4, "{role:?}: {counts:?}");
            assert!(counts.len() == nodes || (nodes > 4 && counts.len() >= nodes - VOTERS.len()));
        }
    }
}

#[test]
fn roles_of_a_site_get_different_nodes_and_the_courier_stays_with_sessions() {
    for count in [1, 2, 3, 4, 6, 12] {
        let cluster = NodeCluster::with_nodes(count);

        cluster.assert_is_spread();
        let on_voter = cluster.count_shards(NodeRole::Routing).contains_key(&node_id(1));
        assert_eq!(on_voter, count < 9, "{count} nodes");
    }
}

#[test]
fn restart_of_a_node_moves_few_other_shards() {
    for (count, restarted) in [(3, 1), (6, 5), (9, 2), (9, 7), (12, 12)] {
        let mut cluster = NodeCluster::with_nodes(count);
        let own_shards = NodeRole::SHARDED.map(|role| {
            (role, cluster.count_shards(role).get(&node_id(restarted)).copied().unwrap_or(0))
        });

        cluster.log.apply_action(0, PresenceAction::RemoveNode { node: node_id(restarted) });
        cluster.settle();
        cluster.join(restarted);
        cluster.settle();

        cluster.assert_is_spread();
        let moves = cluster.take_moves();
        for (role, own) in own_shards {
            let moved = moves.get(&role).copied().unwrap_or(0);
            assert!(moved <= 3 * own + 10, "{count} nodes, {role:?}: {moved} for {own} shards");
        }
    }
}

#[test]
fn pinned_shard_stays_on_a_voter_and_beside_other_roles() {
    let mut cluster = NodeCluster::with_nodes(12);
    let shard = ShardId::new(7).unwrap();
    let pins = [(NodeRole::Routing, node_id(1)), (NodeRole::Sessions, node_id(1))];
    for (role, to) in pins.clone() {
        let placed_by = PlacedBy::Operator;
        let pin = PresenceAction::MoveShards { role, shards: vec![shard], to, placed_by };
        cluster.log.apply_action(0, pin);
    }

    cluster.settle();

    for (role, node) in pins {
        assert_eq!(cluster.owner(role, shard), node);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 12, failure_persistence: None, ..Default::default() })]

    #[test]
    fn spreading_settles_after_any_joins_and_deaths(
        steps in prop::collection::vec((1..=12u64, 0..5u8, 0..3u8), 1..24)
    ) {
        let mut cluster = NodeCluster::default();
        for (n, change, plans) in steps.into_iter().chain([(13, 4, 0)]) {
            match change {
                0 => drop(cluster.log.apply_action(0, PresenceAction::RemoveNode { node: node_id(n) })),
                1 => drop(cluster.log.apply_action(0, PresenceAction::DrainNode { node: node_id(n) })),
                _ => cluster.join(n),
            }
            for _ in 0..plans {
                cluster.run_one_plan();
            }
        }

        cluster.settle();
        cluster.assert_is_spread();
    }
}

#[test]
fn settled_placement_is_planned_again_for_other_voters_and_for_a_late_move() {
    let NodeCluster { mut log, mut settled, .. } = NodeCluster::with_nodes(12);
    let other_voters = ["n10:7000", "n11:7000", "n12:7000"];
    assert_ne!(settled.plan_changes(&log.state, &other_voters, at(0)), []);

    let shard = ShardId::all().next().unwrap();
    let role = NodeRole::Queueing;
    let owner = &log.state.placement_of(RoleShard { role, shard }).unwrap().owner;
    let to = (4..=12).map(node_id).find(|node| node != owner).unwrap();
    let placed_by = PlacedBy::Operator;
    log.apply_action(0, PresenceAction::MoveShards { role, shards: vec![shard], to, placed_by });
    // Another shard evens the numbers.
    for action in settled.plan_changes(&log.state, &VOTERS, at(0)) {
        log.apply_action(0, action);
    }
    assert_eq!(settled.plan_changes(&log.state, &VOTERS, at(0)), []);

    let late = at(0) + crate::limits::SHARD_RELEASE_TIMEOUT;
    assert_ne!(settled.plan_changes(&log.state, &VOTERS, late), []);
}
