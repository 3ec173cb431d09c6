//! Tests which conversations a queue does not serve: single cases, and a comparison with a simple
//! count.

use super::tests::{at, build_summary, conversation, offered, queue, queues_with, waiting};
use super::*;
use crate::opening_hours::OpeningHours;
use crate::{
    ContactStatus, ConversationSummary, QueueArrival, QueuedReason, UnservedAction, UnservedReason,
};
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::Millis;
use proptest::prelude::*;

/// 1 January 1970 was a Thursday. Open from 1:00 to 2:00, which is second 3,600 to 7,200.
fn hours() -> OpeningHours {
    let mut hours = OpeningHours::new("UTC").unwrap();
    hours.set_weekday_shifts("thu", &["01:00-02:00"]).unwrap();
    hours
}

fn arrived(id: u128, since: u64, reason: QueuedReason) -> ConversationSummary {
    ConversationSummary { arrival: QueueArrival { at: at(since), reason }, ..waiting(id, since) }
}

fn find_unserved(
    site_queues: &SiteQueues,
    limits: &QueueLimits,
    hours: Option<&OpeningHours>,
    now: u64,
) -> UnservedConversations {
    site_queues.find_unserved(&queue("sales"), limits, hours, Reachability::ALWAYS, at(now))
}

#[test]
fn late_arrivals_find_the_queue_full() {
    let limits = QueueLimits { max_waiting: Some(2), ..QueueLimits::NONE };
    let offered = build_summary(1, 1, "sales", 10, offered());
    let lost = arrived(4, 40, QueuedReason::AgentLost);
    let site_queues = queues_with(&[offered, waiting(2, 20), waiting(3, 30), lost]);
    let entries = [(conversation(3), UnservedReason::QueueFull, UnservedAction::MoveToInbox)];
    assert_eq!(find_unserved(&site_queues, &limits, None, 50).entries, entries);
}

#[test]
fn arrivals_outside_opening_hours_are_unserved() {
    let elsewhere = UnservedAction::MoveToQueue(queue("night"));
    let limits =
        QueueLimits { when_closed: UnservedPolicy::Queue(queue("night")), ..QueueLimits::NONE };
    let transferred = arrived(3, 8_000, QueuedReason::Transferred);
    let site_queues = queues_with(&[waiting(1, 4_000), waiting(2, 7_300), transferred.clone()]);
    let reason = UnservedReason::OutOfHours;
    let both = [(conversation(2), reason, elsewhere.clone()), (conversation(3), reason, elsewhere)];
    assert_eq!(find_unserved(&site_queues, &limits, Some(&hours()), 8_000).entries, both);

    let form = QueueLimits::NONE;
    let one = [(conversation(2), reason, UnservedAction::MoveToInbox)];
    assert_eq!(find_unserved(&site_queues, &form, Some(&hours()), 8_000).entries, one);
    let patient = QueueLimits { when_closed: UnservedPolicy::Wait, ..QueueLimits::NONE };
    assert_eq!(find_unserved(&site_queues, &patient, Some(&hours()), 8_000).entries, []);
    let week = 7 * 86_400;
    assert_eq!(
        find_unserved(&site_queues, &form, Some(&hours()), week + 3_600).entries,
        [],
        "the queue is open again"
    );
}

#[test]
fn waiting_time_counts_only_opening_hours() {
    let limits = QueueLimits {
        max_wait: Some(Millis::from_mins(10)),
        when_max_wait_reached: UnservedPolicy::Callback,
        ..QueueLimits::NONE
    };
    let one = queues_with(&[waiting(1, 7_000)]);
    assert_eq!(find_unserved(&one, &limits, None, 7_100).next_check_at, Some(at(7_600)));
    let callback =
        [(conversation(1), UnservedReason::WaitedTooLong, UnservedAction::OfferCallback)];
    assert_eq!(find_unserved(&one, &limits, None, 7_600).entries, callback);

    // 200 of the 600 seconds pass before it closes, the others a week later.
    let patient = QueueLimits { when_closed: UnservedPolicy::Wait, ..limits.clone() };
    let due = find_unserved(&one, &patient, Some(&hours()), 8_000).next_check_at;
    assert_eq!(due, Some(at(7 * 86_400 + 3_600 + 400)));

    let with_requested_contact = queues_with(&[ConversationSummary {
        contact_status: ContactStatus::Requested,
        ..waiting(1, 7_000)
    }]);
    assert_eq!(
        find_unserved(&with_requested_contact, &limits, None, 9_000),
        UnservedConversations::default()
    );
}

