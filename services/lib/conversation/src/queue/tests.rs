//! Tests order and position: single cases, and properties that hold for any summaries.

use super::*;
pub(super) use crate::test_support::{at_secs as at, queue_id as queue};
use crate::{Command, Conversation, ConversationPhase, ConversationSummary, Offer, StartRequest};
use frontdesk_core::ids::{AgentId, ConversationId, OfferId, Seq};
use frontdesk_core::principal::{Origin, Participant, Principal, ReadableQueues, UserRole};
use frontdesk_core::time::Millis;
use proptest::prelude::*;
use std::collections::BTreeMap;
use uuid::Uuid;

pub(super) const NO_PRIORITY: PriorityAndWeight =
    PriorityAndWeight { priority_minutes: 0, weight: 1 };

pub(super) fn conversation(id: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(id))
}

pub(super) fn ann() -> Participant {
    Participant::agent_participant(AgentId::from_uuid(Uuid::from_u128(1)), "Ann")
}

pub(super) fn offered() -> ConversationPhase {
    let id = OfferId::from_uuid(Uuid::from_u128(1));
    ConversationPhase::Offered(Offer { id, agent: ann(), expires_at: at(9_999) })
}

pub(super) fn assigned(since: u64) -> ConversationPhase {
    ConversationPhase::Assigned { agent: ann(), since: at(since) }
}

pub(super) fn build_summary(
    id: u128,
    version: u32,
    queue_name: &str,
    since: u64,
    phase: ConversationPhase,
) -> ConversationSummary {
    let site = "shop".parse().unwrap();
    let role = UserRole::Visitor;
    let visitor = Principal {
        site,
        role,
        id: Uuid::from_u128(1),
        name: "".into(),
        is_bot: false,
        queues: ReadableQueues::All,
    };
    let start = Command::Start(Box::new(StartRequest::for_queue(queue(queue_name))));
    let id = conversation(id);
    let origin = Origin::Client(visitor);
    let (started, _) = Conversation::start_conversation(id, &origin, &start, at(since)).unwrap();
    ConversationSummary {
        phase,
        head_seq: Seq::new(version),
        public_head_seq: Seq::new(version),
        ..started.summary()
    }
}

/// The first summary of a conversation that waits in `sales`.
pub(super) fn waiting(id: u128, since: u64) -> ConversationSummary {
    waiting_at_version(id, 1, since)
}

pub(super) fn waiting_at_version(id: u128, version: u32, since: u64) -> ConversationSummary {
    build_summary(id, version, "sales", since, ConversationPhase::Waiting)
}

pub(super) fn resolved(secs: u64) -> ConversationPhase {
    ConversationPhase::Resolved { at: at(secs) }
}

pub(super) fn queues_with(all: &[ConversationSummary]) -> SiteQueues {
    let mut site_queues = SiteQueues::default();
    for summary in all {
        site_queues.apply_summary(summary, NO_PRIORITY);
    }
    site_queues
}

fn queued_ids(site_queues: &SiteQueues, name: &str) -> Vec<ConversationId> {
    site_queues.queued_conversations(&queue(name)).map(|p| p.entry.conversation).collect()
}

#[test]
fn longest_wait_is_first_and_offer_keeps_place() {
    let mut site_queues = queues_with(&[waiting(2, 20), waiting(1, 10)]);
    let change =
        site_queues.apply_summary(&build_summary(1, 2, "sales", 10, offered()), NO_PRIORITY);
    assert_eq!(change.changed_queues, [queue("sales")]);
    assert_eq!(queued_ids(&site_queues, "sales"), [conversation(1), conversation(2)]);
    assert_eq!(site_queues.queue_position(conversation(2)), Some((&queue("sales"), 2)));
    let unoffered: Vec<_> =
        site_queues.unoffered_conversations(&queue("sales")).map(|e| e.conversation).collect();
    assert_eq!(unoffered, [conversation(2)]);
    let counts = QueueCounts { waiting: 1, offered: 1, oldest_since: Some(at(10)) };
    assert_eq!(site_queues.queue_counts(&queue("sales")), counts);
}

#[test]
fn priority_is_a_head_start_in_minutes() {
    let mut site_queues = queues_with(&[waiting(1, 0)]);
    let urgent = PriorityAndWeight { priority_minutes: 10, weight: 1 };
    site_queues.apply_summary(&waiting(2, 599), urgent);
    site_queues.apply_summary(&waiting(3, 601), urgent);
    assert_eq!(
        queued_ids(&site_queues, "sales"),
        [conversation(2), conversation(1), conversation(3)]
    );
}

