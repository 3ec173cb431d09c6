//! The active data format: no node of the cluster is ever too old for it.

use super::*;
use PresenceReply::Done;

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
