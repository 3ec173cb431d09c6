//! Tests of conversations whose owner's clock was set back.

use super::*;
use proptest::prelude::*;

const AHEAD: u64 = 2 * 3_600;

#[test]
fn events_and_waits_follow_a_clock_that_was_set_back() {
    let origin = visitor_origin();
    let start = start_command();
    let (mut conversation, started) = try_start(&origin, &start, AHEAD).unwrap();
    let mut events = started.events;
    for (key, secs) in [("a", 100), ("b", 95)] {
        let sent = conversation.try_command(&origin, &send_command(key, "hi"), secs);
        events.extend(sent.unwrap().events);
        assert_eq!(conversation.last_event_at(), at_secs(100), "a small step back is ignored");
    }
    let summary = conversation.summary();
    assert_eq!((summary.waiting_since, summary.arrival.at), (at_secs(100), at_secs(100)));
    assert_eq!(replay_events(&events), conversation);
}

#[test]
fn times_from_before_a_wrong_clock_stay() {
    let (mut conversation, _) = new_conversation();
    conversation.run_command(&visitor_origin(), &send_command("a", "hi"), AHEAD);
    conversation.run_command(&visitor_origin(), &send_command("b", "hi"), 200);
    assert_eq!(conversation.summary().waiting_since, at_secs(100));
}

#[test]
fn offer_from_a_clock_that_was_ahead_has_expired() {
    let offer =
        |secs| Offer { id: offer_id(1), agent: agent_participant(ANN), expires_at: at_secs(secs) };
    assert_eq!(
        [100, 700, AHEAD].map(|secs| offer(secs).has_expired(at_secs(100))),
        [true, false, true]
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn no_wait_begins_after_the_last_event(
        commands in any_command_sequence(),
        is_ahead in prop::collection::vec(prop::bool::weighted(0.3), 120),
    ) {
        let (mut conversation, _) = new_conversation();
        for ((origin, command, time), is_ahead) in commands.iter().zip(is_ahead) {
            let now = at_secs(1_000 + time + if is_ahead { AHEAD } else { 0 });
            let Ok(applied) = conversation.apply_command(origin, command, now) else { continue };
            prop_assert!(applied.events.iter().all(|event| !event.at.is_far_ahead_of(now)));
            let waits = [conversation.summary().waiting_since, conversation.summary().arrival.at];
            let mut waits = waits.into_iter().chain(conversation.request().unanswered_since());
            prop_assert!(waits.all(|since| since <= conversation.last_event_at()));
        }
    }
}