#[test]
fn supervisor_priority_reorders_the_queue() {
    let mut site_queues = queues_with(&[waiting(1, 10), waiting(2, 20)]);
    let urgent = ConversationSummary { extra_priority_minutes: 1, ..waiting_at_version(2, 2, 20) };
    assert_eq!(site_queues.apply_summary(&urgent, NO_PRIORITY).changed_queues, [queue("sales")]);
    assert_eq!(queued_ids(&site_queues, "sales"), [conversation(2), conversation(1)]);
    let idle = ConversationSummary { extra_priority_minutes: -1, ..waiting_at_version(2, 3, 20) };
    assert_eq!(site_queues.apply_summary(&idle, NO_PRIORITY).changed_queues, [queue("sales")]);
    assert_eq!(queued_ids(&site_queues, "sales"), [conversation(1), conversation(2)]);

    site_queues.set_priority_and_weight(
        &queue("sales"),
        PriorityAndWeight { priority_minutes: 5, weight: 1 },
    );
    assert_eq!(
        queued_ids(&site_queues, "sales"),
        [conversation(1), conversation(2)],
        "the priority of the queue counts for both conversations"
    );
}

#[test]
fn transfer_changes_both_queues() {
    let mut site_queues = queues_with(&[waiting(1, 10)]);
    let change = site_queues.apply_summary(
        &build_summary(1, 4, "support", 10, ConversationPhase::Waiting),
        NO_PRIORITY,
    );
    assert_eq!(change.changed_queues, [queue("sales"), queue("support")]);
    assert_eq!(queued_ids(&site_queues, "sales"), []);
}

#[test]
fn message_changes_no_queue() {
    let mut site_queues = queues_with(&[waiting(1, 10)]);
    let change = site_queues.apply_summary(&waiting_at_version(1, 2, 10), NO_PRIORITY);
    assert_eq!(change, SiteQueuesChange::default());
    assert_eq!(
        site_queues.unoffered_conversations(&queue("sales")).next().unwrap().version,
        Seq::new(2)
    );
}

#[test]
fn estimate_uses_measured_handling_times() {
    let mut site_queues = queues_with(&[waiting(1, 0)]);
    let sales = queue("sales");
    let two = QueueChatSlots { online: 2, free: 0 };
    let served = site_queues
        .apply_summary(&build_summary(1, 2, "sales", 0, assigned(30)), NO_PRIORITY)
        .finished_wait;
    assert_eq!(served, Some((sales.clone(), Millis::from_secs(30))));
    assert_eq!(site_queues.estimate_wait(&sales, 1.0, two, at(130)), None);

    site_queues.apply_summary(&build_summary(1, 3, "sales", 0, resolved(130)), NO_PRIORITY);
    let mean =
        |behind, slots| site_queues.estimate_wait(&sales, behind, slots, at(130)).map(|e| e.mean);
    assert_eq!(mean(1.0, two), Some(Millis::from_secs(50)));
    assert_eq!(mean(3.0, two), Some(Millis::from_secs(150)));
    assert_eq!(mean(0.0, two), Some(Millis::ZERO));
    assert_eq!(mean(1.0, QueueChatSlots::default()), None);

    // A single chat changes the estimate only slightly.
    let upper = site_queues.estimate_wait(&sales, 1.0, two, at(130)).unwrap().p90;
    assert!(upper > Millis::from_secs(100), "{upper:?}");
}

#[test]
fn estimate_prefers_the_same_hour_of_week() {
    const WEEK: u64 = 7 * 24 * 3_600;
    let mut handling = HandlingTimes::default();
    for week in 0..10 {
        for n in 0..10 {
            handling.add_chat(at(week * WEEK + n * 60), Millis::from_secs(600));
            handling.add_chat(at(week * WEEK + 3_600 + n * 60), Millis::from_secs(200));
        }
    }

    let one_slot = QueueChatSlots { online: 1, free: 0 };
    let estimate = |secs: u64| handling.estimate_wait(1.0, one_slot, at(11 * WEEK + secs)).unwrap();
    let mean = |secs| estimate(secs).mean.get() / 1_000;
    // Sixty minutes, of which fifty chats are remembered, against ten chats of the queue's mean.
    assert!((530..600).contains(&mean(0)), "{}", mean(0));
    assert!((200..280).contains(&mean(3_600)), "{}", mean(3_600));
    let unknown = mean(2 * 3_600);
    assert!(
        (300..500).contains(&unknown),
        "an hour without chats has the mean of the queue: {unknown}"
    );
}

