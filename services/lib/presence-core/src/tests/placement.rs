//! Tests which node gets which shard when nodes join, leave or are slow.

use super::*;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Epoch;
use proptest::prelude::*;
use std::collections::BTreeMap;

fn node_id(n: u64) -> NodeId {
    build_node_id(&format!("s{n}"), 1).expect("a slug")
}

fn join_sessions_node(log: &mut PresenceLogFixture, n: u64) {
    log.apply_action(0, join_action(node_id(n), NodeRole::Sessions));
}

/// Applies the plan. Returns the number of its steps.
fn apply_plan(log: &mut PresenceLogFixture, millis: u64) -> usize {
    let actions = plan_placement(&log.state, &[], at(millis));
    for action in actions.clone() {
        let reply = log.apply_action(millis, action).reply;
        assert!(!matches!(reply, PresenceReply::Rejected(_)), "{reply}");
    }
    actions.len()
}

/// All live owners release their moving shards.
fn release_moving_shards(log: &mut PresenceLogFixture, millis: u64) {
    let mut moving: BTreeMap<NodeId, Vec<(ShardId, Epoch)>> = BTreeMap::new();
    for (place, placement) in log.state.all_placements().filter(|(_, p)| p.pending_move.is_some()) {
        let owned = (place.shard, placement.epoch);
        moving.entry(placement.owner.clone()).or_default().push(owned);
    }
    for (node, shards) in moving {
        log.apply_action(
            millis,
            PresenceAction::ReleaseShards { role: NodeRole::Sessions, node, shards },
        );
    }
}

fn settle_placement(log: &mut PresenceLogFixture, millis: u64) {
    for _ in 0..64 {
        release_moving_shards(log, millis);
        let action_count = apply_plan(log, millis);
        if action_count == 0 && log.state.all_placements().all(|(_, p)| p.pending_move.is_none()) {
            return;
        }
    }
    panic!("the plan never ends");
}

fn settled_nodes(count: u64) -> PresenceLogFixture {
    let mut log = PresenceLogFixture::default();
    (1..=count).for_each(|n| join_sessions_node(&mut log, n));
    settle_placement(&mut log, 0);
    log
}

fn count_shards_by_owner(log: &PresenceLogFixture) -> BTreeMap<NodeId, usize> {
    let mut counts = BTreeMap::new();
    for (_, placement) in log.state.all_placements() {
        *counts.entry(placement.owner.clone()).or_default() += 1;
    }
    counts
}

fn shard_counts(log: &PresenceLogFixture) -> Vec<usize> {
    count_shards_by_owner(log).into_values().collect()
}

#[test]
fn second_node_gets_half_of_the_shards() {
    let mut log = PresenceLogFixture::default();
    assert_eq!(apply_plan(&mut log, 0), 0, "there is no node");
    join_sessions_node(&mut log, 1);
    settle_placement(&mut log, 0);
    assert_eq!(shard_counts(&log), [256]);
    join_sessions_node(&mut log, 2);
    apply_plan(&mut log, 0);
    let moving = log.state.all_placements().filter(|(_, p)| p.pending_move.is_some()).count();
    assert_eq!(moving, limits::MAX_MOVING_SHARDS, "at most a tenth moves at once");
    settle_placement(&mut log, 0);
    assert_eq!(shard_counts(&log), [128, 128]);
}

#[test]
fn moving_shard_keeps_its_owner_until_released() {
    let mut log = settled_nodes(1);
    join_sessions_node(&mut log, 2);
    let shard = ShardId::new(7).expect("below 256");
    let place = RoleShard { role: NodeRole::Sessions, shard };
    let role = NodeRole::Sessions;
    log.apply_action(
        0,
        PresenceAction::MoveShards {
            role,
            shards: vec![shard],
            to: node_id(2),
            placed_by: PlacedBy::Plan,
        },
    );
    let before = log.state.placement_of(place).expect("placed").clone();
    assert_eq!(before.owner, node_id(1));

    // A release under another epoch belongs to another ownership.
    let wrong = vec![(shard, Epoch::new(before.epoch.get() + 1))];
    log.apply_action(0, PresenceAction::ReleaseShards { role, node: node_id(1), shards: wrong });
    assert_eq!(log.state.placement_of(place), Some(&before));

    let right = vec![(shard, before.epoch)];
    log.apply_action(0, PresenceAction::ReleaseShards { role, node: node_id(1), shards: right });
    let after = log.state.placement_of(place).expect("placed");
    assert_eq!((&after.owner, after.pending_move.as_ref()), (&node_id(2), None));
    assert!(after.epoch > before.epoch);
}

