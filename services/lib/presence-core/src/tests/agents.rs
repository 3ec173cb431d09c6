//! Tests each rule about agents with an example.

use super::*;
use PresenceRejection::*;
use PresenceReply::{Agent, Done, Rejected};

#[test]
fn connected_agent_is_away_until_status_is_set() {
    let mut log = PresenceLogFixture::default();
    let unknown = log.connect_agent(0, 3, 0);
    assert_eq!(unknown.reply, Rejected(UnknownNode));
    log.apply_action(0, join_action(gateway_id("gw", 1), NodeRole::Gateway));
    log.connect_agent(0, 3, 0);
    assert_eq!(log.agent_view().status, AgentStatus::Away);
    log.status(5, AgentStatus::Online);
    assert_eq!(
        (log.agent_view().status, log.agent_view().status_since),
        (AgentStatus::Online, at(5))
    );
}

#[test]
fn reconnect_within_grace_keeps_status() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.connect_agent(0, 3, 1);
    log.disconnect_agent(1, 0);
    assert_eq!(log.state.next_deadline(), None, "the agent still has a connection");
    log.disconnect_agent(2, 1);
    assert_eq!(log.state.next_deadline(), Some(at(30_002)));
    assert_eq!(log.reserve_slots(3, 0, 1, 9_000), Rejected(NotConnected));
    assert_eq!(log.agent_view().free_slots(), 0);
    log.connect_agent(30_001, 3, 2);
    assert_eq!(log.agent_view().status, AgentStatus::Online);
    assert_eq!(log.state.next_deadline(), None);
}

#[test]
fn expired_grace_drops_offers_and_keeps_chats() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.reserve_slots(0, 0, 1, 60_000);
    log.reserve_slots(0, 1, 1, 60_000);
    log.confirm_reservation(0, 1);
    let short = log.agent_view().without_plain_chats();
    assert_eq!((short.reservations.len(), short.count_active_chats()), (1, 1));

    log.disconnect_agent(10, 0);
    let late = log.expire_agents(40_000);
    assert_eq!(late.changed_agents.len(), 1);
    let view = log.agent_view();
    assert_eq!(
        (view.status, view.status_since, view.used_slots),
        (AgentStatus::Offline, at(30_010), 1)
    );
    assert_eq!(view.reservations[0].state, ReservationState::Active);
    log.connect_agent(50_000, 3, 0);
    assert_eq!(log.agent_view().status, AgentStatus::Away);
}

#[test]
fn disconnected_agent_who_is_taken_off_call_gets_the_short_grace() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.apply_action(0, PresenceAction::SetOnCall { key: agent_key(0), on_call: true });
    log.disconnect_agent(0, 0);

    log.apply_action(1_000, PresenceAction::SetOnCall { key: agent_key(0), on_call: false });
    assert!(!log.agent_view().is_online());
    log.expire_agents(31_000);
    assert_eq!(log.agent_view().status, AgentStatus::Offline);
}

#[test]
fn agents_of_a_removed_site_go_offline_and_are_forgotten() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.reserve_slots(0, 0, 1, 30_000);
    log.apply_action(0, PresenceAction::RemoveSite { site: "acme-2".parse().unwrap() });
    let revision = log.agent_view().revision;

    let applied = log.apply_action(0, PresenceAction::RemoveSite { site: agent_key(0).site });

    let last = &applied.changed_agents[0];
    assert_eq!((last.status, last.revision), (AgentStatus::Offline, revision + 1));
    assert!(last.profile.name.is_empty() && last.reservations.is_empty());
    assert_eq!((log.state.agents().count(), log.state.next_deadline()), (0, None));
}

#[test]
fn agent_on_call_gets_offers_for_ten_minutes_without_a_connection() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.apply_action(0, PresenceAction::SetOnCall { key: agent_key(0), on_call: true });
    log.disconnect_agent(0, 0);
    assert_eq!(log.reserve_slots(599_999, 0, 1, 630_000), Done);
    log.expire_agents(600_000);
    let view = log.agent_view();
    assert_eq!((view.status, view.on_call, view.used_slots), (AgentStatus::Offline, false, 0));
}