#[test]
fn estimate_widens_when_few_chats_are_known() {
    let after = |chats: u64| {
        let mut handling = HandlingTimes::default();
        (0..chats).for_each(|n| handling.add_chat(at(n), Millis::from_secs(100)));
        handling.estimate_wait(4.0, QueueChatSlots { online: 2, free: 0 }, at(0)).unwrap()
    };
    let few = after(2);
    let many = after(50);
    assert_eq!(few.mean, many.mean);
    assert!(few.p90 > many.p90 && many.p90 > many.mean, "{few:?} {many:?}");
}

#[test]
fn changed_priority_applies_to_waiting_conversations() {
    let mut site_queues = queues_with(&[waiting(1, 10)]);
    let sales = queue("sales");
    let heavy = PriorityAndWeight { priority_minutes: 5, weight: 3 };
    assert!(site_queues.set_priority_and_weight(&sales, heavy));
    assert!(!site_queues.set_priority_and_weight(&sales, heavy));
    assert_eq!(site_queues.unoffered_conversations(&sales).next().unwrap().weight, 3);
    assert_eq!(site_queues.queue_position(conversation(1)), Some((&sales, 1)));
}

#[test]
fn vanished_conversation_is_removed_unless_summary_is_newer() {
    let mut site_queues = queues_with(&[waiting_at_version(1, 5, 10)]);
    assert_eq!(site_queues.remove_conversation(conversation(1), Seq::new(4)), None);
    assert_eq!(site_queues.remove_conversation(conversation(1), Seq::new(5)), Some(queue("sales")));
    assert_eq!(site_queues.non_empty_queues().count(), 0);
}

#[test]
fn tombstones_are_limited() {
    let mut site_queues = SiteQueues::default();
    let ended = |id: u128| build_summary(id, 2, "sales", 10, resolved(20));
    for id in 1..=MAX_TOMBSTONES as u128 + 1 {
        site_queues.apply_summary(&ended(id), NO_PRIORITY);
    }
    assert_eq!(
        site_queues.apply_summary(&waiting(2, 10), NO_PRIORITY),
        SiteQueuesChange::default()
    );
    assert_ne!(
        site_queues.apply_summary(&waiting(1, 10), NO_PRIORITY),
        SiteQueuesChange::default()
    );
}

fn any_phase() -> impl Strategy<Value = ConversationPhase> {
    prop_oneof![
        3 => Just(ConversationPhase::Waiting),
        2 => Just(offered()),
        2 => (0..50u64).prop_map(assigned),
        1 => (50..90u64).prop_map(resolved),
    ]
}

/// For each conversation, a history of summaries with rising versions.
fn any_histories() -> impl Strategy<Value = Vec<ConversationSummary>> {
    let step = (prop_oneof![Just("sales"), Just("support")], 0..40u64, -2..3i32, any_phase());
    prop::collection::vec(prop::collection::vec(step, 1..6), 1..8).prop_map(|conversations| {
        let numbered = conversations.into_iter().enumerate();
        numbered
            .flat_map(|(id, steps)| {
                let steps = steps.into_iter().enumerate();
                steps.map(move |(i, (name, since, extra_minutes, phase))| {
                    let seen = build_summary(id as u128 + 1, i as u32 + 1, name, since, phase);
                    ConversationSummary { extra_priority_minutes: extra_minutes, ..seen }
                })
            })
            .collect()
    })
}

fn priority_and_weight_of(summary: &ConversationSummary) -> PriorityAndWeight {
    let priority_minutes = if summary.queue == queue("support") { 1 } else { 0 };
    PriorityAndWeight { priority_minutes, weight: 1 }
}

fn site_queues_from<'a>(
    summaries: impl IntoIterator<Item = &'a ConversationSummary>,
) -> SiteQueues {
    let mut site_queues = SiteQueues::default();
    for summary in summaries {
        site_queues.apply_summary(summary, priority_and_weight_of(summary));
    }
    site_queues
}

fn queued_by_queue(site_queues: &SiteQueues) -> Vec<Vec<QueuedConversation>> {
    ["sales", "support"]
        .iter()
        .map(|q| site_queues.queued_conversations(&queue(q)).cloned().collect())
        .collect()
}

