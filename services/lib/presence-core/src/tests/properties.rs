//! Properties that hold after every command of any log.

use super::*;
use proptest::prelude::*;
use std::collections::BTreeMap;

fn any_status() -> impl Strategy<Value = AgentStatus> {
    prop_oneof![
        4 => Just(AgentStatus::Online),
        1 => Just(AgentStatus::Busy),
        1 => Just(AgentStatus::Away),
        1 => Just(AgentStatus::Offline),
    ]
}

fn any_gateway() -> impl Strategy<Value = NodeId> {
    (0..2u8, 1..4u64)
        .prop_map(|(name, incarnation)| gateway_id(["a", "b"][usize::from(name)], incarnation))
}

fn any_agent() -> impl Strategy<Value = AgentKey> {
    (0..3u128).prop_map(agent_key)
}

fn any_conversation() -> impl Strategy<Value = ConversationId> {
    (0..8u128).prop_map(conversation_id)
}

fn any_connection_action() -> impl Strategy<Value = PresenceAction> {
    let connect = (any_agent(), 1..5u32, any_gateway(), 0..3u128).prop_map(
        |(key, capacity, gateway, link)| PresenceAction::Connect {
            key,
            profile: agent_profile(capacity),
            gateway,
            connection: connection_id(link),
        },
    );
    let disconnect = (any_agent(), any_gateway(), 0..3u128).prop_map(|(key, gateway, link)| {
        PresenceAction::Disconnect { key, gateway, connection: connection_id(link) }
    });
    prop_oneof![3 => connect, 2 => disconnect]
}

fn any_reservation_action() -> impl Strategy<Value = PresenceAction> {
    let reserve = (any_agent(), any_conversation(), 0..4u32, 0..40_000u64).prop_map(
        |(key, conversation, weight, until)| PresenceAction::Reserve {
            key,
            conversation,
            weight,
            expires_at: at(until * 8),
            queue_limit: None,
        },
    );

    let confirm = (any_agent(), any_conversation())
        .prop_map(|(key, conversation)| PresenceAction::Confirm { key, conversation });
    let release = (any_agent(), any_conversation(), prop_oneof![Just(0u64), 0..20_000u64])
        .prop_map(|(key, conversation, wrap_up)| PresenceAction::Release {
            key,
            conversation,
            wrap_up: Millis::new(wrap_up),
            away_after_missed: None,
        });
    prop_oneof![4 => reserve, 3 => confirm, 2 => release]
}

fn any_action() -> impl Strategy<Value = PresenceAction> {
    prop_oneof![
        2 => any_gateway().prop_map(|node| PresenceAction::JoinNode { node, role: NodeRole::Gateway, address: "".into(), delivery_key: None, newest_format: DataFormat::NEWEST }),
        1 => any_gateway().prop_map(|node| PresenceAction::RemoveNode { node }),
        1 => Just(PresenceAction::Expire),
        5 => any_connection_action(),
        4 => (any_agent(), any_status()).prop_map(|(key, status)| PresenceAction::SetStatus {
            key,
            status,
            reason: Arc::from("because"),
        }),
        9 => any_reservation_action(),
    ]
}

/// Commands whose clock mostly advances and sometimes jumps, by seconds or by hours. A few repeat
/// an earlier request id.
fn any_log() -> impl Strategy<Value = Vec<PresenceCommand>> {
    let pause = prop_oneof![20 => 0..4_000i64, 4 => -9_000..60_000i64];
    let clock_error = prop_oneof![30 => Just(0), 1 => 0..9_000_000u64];
    let step = (any_action(), (pause, clock_error), 0..10u8);
    prop::collection::vec(step, 1..150).prop_map(|steps| {
        let mut now = 0i64;
        let mut log: Vec<PresenceCommand> = Vec::new();
        for (n, (action, (step, clock_error), repeat)) in steps.into_iter().enumerate() {
            now = (now + step).max(0);
            let now = at(now.unsigned_abs() + clock_error);
            let again = log.len().checked_sub(3).filter(|_| repeat == 0);
            log.push(match again {
                Some(earlier) => PresenceCommand { proposed_at: now, ..log[earlier].clone() },
                None => {
                    let request = RequestId::from_uuid(Uuid::from_u128(n as u128 + 1));
                    PresenceCommand { request, proposed_at: now, action }
                }
            });
        }
        log
    })
}