#[test]
fn visitor_with_contact_details_keeps_place() {
    let limits = QueueLimits { max_wait: Some(Millis::from_mins(1)), ..QueueLimits::NONE };
    let with_contact = queues_with(&[ConversationSummary {
        contact_status: ContactStatus::Provided,
        ..waiting(1, 10)
    }]);
    assert_eq!(find_unserved(&with_contact, &limits, None, 10_000).entries, []);
}

#[test]
fn visitor_is_asked_for_contact_details_while_offers_expire() {
    let minute = Some(Millis::from_mins(1));
    let offered = queues_with(&[build_summary(1, 1, "sales", 10, offered())]);
    let ask = [(conversation(1), UnservedReason::WaitedTooLong, UnservedAction::OfferCallback)];
    for limits in [
        QueueLimits { ask_for_contact_after: minute, ..QueueLimits::NONE },
        QueueLimits { max_wait: minute, ..QueueLimits::NONE },
    ] {
        let early = find_unserved(&offered, &limits, None, 69);
        assert_eq!((early.entries.len(), early.next_check_at), (0, Some(at(70))));
        assert_eq!(find_unserved(&offered, &limits, None, 70).entries, ask);
    }
}

proptest! {
    #[test]
    fn waiting_count_never_exceeds_the_limit(
        since in prop::collection::vec(0_u64..50, 0..30),
        max in 1_u32..20,
        now in 0_u64..100,
    ) {
        let all: Vec<ConversationSummary> = (1..).zip(&since).map(|(id, s)| waiting(id, *s)).collect();
        let limits = QueueLimits { max_waiting: Some(max), ..QueueLimits::NONE };
        let unserved = find_unserved(&queues_with(&all), &limits, None, now);
        let remaining = all.len() - unserved.entries.len();
        prop_assert_eq!(remaining, all.len().min(max as usize));
        let is_unserved = |s: &ConversationSummary| unserved.entries.iter().any(|(id, _, _)| *id == s.id);
        let latest_served = all.iter().filter(|s| !is_unserved(s)).map(|s| s.waiting_since).max();
        let earliest_unserved = all.iter().filter(|s| is_unserved(s)).map(|s| s.waiting_since).min();
        prop_assert!(earliest_unserved.is_none() || latest_served <= earliest_unserved);
    }

    #[test]
    fn no_wait_exceeds_the_limit(
        since in prop::collection::vec(0_u64..50, 1..30),
        max_secs in 1_u64..60,
        now in 50_u64..120,
    ) {
        let all: Vec<ConversationSummary> = (1..).zip(&since).map(|(id, s)| waiting(id, *s)).collect();
        let max_wait = Some(Millis::from_secs(max_secs));
        let limits = QueueLimits { max_wait, ..QueueLimits::NONE };
        let site_queues = queues_with(&all);
        let unserved = find_unserved(&site_queues, &limits, None, now);
        let expected = since.iter().filter(|s| now - **s >= max_secs).count();
        prop_assert_eq!(unserved.entries.len(), expected);
        match unserved.next_check_at {
            None => prop_assert_eq!(expected, all.len()),
            Some(due) => {
                let due = due.as_millis() / 1_000;
                let later = find_unserved(&site_queues, &limits, None, due);
                let before = find_unserved(&site_queues, &limits, None, due - 1);
                prop_assert!(later.entries.len() > expected);
                prop_assert_eq!(before.entries.len(), expected);
            }
        }
    }
}