proptest! {
    #[test]
    fn repeated_and_reordered_summaries_give_equal_queues(
        (summaries, shuffled) in any_histories().prop_flat_map(|summaries| {
            let twice: Vec<ConversationSummary> = summaries.iter().chain(&summaries).cloned().collect();
            (Just(summaries), Just(twice).prop_shuffle())
        })
    ) {
        prop_assert_eq!(queued_by_queue(&site_queues_from(&summaries)), queued_by_queue(&site_queues_from(&shuffled)));
    }

    #[test]
    fn positions_are_dense_and_ordered(summaries in any_histories()) {
        let site_queues = site_queues_from(&summaries);
        for line in queued_by_queue(&site_queues) {
            for (i, placed) in line.iter().enumerate() {
                let (_, position) = site_queues.queue_position(placed.entry.conversation).unwrap();
                prop_assert_eq!(position as usize, i + 1);
            }
            prop_assert!(line.is_sorted_by_key(|p| p.entry.order_key()));
        }
    }

    /// Compares the stored counts with counts over all conversations.
    #[test]
    fn counts_match_a_full_scan(summaries in any_histories(), newcomer in 0..50u64) {
        let site_queues = site_queues_from(&summaries);
        let place = OrderKey::key_for_new_arrival(at(newcomer), 0);
        for name in ["sales", "support"].map(queue) {
            let line: Vec<&QueuedConversation> = site_queues.queued_conversations(&name).collect();
            let is_free = |p: &&&QueuedConversation| p.offer_state == OfferState::NotOffered;
            let waiting = line.iter().filter(is_free).count() as u32;
            let oldest_since = line.iter().map(|p| p.entry.waiting_since).min();
            let offered = line.len() as u32 - waiting;
            prop_assert_eq!(site_queues.queue_counts(&name), QueueCounts { waiting, offered, oldest_since });
            let before = |p: &&&QueuedConversation| is_free(p) && p.entry.order_key() < place;
            let ahead = line.iter().filter(before).count() as u32;
            prop_assert_eq!(site_queues.count_unoffered_before(&name, &place), ahead);
            let latest: BTreeMap<_, _> = summaries.iter().map(|s| (s.id, s)).collect();
            let has = |s: &&&ConversationSummary| s.queue == name && matches!(s.phase, ConversationPhase::Assigned { .. });
            prop_assert_eq!(site_queues.assigned_count(&name), latest.values().filter(has).count() as u32);
        }
    }

    #[test]
    fn nobody_is_lost_or_listed_twice(summaries in any_histories()) {
        let site_queues = site_queues_from(&summaries);
        let mut latest = BTreeMap::new();
        for summary in &summaries {
            latest.insert(summary.id, summary);
        }
        let expected: Vec<ConversationId> = latest
            .values()
            .filter(|s| matches!(s.phase, ConversationPhase::Waiting | ConversationPhase::Offered(_)))
            .map(|s| s.id)
            .collect();
        let mut found: Vec<_> =
            queued_by_queue(&site_queues).into_iter().flatten().map(|p| p.entry.conversation).collect();
        found.sort();
        prop_assert_eq!(found, expected);
    }

    #[test]
    fn order_follows_the_score_at_any_time(
        waits in prop::collection::vec((0..10_000u64, 0..200u32, -1_440..1_440i32), 2..20),
        now in 10_000..1_000_000u64,
    ) {
        let entry = |(id, (since, priority_minutes, extra)): (usize, &(u64, u32, i32))| {
            let seen = waiting(id as u128 + 1, *since);
            let summary = ConversationSummary { extra_priority_minutes: *extra, ..seen };
            WaitingConversation::from_summary(&summary, PriorityAndWeight { priority_minutes: *priority_minutes, weight: 1 })
        };
        let mut entries: Vec<WaitingConversation> = waits.iter().enumerate().map(entry).collect();
        entries.sort_by_key(WaitingConversation::order_key);
        let score = |e: &WaitingConversation| {
            let minutes = i64::from(e.priority_minutes) + i64::from(e.extra_priority_minutes);
            i128::from(at(now).since(e.waiting_since).get()) + i128::from(minutes * 60_000)
        };
        prop_assert!(entries.windows(2).all(|w| score(&w[0]) >= score(&w[1])));
    }
}