type AgentViews = BTreeMap<AgentKey, Arc<AgentView>>;

fn agent_views(state: &PresenceState) -> AgentViews {
    let key = |v: &AgentView| AgentKey { site: v.site.clone(), agent: v.id };
    state.agents().map(|v| (key(v), v.clone())).collect()
}

/// Properties that hold between any state and the next.
fn check_transition(before: &AgentViews, applied: &AppliedPresenceCommand, state: &PresenceState) {
    let now = state.latest_time();
    assert!(state.next_deadline().is_none_or(|at| at > now), "no deadline is in the past");
    let after = agent_views(state);
    for (key, view) in &after {
        let sum: u32 = view.reservations.iter().map(|r| r.weight).sum();
        assert_eq!(view.used_slots, sum);
        assert!(view.status_since.max(view.idle_since).max(view.last_assigned_at) <= now);
        let load_before = before.get(key).map_or(0, |v| v.used_slots);
        assert!(
            view.used_slots <= view.profile.capacity.max(load_before),
            "over capacity: {view:?}"
        );

        if view.gateways.is_empty() && view.status != AgentStatus::Offline {
            let next = state.next_deadline().expect("the grace period ends");
            assert!(next <= now + limits::DISCONNECT_GRACE);
        }
        if view.status == AgentStatus::Offline {
            assert!(
                !view.reservations.iter().any(|r| matches!(r.state, ReservationState::Reserved(_)))
            );
        }

        let reported = applied.changed_agents.iter().any(|v| v == view);
        let revision_before = before.get(key).map_or(0, |v| v.revision);
        assert_eq!(
            reported,
            view.revision > revision_before,
            "exactly the changed agents are reported"
        );

        if !reported {
            assert_eq!(Some(view), before.get(key));
        }
    }
}

proptest! {
    #[test]
    fn invariants_hold_after_every_command(log in any_log()) {
        let mut state = PresenceState::default();
        for (index, command) in log.into_iter().enumerate() {
            let before = agent_views(&state);
            let proposed_at = command.proposed_at;
            let applied = state.apply_command(index as u64, command);
            check_transition(&before, &applied, &state);
            prop_assert!(!state.latest_time().is_far_ahead_of(proposed_at));
        }
    }

    #[test]
    fn equal_logs_give_equal_states(log in any_log(), cut in 0..150usize) {
        let mut straight = PresenceState::default();
        let mut restored = PresenceState::default();
        for (index, command) in log.into_iter().enumerate() {
            if index == cut {
                let stored = serde_json::to_vec(&restored).expect("a state can be stored");
                restored = serde_json::from_slice(&stored).expect("a stored state can be read");
            }
            let one = straight.apply_command(index as u64, command.clone());
            let other = restored.apply_command(index as u64, command);
            prop_assert_eq!(one, other);
        }
        prop_assert_eq!(straight, restored);
    }

    #[test]
    fn retried_command_acts_once(log in any_log()) {
        let mut state = PresenceState::default();
        for (index, command) in log.into_iter().enumerate() {
            let first = state.apply_command(index as u64, command.clone());
            let once = state.clone();
            let again = state.apply_command(index as u64 + 1_000, command);
            prop_assert_eq!(&first.reply, &again.reply);
            prop_assert!(again.changed_agents.is_empty() && again.changed_shards.is_empty());
            prop_assert_eq!(&once, &state);
        }
    }

    #[test]
    fn deadlines_end_everything_temporary(log in any_log()) {
        let mut state = PresenceState::default();
        let mut index = 0;
        for command in log {
            index += 1;
            state.apply_command(index, command);
        }
        let mut last = Timestamp::ZERO;
        while let Some(now) = state.next_deadline() {
            prop_assert!(now > last, "each deadline is later than the last");
            last = now;
            index += 1;
            let request = RequestId::from_uuid(Uuid::from_u128(u128::from(index) << 64));
            let due = state.apply_command(index, PresenceCommand { request, proposed_at: now, action: PresenceAction::Expire });
            prop_assert!(!due.changed_agents.is_empty(), "a deadline changes something");
        }
        for view in state.agents() {
            prop_assert!(view.status == AgentStatus::Offline || !view.gateways.is_empty());
            prop_assert!(view.reservations.iter().all(|r| r.state == ReservationState::Active));
        }
    }
}