#[test]
fn new_gateway_incarnation_drops_old_connections() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.connect_agent(0, 3, 1);
    let join = join_action(gateway_id("gw", 2), NodeRole::Gateway);
    let joined = log.apply_action(7, join);
    assert_eq!(joined.changed_agents.len(), 1);
    assert!(log.agent_view().gateways.is_empty());
    assert_eq!(log.state.next_deadline(), Some(at(30_007)));
    let stale = log.connect_agent(8, 3, 5);
    assert_eq!(stale.reply, Rejected(UnknownNode));
}

#[test]
fn slots_are_reserved_confirmed_and_released() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.reserve_slots(0, 0, 2, 1_000);
    assert_eq!(log.reserve_slots(0, 1, 2, 1_000), Rejected(NoRoom));
    log.reserve_slots(500, 0, 2, 2_000);
    assert_eq!((log.agent_view().used_slots, log.state.next_deadline()), (2, Some(at(2_000))));
    assert_eq!(log.confirm_reservation(1_500, 0), Done);
    assert_eq!(log.agent_view().idle_since, at(1_500));
    // Neither time nor a repeated request frees the slots of a chat.
    log.expire_agents(5_000);
    log.reserve_slots(5_000, 0, 1, 6_000);
    assert_eq!((log.agent_view().used_slots, log.state.next_deadline()), (2, None));
    log.release_slots(7_000, 0, Millis::ZERO);
    assert_eq!((log.agent_view().used_slots, log.agent_view().idle_since), (0, at(7_000)));
    assert_eq!(log.release_slots(7_001, 0, Millis::ZERO), Done);
}

#[test]
fn expired_reservation_needs_free_slots_to_confirm() {
    let mut log = PresenceLogFixture::with_online_agent(2);
    log.reserve_slots(0, 0, 1, 1_000);
    log.reserve_slots(0, 1, 1, 1_000);
    assert_eq!(log.expire_agents(1_000).changed_agents[0].used_slots, 0);
    assert_eq!(log.confirm_reservation(1_001, 0), Done);
    log.reserve_slots(1_002, 2, 1, 9_000);
    assert_eq!(log.confirm_reservation(1_003, 1), Rejected(NoRoom));
    assert_eq!(log.confirm_reservation(1_004, 9), Rejected(NoReservation));
}

#[test]
fn wrap_up_holds_the_slots_then_frees_them() {
    let mut log = PresenceLogFixture::with_online_agent(1);
    log.reserve_slots(0, 0, 1, 1_000);
    log.confirm_reservation(0, 0);
    log.release_slots(10, 0, Millis::from_secs(20));
    log.release_slots(15, 0, Millis::from_secs(40));
    assert_eq!(log.agent_view().reservations[0].state, ReservationState::WrapUp(at(20_010)));
    assert_eq!(log.reserve_slots(20_009, 1, 1, 30_000), Rejected(NoRoom));
    assert_eq!(log.reserve_slots(20_010, 1, 1, 30_000), Done);
    assert_eq!(log.agent_view().idle_since, at(20_010));
}

#[test]
fn release_without_wrap_up_ends_running_wrap_up() {
    let mut log = PresenceLogFixture::with_online_agent(1);
    log.reserve_slots(0, 0, 1, 1_000);
    log.confirm_reservation(0, 0);
    log.release_slots(10, 0, Millis::from_secs(20));
    log.release_slots(20, 0, Millis::ZERO);
    assert_eq!(log.agent_view().used_slots, 0);
}

#[test]
fn only_online_agents_get_new_chats() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    for status in [AgentStatus::Busy, AgentStatus::Away, AgentStatus::Offline] {
        log.status(1, status);
        assert_eq!(log.reserve_slots(2, 0, 1, 9_000), Rejected(NotOnline));
    }
}