#[test]
fn operator_placement_stays_until_its_owner_leaves() {
    let mut log = settled_nodes(2);
    let role = NodeRole::Sessions;
    let theirs: Vec<ShardId> = log
        .state
        .all_placements()
        .filter(|(place, p)| place.role == role && p.owner == node_id(1))
        .map(|(place, _)| place.shard)
        .take(20)
        .collect();

    let move_shards = |by, to| PresenceAction::MoveShards {
        role,
        shards: theirs.clone(),
        to: node_id(to),
        placed_by: by,
    };
    let count_on_second_node = |log: &PresenceLogFixture| {
        let is_on_second_node = |shard: &&ShardId| {
            log.state
                .placement_of(RoleShard { role, shard: **shard })
                .is_some_and(|p| p.owner == node_id(2))
        };
        theirs.iter().filter(is_on_second_node).count()
    };

    log.apply_action(0, move_shards(PlacedBy::Operator, 2));
    settle_placement(&mut log, 0);
    assert_eq!(
        (count_on_second_node(&log), shard_counts(&log)),
        (20, vec![128, 128]),
        "other shards have moved away"
    );

    let shares = shard_counts(&log);
    settle_placement(&mut log, 0);
    assert_eq!(
        (count_on_second_node(&log), shard_counts(&log)),
        (20, shares),
        "the plan does not move it back"
    );

    log.apply_action(0, PresenceAction::DrainNode { node: node_id(2) });
    settle_placement(&mut log, 0);
    assert_eq!(count_on_second_node(&log), 0, "a drain moves shards that an operator has placed");
}

#[test]
fn slow_owner_loses_its_shards() {
    let mut log = settled_nodes(1);
    join_sessions_node(&mut log, 2);
    apply_plan(&mut log, 0);
    let late =
        u64::try_from(limits::SHARD_RELEASE_TIMEOUT.to_duration().as_millis()).expect("fits");
    assert_eq!(apply_plan(&mut log, late - 1), 0);
    assert!(apply_plan(&mut log, late) > 0);
    assert_eq!(shard_counts(&log), [256 - limits::MAX_MOVING_SHARDS, limits::MAX_MOVING_SHARDS]);
}

#[test]
fn dead_nodes_shards_are_reassigned_at_once() {
    let mut log = settled_nodes(3);
    log.apply_action(0, PresenceAction::RemoveNode { node: node_id(2) });
    apply_plan(&mut log, 0);
    assert!(
        shard_counts(&log).iter().all(|share| share.abs_diff(128) <= 1),
        "{:?}",
        shard_counts(&log)
    );
}

#[derive(Debug, Clone)]
enum PlacementStep {
    Join(u64),
    Die(u64),
    Drain(u64),
    Plan,
    Release,
    Wait(u64),
}

fn any_step() -> impl Strategy<Value = PlacementStep> {
    prop_oneof![
        2 => (1..5u64).prop_map(PlacementStep::Join),
        1 => (1..5u64).prop_map(PlacementStep::Die),
        1 => (1..5u64).prop_map(PlacementStep::Drain),
        4 => Just(PlacementStep::Plan),
        3 => Just(PlacementStep::Release),
        1 => (1..15_000u64).prop_map(PlacementStep::Wait),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..Default::default() })]

    /// Epochs only rise, and few shards move at once. When nothing more happens, all shards are
    /// spread evenly over the nodes that stay.
    #[test]
    fn placement_always_settles(turns in prop::collection::vec(any_step(), 1..40)) {
        let mut log = PresenceLogFixture::default();
        let mut millis = 0;
        let mut epochs: BTreeMap<RoleShard, Epoch> = BTreeMap::new();
        for turn in turns.into_iter().chain([PlacementStep::Join(9)]) {
            match turn {
                PlacementStep::Join(n) => join_sessions_node(&mut log, n),
                PlacementStep::Die(n) => drop(log.apply_action(millis, PresenceAction::RemoveNode { node: node_id(n) })),
                PlacementStep::Drain(n) => drop(log.apply_action(millis, PresenceAction::DrainNode { node: node_id(n) })),
                PlacementStep::Plan => drop(apply_plan(&mut log, millis)),
                PlacementStep::Release => release_moving_shards(&mut log, millis),
                PlacementStep::Wait(passed) => millis += passed,
            }
            for (place, placement) in log.state.all_placements() {
                let before = epochs.insert(place, placement.epoch);
                prop_assert!(before.is_none_or(|before| before <= placement.epoch));
            }
        }
        settle_placement(&mut log, millis);
        let stays: Vec<NodeId> = log.state.all_nodes().filter(|m| !m.draining).map(|m| m.id.clone()).collect();
        let shares = count_shards_by_owner(&log);
        prop_assert_eq!(shares.values().sum::<usize>(), 256);
        prop_assert!(shares.keys().all(|owner| stays.contains(owner)));
        let most = shares.values().max();
        let least = stays.iter().map(|n| shares.get(n).unwrap_or(&0)).min();
        prop_assert!(most.zip(least).is_some_and(|(most, least)| most - least <= 1), "{shares:?}");
        prop_assert!(log.state.all_placements().all(|(_, p)| p.pending_move.is_none()));
    }
}
