//! Tests the limits of a queue for each agent, and the effect of missed offers.

use super::*;
use crate::test_support::queue_id;
use proptest::prelude::*;

fn queue_limit(name: &str, max: Option<u32>) -> Option<AgentQueueLimit> {
    Some(AgentQueueLimit { queue: queue_id(name), max_per_agent: max })
}

fn reserve(
    log: &mut PresenceLogFixture,
    millis: u64,
    n: u128,
    queue_limit: Option<AgentQueueLimit>,
) -> PresenceReply {
    let key = agent_key(0);
    let conversation = conversation_id(n);
    let expires_at = at(millis + 10_000);
    log.apply_action(
        millis,
        PresenceAction::Reserve { key, conversation, weight: 1, expires_at, queue_limit },
    )
    .reply
}

fn miss_offer(
    log: &mut PresenceLogFixture,
    millis: u64,
    n: u128,
    away_after_missed: u32,
) -> AppliedPresenceCommand {
    let key = agent_key(0);
    let conversation = conversation_id(n);
    let wrap_up = Millis::ZERO;
    let missed = Some(away_after_missed);
    log.apply_action(
        millis,
        PresenceAction::Release { key, conversation, wrap_up, away_after_missed: missed },
    )
}

const LIMIT_REACHED: PresenceReply = PresenceReply::Rejected(PresenceRejection::QueueLimitReached);

#[test]
fn queue_limit_counts_offers_chats_and_wrap_ups() {
    let mut log = PresenceLogFixture::with_online_agent(9);
    let tax = || queue_limit("tax", Some(2));
    reserve(&mut log, 0, 0, tax());
    reserve(&mut log, 0, 1, tax());
    log.confirm_reservation(0, 1);
    log.release_slots(0, 1, Millis::from_secs(5));
    assert_eq!(reserve(&mut log, 1, 2, tax()), LIMIT_REACHED);
    assert_ne!(
        reserve(&mut log, 1, 3, queue_limit("sales", Some(2))),
        LIMIT_REACHED,
        "another queue"
    );
    assert_ne!(reserve(&mut log, 1, 4, None), LIMIT_REACHED, "no queue");
    assert_ne!(reserve(&mut log, 1, 0, tax()), LIMIT_REACHED, "renewed");
    assert_ne!(reserve(&mut log, 5_000, 2, tax()), LIMIT_REACHED, "the wrap-up is over");
}

#[test]
fn agents_own_queue_limit_applies() {
    let mut log = PresenceLogFixture::with_online_agent(9);
    let queue_limits = [(queue_id("tax"), 1)].into();
    let profile = AgentProfile { queue_limits, ..agent_profile(9) };
    let gateway = gateway_id("gw", 1);
    let connection = connection_id(0);
    log.apply_action(
        0,
        PresenceAction::Connect { key: agent_key(0), profile, gateway, connection },
    );
    reserve(&mut log, 0, 0, queue_limit("tax", Some(5)));
    assert_eq!(reserve(&mut log, 0, 1, queue_limit("tax", Some(5))), LIMIT_REACHED);
}

#[test]
fn expired_reservation_returns_only_below_limit() {
    let mut log = PresenceLogFixture::with_online_agent(9);
    reserve(&mut log, 0, 0, queue_limit("tax", Some(1)));
    log.expire_agents(10_000);
    reserve(&mut log, 10_001, 1, queue_limit("tax", Some(1)));
    assert_eq!(log.confirm_reservation(10_002, 0), LIMIT_REACHED);
    log.release_slots(10_003, 1, Millis::ZERO);
    assert_eq!(log.confirm_reservation(10_004, 0), PresenceReply::Done);
}

#[test]
fn agent_is_away_after_missed_offers() {
    let mut log = PresenceLogFixture::with_online_agent(9);
    for n in 0..2 {
        reserve(&mut log, 0, n, None);
        miss_offer(&mut log, 1, n, 3);
    }
    assert_eq!((log.agent_view().missed_offers, log.agent_view().status), (2, AgentStatus::Online));
    // A repeated report counts once.
    assert!(miss_offer(&mut log, 2, 1, 3).changed_agents.is_empty());

    reserve(&mut log, 2, 5, None);
    let away = miss_offer(&mut log, 3, 5, 3);
    assert_eq!(away.changed_agents.len(), 1, "the change is reported");
    let view = log.agent_view();
    assert_eq!((view.missed_offers, view.status, view.used_slots), (3, AgentStatus::Away, 0));
    assert_eq!(&*view.status_reason, "missed 3 offers in a row");
    log.status(4, AgentStatus::Online);
    assert_eq!((log.agent_view().missed_offers, &*log.agent_view().status_reason), (0, ""));
}

#[test]
fn accepted_offer_resets_missed_count() {
    let mut log = PresenceLogFixture::with_online_agent(9);
    reserve(&mut log, 0, 0, None);
    miss_offer(&mut log, 1, 0, 2);
    reserve(&mut log, 2, 1, None);
    log.confirm_reservation(3, 1);
    assert_eq!(log.agent_view().missed_offers, 0);
    assert!(
        miss_offer(&mut log, 4, 1, 2).changed_agents.iter().all(|agent| agent.missed_offers == 0),
        "an active chat is not a missed offer"
    );

    reserve(&mut log, 5, 2, None);
    log.expire_agents(60_000);
    miss_offer(&mut log, 60_001, 2, 2);
    miss_offer(&mut log, 60_002, 2, 2);
    assert_eq!(log.agent_view().missed_offers, 1);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..Default::default() })]

    /// No agent ever has more conversations of a queue than allowed. The order of requests does not
    /// matter.
    #[test]
    fn queue_limit_is_never_exceeded(requests in prop::collection::vec((0..6_u128, 0..5_u8, 0..2_u8, 0..4_000_u64), 1..80)) {
        let mut log = PresenceLogFixture::with_online_agent(9);
        let mut now = 0;
        let queue_limits = [("tax", 1), ("sales", 2)];
        for (n, operation, queue_index, passed) in requests {
            now += passed;
            let (name, max) = queue_limits[usize::from(queue_index)];
            match operation {
                0 | 1 => drop(reserve(&mut log, now, n + 10 * u128::from(queue_index), queue_limit(name, Some(max)))),
                2 => drop(log.confirm_reservation(now, n + 10 * u128::from(queue_index))),
                3 => drop(log.release_slots(now, n + 10 * u128::from(queue_index), Millis::new(passed))),
                _ => drop(miss_offer(&mut log, now, n + 10 * u128::from(queue_index), 99)),
            }
            for (name, max) in queue_limits {
                prop_assert!(log.agent_view().reservations_counted_for_limit(&queue_id(name)).count() <= max as usize);
            }
            let stored = serde_json::to_string(&log.state).expect("json");
            let restored: PresenceState = serde_json::from_str(&stored).expect("readable");
            prop_assert_eq!(&restored, &log.state);
        }
    }
}