#[test]
fn lowered_capacity_keeps_chats_but_rejects_new() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    for n in 0..3 {
        log.reserve_slots(0, n, 1, 1_000);
        log.confirm_reservation(0, n);
    }
    log.connect_agent(1, 1, 0);
    assert_eq!((log.agent_view().used_slots, log.agent_view().free_slots()), (3, 0));
    log.release_slots(2, 0, Millis::ZERO);
    assert_eq!(log.reserve_slots(3, 7, 1, 9_000), Rejected(NoRoom));
}

#[test]
fn agent_limits_are_enforced() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    assert_eq!(log.connect_agent(0, 0, 1).reply, Rejected(BadCapacity));
    assert_eq!(log.connect_agent(0, 101, 1).reply, Rejected(BadCapacity));
    assert_eq!(log.reserve_slots(1, 0, 0, 9_000), Rejected(BadWeight));
    assert_eq!(log.reserve_slots(1, 0, u32::MAX, 9_000), Rejected(BadWeight));
    assert_eq!(log.reserve_slots(1, 0, 1, 1), Rejected(Expired));

    log.reserve_slots(1, 0, 1, u64::MAX / 2);
    assert_eq!(log.state.next_deadline(), Some(at(1) + limits::MAX_RESERVATION_TIME));
    for n in 1..64 {
        assert!(matches!(log.connect_agent(2, 3, n).reply, Agent(_)));
    }
    assert_eq!(log.connect_agent(2, 3, 64).reply, Rejected(LimitReached));
    assert!(
        matches!(log.connect_agent(2, 3, 63).reply, Agent(_)),
        "a known agent may connect again"
    );
}

#[test]
fn shard_epoch_is_its_assignment_index() {
    let mut log = PresenceLogFixture::default();
    let node = gateway_id("s", 1);
    log.apply_action(0, join_action(node.clone(), NodeRole::Sessions));
    let shards = frontdesk_core::cluster::shard::ShardId::all().collect();
    let assigned = log.apply_action(
        0,
        PresenceAction::AssignShards { role: NodeRole::Sessions, shards, node: node.clone() },
    );
    assert_eq!(assigned.changed_shards.len(), 256);
    assert!(log.state.all_placements().all(|(_, p)| p.epoch.get() == 2 && p.owner == node));
    assert_eq!(assigned.reply, PresenceReply::Shards(assigned.changed_shards));
}

#[test]
fn slightly_earlier_command_counts_as_the_latest_time() {
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.status(1_000, AgentStatus::Busy);
    log.status(10, AgentStatus::Online);
    assert_eq!((log.agent_view().status_since, log.state.latest_time()), (at(1_000), at(1_000)));
}

#[test]
fn offers_and_timeouts_continue_after_the_clock_was_ahead() {
    const AHEAD: u64 = 2 * 3_600_000;
    let mut log = PresenceLogFixture::with_online_agent(3);
    log.reserve_slots(AHEAD, 0, 1, AHEAD + 20_000);
    assert_eq!(log.reserve_slots(10_000, 1, 1, 50_000), PresenceReply::Done);
    assert_eq!(log.state.next_deadline(), Some(at(30_000)), "20 s were left");
    log.disconnect_agent(11_000, 0);
    log.expire_agents(41_000);
    assert_eq!((log.agent_view().status, log.agent_view().used_slots), (AgentStatus::Offline, 0));
}

#[test]
fn delta_has_only_the_changed_reservations() {
    let mut log = PresenceLogFixture::with_online_agent(9);
    (0..9).for_each(|n| drop(log.reserve_slots(0, n, 1, 50_000)));
    let known = log.agent_view().clone();
    log.release_slots(1, 2, Millis::ZERO);
    log.release_slots(1, 6, Millis::ZERO);
    log.confirm_reservation(1, 4);
    log.reserve_slots(1, 2, 1, 50_000);
    let delta = AgentDelta::between_views(Some(&known), log.agent_view().clone());
    assert_eq!(delta.partial_view.reservations.len(), 2);
    assert_eq!(delta.apply_to_view(Some(&known)), *log.agent_view());
}
