//! The active data format: no node of the cluster is ever too old for it.

use super::*;
use PresenceReply::Done;
use frontdesk_core::cluster::shard::ShardId;

const REJECTED: PresenceReply = PresenceReply::Rejected(PresenceRejection::UnknownFormat);

fn start_node(log: &mut PresenceLogFixture, name: &str, format: u32) -> PresenceReply {
    let join = PresenceAction::JoinNode {
        node: gateway_id(name, log.index),
        role: NodeRole::Gateway,
        address: "".into(),
        delivery_key: None,
        newest_format: DataFormat(format),
    };
    log.apply_action(0, join).reply
}

fn activate(log: &mut PresenceLogFixture, format: u32) -> PresenceReply {
    log.apply_action(0, PresenceAction::ActivateFormat { format: DataFormat(format) }).reply
}

#[test]
fn activation_needs_all_nodes_and_ends_rollbacks() {
    let log = &mut PresenceLogFixture::default();
    for (name, format) in [("a", 1), ("a", 2), ("b", 2), ("a", 1)] {
        assert_eq!(start_node(log, name, format), Done);
    }
    assert_eq!(activate(log, 2), REJECTED);
    start_node(log, "a", 2);
    assert_eq!(log.state.active_format(), DataFormat(1));
    assert_eq!([activate(log, 2), activate(log, 1)], [Done, Done]);
    log.state = serde_json::from_str(&serde_json::to_string(&log.state).unwrap()).unwrap();
    assert_eq!(start_node(log, "a", 1), REJECTED);
    assert_eq!(log.state.all_nodes().count(), 2, "the refused start replaces no node");
}

#[test]
fn only_a_new_group_takes_the_format_of_its_first_node() {
    let log = &mut PresenceLogFixture::default();
    start_node(log, "a", 2);
    log.apply_action(0, PresenceAction::RemoveNode { node: gateway_id("a", 0) });
    start_node(log, "a", 3);
    assert_eq!(log.state.active_format(), DataFormat(2));
}

#[test]
fn group_gets_its_identity_with_format_2_and_keeps_it() {
    let log = &mut PresenceLogFixture::default();
    start_node(log, "a", 1);
    start_node(log, "a", 2);
    let renew = PresenceAction::RenewIdentity { epoch_offset: 100 };
    assert_eq!(log.apply_action(0, renew).reply, REJECTED);
    assert!(!serde_json::to_string(&log.state).unwrap().contains("identity"));

    activate(log, 2);
    let identity = log.state.identity().unwrap();
    activate(log, 2);
    log.state = serde_json::from_str(&serde_json::to_string(&log.state).unwrap()).unwrap();
    assert_eq!(log.state.identity(), Some(identity));
}

#[test]
fn renewed_identity_raises_every_epoch_and_never_lowers_one() {
    let log = &mut PresenceLogFixture::default();
    let node = gateway_id("a", 0);
    let role = NodeRole::Sessions;
    let join = PresenceAction::JoinNode {
        node: node.clone(),
        role,
        address: "".into(),
        delivery_key: None,
        newest_format: DataFormat::SECOND,
    };
    log.apply_action(0, join);
    let assign = PresenceAction::AssignShards { role, shards: ShardId::all().collect(), node };
    log.apply_action(0, assign.clone());
    let first = log.state.identity().unwrap();

    let mut previous = 1_000;
    for action in [
        PresenceAction::RenewIdentity { epoch_offset: 1_000 },
        PresenceAction::RenewIdentity { epoch_offset: 0 },
        assign,
    ] {
        let changed = log.apply_action(0, action).changed_shards;
        assert_eq!(changed.len(), ShardId::all().count());
        assert!(changed.iter().all(|(_, placement)| placement.epoch.get() > previous));
        previous = changed[0].1.epoch.get();
    }
    assert_ne!(log.state.identity().unwrap().id, first.id);
}
