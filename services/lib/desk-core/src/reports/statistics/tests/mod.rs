//! Tests a conversation that was counted by hand, and properties that hold for any conversation.

mod first_row;

use super::CountStatistic::*;
use super::DurationStatistic::*;
use super::*;
use crate::sites::configuration::SiteConfig;
use crate::test_support::{agent_id, at_secs, queue_id};
use frontdesk_conversation::automation::rules::{AnswerInput, GivenAnswer, QuestionKind};
use frontdesk_conversation::opening_hours::OpeningHours;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation::tickets::{DueTime, Target};
use frontdesk_conversation::{
    ContactDetails, ErasedReason, Event, EventBody, LinkKind, NewLink, OfferOutcome, Outcome,
    QuestionPart, QueuedReason, ReleasedReason, UnservedReason,
};
use frontdesk_core::ids::{ConversationId, OfferId, Seq, VisitorId};
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::time::Millis;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use uuid::Uuid;

fn seconds(amount: u64) -> Millis {
    Millis::from_secs(amount)
}

/// Agent 7 is a bot.
fn agent_participant(id: u128) -> Participant {
    let kind = if id == 7 { ParticipantKind::Bot } else { ParticipantKind::Agent };
    Participant { kind, ..Participant::agent_participant(agent_id(id), "") }
}

fn visitor_participant() -> Participant {
    Participant::visitor_participant(VisitorId::from_uuid(Uuid::from_u128(1)), "")
}

fn started_event(language: &str) -> EventBody {
    let site = "shop".parse().unwrap();
    let none = Arc::from("");
    let language = Arc::from(language);
    let page = Arc::clone(&none);
    let channel = none;
    EventBody::Started {
        site,
        reference: Default::default(),
        attributes: [].into(),
        page,
        language,
        channel,
        time_zone: None,
        consent: None,
        named_queue: None,
        key: None,
    }
}

fn queued_event(name: &str, reason: QueuedReason) -> EventBody {
    EventBody::Queued { queue: queue_id(name), reason }
}

fn message_event() -> EventBody {
    EventBody::text_message("m".parse().unwrap(), Arc::from("?"), None)
}

fn offered_event(id: u128) -> EventBody {
    let offer = OfferId::from_uuid(Uuid::from_u128(9));
    EventBody::Offered { offer_id: offer, agent: agent_participant(id), expires_at: at_secs(9_999) }
}

fn offer_ended_event(id: u128, outcome: OfferOutcome) -> EventBody {
    let offer = OfferId::from_uuid(Uuid::from_u128(9));
    EventBody::OfferEnded {
        offer_id: offer,
        agent: agent_participant(id),
        outcome,
        reason: Arc::from(""),
    }
}

fn released_event(id: u128, reason: ReleasedReason) -> EventBody {
    EventBody::Released { agent: agent_participant(id), reason, next_agent_name: None }
}

/// The second, the author and the content.
type TimedEvent = (u64, Participant, EventBody);

fn assigned_at(secs: u64, agent: u128) -> TimedEvent {
    (
        secs,
        Participant::system_participant(),
        EventBody::Assigned { agent: agent_participant(agent) },
    )
}

fn resolved_at(secs: u64, agent: u128) -> TimedEvent {
    (secs, agent_participant(agent), EventBody::Resolved { outcome: Outcome::Answered })
}

/// The conversation starts at `secs` in `queue`, and `events` follow.
fn events_after_start(secs: u64, queue: &str, events: Vec<TimedEvent>) -> Vec<Event> {
    let start = [started_event("de"), queued_event(queue, QueuedReason::Started)];
    let start = start.map(|body| (secs, visitor_participant(), body));
    build_events(start.into_iter().chain(events).collect())
}

fn build_events(events: Vec<TimedEvent>) -> Vec<Event> {
    let to_event = |(seq, (secs, by, body))| Event {
        conversation: ConversationId::from_uuid(Uuid::from_u128(1)),
        seq: Seq::new(seq),
        previous_public_seq: Seq::ZERO,
        at: at_secs(secs),
        by,
        body,
    };
    (1..).zip(events).map(to_event).collect()
}

/// Ann misses the offer. Bob takes the conversation and transfers it to Ann, who is lost. Bob
/// resolves it. The visitor reopens it and gives up.
fn eventful_chat() -> Vec<Event> {
    let visitor = visitor_participant;
    let system = Participant::system_participant;
    build_events(vec![
        (0, visitor(), started_event("de")),
        (0, visitor(), message_event()),
        (0, visitor(), queued_event("sales", QueuedReason::Started)),
        (5, system(), offered_event(1)),
        (25, system(), offer_ended_event(1, OfferOutcome::Expired)),
        (26, system(), offered_event(2)),
        assigned_at(30, 2),
        (40, agent_participant(2), message_event()),
        (50, visitor(), message_event()),
        (55, visitor(), message_event()),
        (70, agent_participant(2), message_event()),
        (80, agent_participant(2), released_event(2, ReleasedReason::Transferred)),
        (80, agent_participant(2), queued_event("tax", QueuedReason::Transferred)),
        (90, system(), offered_event(1)),
        assigned_at(95, 1),
        (200, system(), released_event(1, ReleasedReason::AgentLost)),
        (200, system(), queued_event("tax", QueuedReason::AgentLost)),
        (210, system(), offered_event(2)),
        assigned_at(215, 2),
        (300, agent_participant(2), EventBody::TagsChanged { tags: vec!["a".into(), "b".into()] }),
        resolved_at(300, 2),
        (310, visitor(), EventBody::Rated { score: 4, comment: Arc::from("") }),
        (500, visitor(), EventBody::Reopened { continues: false }),
        (500, visitor(), queued_event("tax", QueuedReason::Reopened)),
        (600, visitor(), EventBody::Resolved { outcome: Outcome::Withdrawn }),
    ])
}

/// The queue `night` is never open.
fn rows_in_zone(
    by: &[Dimension],
    zone: &str,
    chats: &[Vec<Event>],
) -> BTreeMap<String, StatisticsRow> {
    let night = QueueConfig {
        hours: "never".parse().ok(),
        ..QueueConfig::queue_with_defaults(queue_id("night"))
    };
    let calendars =
        [("never".parse().unwrap(), Arc::new(OpeningHours::new_always_closed()))].into();
    let site = SiteConfig { queues: vec![night], calendars, ..SiteConfig::default() };
    let mut table = StatisticsTable::new(by.to_vec()).in_time_zone(zone).unwrap();
    table.has_workload = true;
    for events in chats {
        let mut counter = FigureCounter::new(events[0].conversation);
        events.iter().for_each(|event| counter.apply_event(event));
        for (at, share) in counter.list_shares(&site) {
            table.add_cells(at, &share.cells).unwrap();
        }
    }
    table.rows().flatten().map(|(key, row)| (key.join(" "), row)).collect()
}

fn totals(chats: &[Vec<Event>]) -> StatisticsRow {
    rows_in_zone(&[], "UTC", chats).remove("").unwrap()
}

impl StatisticsRow {
    fn counts_of<const N: usize>(&self, counts: [CountStatistic; N]) -> [u64; N] {
        counts.map(|count| self.count_of(count))
    }

    /// The number of each kind of duration, and their mean in seconds.
    fn means_of<const N: usize>(&self, durations: [DurationStatistic; N]) -> [(u64, u64); N] {
        let all = durations.map(|duration| self.duration_distribution(duration, false));
        all.map(|one| (one.count, one.mean.get() / 1_000))
    }
}

fn by_visitor(secs: u64, body: EventBody) -> TimedEvent {
    (secs, visitor_participant(), body)
}

fn answer_at(secs: u64, agent: u128) -> TimedEvent {
    (secs, agent_participant(agent), message_event())
}

fn moved_to_inbox_at(secs: u64, reason: QueuedReason) -> TimedEvent {
    by_visitor(secs, EventBody::MovedToInbox { queue: queue_id("sales"), reason })
}

#[test]
fn statistics_match_their_definitions() {
    let row = totals(&[eventful_chat()]);
    assert_eq!(row.counts_of([Conversations, New, Replied, Missed]), [1, 2, 1, 1]);
    assert_eq!(
        row.counts_of([Offers, OffersMissed, OffersDeclined, Transfers, AgentLosses]),
        [4, 1, 0, 1, 1]
    );
    assert_eq!(row.counts_of([CustomerMessages, Replies, Resolved]), [3, 2, 1]);
    assert_eq!(row.means_of([Wait, MissedAfter, RepeatedWait]), [(1, 30), (1, 100), (2, 15)]);
    // From the first message to 40 s, and from 50 s to 70 s.
    assert_eq!(row.means_of([FirstResponse, Response]), [(1, 40), (2, 30)]);
    assert_eq!(row.means_of([Handling, Resolution]), [(3, 80), (1, 300)]);
    assert_eq!((row.mean_rating(), row.csat(), row.sla_met()), (Some(4.0), Some(1.0), None));
}

#[test]
fn work_counts_for_its_queue_and_agent_and_for_each_tag() {
    let offers = |by| {
        let rows = rows_in_zone(&[by], "UTC", &[eventful_chat()]);
        rows.values().map(|row| row.count_of(Offers)).collect::<Vec<_>>()
    };
    assert_eq!(offers(Dimension::Queue), [2, 2], "sales, tax");
    assert_eq!(offers(Dimension::Agent), [0, 2, 2], "nobody, Ann, Bob");
    assert_eq!(offers(Dimension::Tag), [4, 4]);
}

#[test]
fn figures_are_grouped_by_local_time() {
    let by = [Dimension::Hour, Dimension::Day, Dimension::Weekday];
    let key = |zone| rows_in_zone(&by, zone, &[eventful_chat()]).pop_first().unwrap().0;
    assert_eq!(key("Asia/Kolkata"), "1970-01-01T05:00+05:30 1970-01-01 4");
    assert_eq!(key("America/New_York"), "1969-12-31T19:00-05:00 1969-12-31 3");
}

#[test]
fn busy_hours_have_only_new_conversations() {
    let by = [Dimension::HourOfDay, Dimension::OnlyNew];
    let rows = rows_in_zone(&by, "UTC", &[eventful_chat()]);
    assert_eq!(rows["00"].counts_of([New, Replied]), [2, 0]);
}

#[test]
fn year_by_agent_needs_few_reads() {
    let table = StatisticsTable::new(vec![Dimension::Agent]);
    let reads = plan_reads(&table, (at_secs(60), at_secs(365 * 86_400)), &BTreeSet::new());
    let end_hours: Vec<_> = reads.iter().map(|(_, (_, to))| to.as_millis() / 3_600_000).collect();
    assert_eq!(end_hours, [1, 24, 16 * 24, 352 * 24, 365 * 24]);
}

#[test]
fn every_statistic_is_in_the_handbook() {
    let text = include_str!("../../../../../../docs/guides/reports.md");
    let counts = CountStatistic::with_names().map(|(name, _)| name);
    for name in counts.chain(DurationStatistic::with_names().map(|(name, _)| name)) {
        assert!(text.contains(&format!("`{name}`")), "{name} is not documented");
    }
}

#[test]
fn percentiles_are_close_and_follow_the_opening_hours() {
    let wait = |secs| events_after_start(0, "night", vec![assigned_at(secs, 1)]);
    let row = totals(&(1..=1_000).map(wait).collect::<Vec<_>>());
    let waits = row.duration_distribution(Wait, false);
    assert_eq!((waits.count, waits.mean), (1_000, Millis::new(500_500)));
    for (found, secs) in [(waits.p50, 500), (waits.p90, 900), (waits.p95, 950), (waits.max, 1_000)]
    {
        assert!(found.get().abs_diff(secs * 1_000) < secs * 10, "{found:?} instead of {secs} s");
    }
    let while_open = row.duration_distribution(Wait, true);
    assert_eq!((while_open.count, while_open.max), (1_000, Millis::ZERO));
}

#[test]
fn bot_work_does_not_count_for_staff() {
    let events = vec![
        by_visitor(0, message_event()),
        assigned_at(1, 7),
        answer_at(2, 7),
        (100, agent_participant(7), released_event(7, ReleasedReason::Transferred)),
        (100, agent_participant(7), queued_event("tax", QueuedReason::Transferred)),
        assigned_at(120, 1),
        answer_at(150, 1),
        resolved_at(200, 1),
    ];
    let row = totals(&[events_after_start(0, "sales", events)]);
    assert_eq!(row.means_of([Wait, FirstResponse]), [(1, 20), (1, 50)], "from the transfer");
    assert_eq!(row.means_of([Response, Handling]), [(0, 0), (1, 80)], "the bot has answered");
    assert_eq!(row.counts_of([Replied, Replies, Transfers, Requeues]), [1, 1, 0, 1]);
}

#[test]
fn conversation_that_a_bot_or_the_staff_ends_is_not_missed() {
    let end = |outcome| by_visitor(90, EventBody::Resolved { outcome });
    let with_bot = vec![assigned_at(1, 7), end(Outcome::Withdrawn)];
    let all = [with_bot, vec![resolved_at(90, 1)], vec![end(Outcome::Erased)]];
    let row = totals(&all.map(|events| events_after_start(0, "sales", events)));
    assert_eq!(row.counts_of([New, ResolvedAutomatically, Replied, Missed]), [3, 1, 0, 0]);
}

#[test]
fn silence_after_the_assistant_is_no_success() {
    let step = |body| (1, agent_participant(7), body);
    for (events, expected) in [
        (vec![step(EventBody::AssistantReplied(Box::default()))], [0, 0, 0]),
        (vec![step(EventBody::AssistantReplied(Box::default())), resolved_at(9, 7)], [0, 1, 0]),
        (
            vec![
                step(EventBody::AssistantReplied(Box::default())),
                step(EventBody::AssistantConfirmed),
            ],
            [1, 0, 0],
        ),
        (vec![step(EventBody::AssistantConfirmed), assigned_at(9, 1)], [0, 0, 1]),
        (vec![step(EventBody::AssistantHandedOver), resolved_at(9, 7)], [0, 0, 1]),
    ] {
        let row = totals(&[events_after_start(0, "sales", events)]);
        assert_eq!(
            row.counts_of([AssistantConfirmed, AssistantLeft, AssistantHandedOver]),
            expected
        );
    }
}

#[test]
fn address_left_out_of_hours_is_no_second_arrival() {
    let turned_away = moved_to_inbox_at(1, QueuedReason::Unserved(UnservedReason::OutOfHours));
    let contact = ContactDetails { email: "a@b.example".into(), phone: "".into(), text: "".into() };
    for (events, expected) in [
        (vec![moved_to_inbox_at(1, QueuedReason::VisitorLeft)], [1, 0, 1, 0]),
        (vec![turned_away.clone()], [1, 1, 0, 0]),
        (vec![turned_away, by_visitor(9, EventBody::ContactProvided(contact))], [1, 0, 0, 0]),
    ] {
        let row = totals(&[events_after_start(0, "sales", events)]);
        assert_eq!(row.counts_of([New, Unserved, Missed, Requeues]), expected);
    }
}

#[test]
fn reply_and_outcome_count_on_their_own_day_for_their_own_person() {
    let february = 31 * 86_400;
    let events = [events_after_start(
        0,
        "sales",
        vec![
            by_visitor(0, message_event()),
            answer_at(february, 1),
            answer_at(february + 86_400, 2),
            resolved_at(february + 86_400, 2),
        ],
    )];

    let rows = rows_in_zone(&[Dimension::Day, Dimension::Agent], "UTC", &events);

    let counts = |key: &str| rows[key].counts_of([New, Replied, Replies, Resolved]);
    assert_eq!(counts("1970-01-01 "), [1, 0, 0, 0]);
    assert_eq!(counts(&format!("1970-02-01 {}", agent_id(1))), [0, 1, 1, 0]);
    assert_eq!(counts(&format!("1970-02-02 {}", agent_id(2))), [0, 0, 1, 1]);
}

#[test]
fn correction_counts_only_within_an_hour() {
    let rated = |secs, score| by_visitor(secs, EventBody::Rated { score, comment: "".into() });
    for (secs, expected) in [(3_600, [0, 1, 5]), (3_601, [1, 1, 2])] {
        let undo = (secs, agent_participant(1), EventBody::Reopened { continues: true });
        let events = vec![resolved_at(0, 1), rated(0, 2), rated(secs, 5), undo];

        let row = totals(&[events_after_start(0, "sales", events)]);

        assert_eq!(row.counts_of([Resolved, Rated, RatingSum]), expected);
    }
}

#[test]
fn email_continues_when_staff_reopen_it() {
    let email = |first_message| {
        totals(&[build_events(vec![
            by_visitor(0, started_event("de")),
            first_message,
            moved_to_inbox_at(0, QueuedReason::Started),
            answer_at(600, 1),
            resolved_at(700, 1),
            (800, agent_participant(1), EventBody::Reopened { continues: true }),
            moved_to_inbox_at(800, QueuedReason::Reopened),
            resolved_at(900, 1),
        ])])
    };
    let received = email(by_visitor(0, message_event()));
    let sent = email(answer_at(0, 1));
    let counts = [WrittenFirst, New, LiveChats, Replied, Resolved, Replies];
    let durations = [Wait, Handling, FirstResponse, Resolution];
    assert_eq!(received.counts_of(counts), [0, 1, 0, 1, 1, 1]);
    assert_eq!(received.means_of(durations), [(0, 0), (0, 0), (1, 600), (1, 900)]);
    assert_eq!(sent.counts_of(counts), [1, 0, 0, 0, 1, 2]);
    assert_eq!(sent.means_of(durations), [(0, 0); 4]);
}

#[test]
fn sla_follows_the_due_times_of_the_conversation() {
    let due = |secs, target| {
        let due_times = vec![DueTime { at: at_secs(secs + 60), target }];
        by_visitor(secs, EventBody::DueTimesChanged { due_times, paused_for: Millis::ZERO })
    };
    let judge = |events: &[TimedEvent]| {
        let events = [&[due(0, Target::Answer), assigned_at(1, 1)][..], events].concat();
        let row = totals(&[events_after_start(0, "sales", events)]);
        [row.answered_in_time(), row.sla_met()]
    };
    assert_eq!(judge(&[resolved_at(30, 1)]), [None; 2]);
    assert_eq!(judge(&[answer_at(60, 1)]), [Some(1.0), None]);
    assert_eq!(judge(&[answer_at(60, 1), resolved_at(60, 1)]), [Some(1.0); 2]);
    assert_eq!(judge(&[answer_at(61, 1)]), [Some(0.0); 2]);
    let resolved_late = [answer_at(9, 1), due(9, Target::Resolve), resolved_at(99, 1)];
    assert_eq!(judge(&resolved_late), [Some(1.0), Some(0.0)]);
}

#[test]
fn nps_is_promoters_minus_detractors() {
    let scored = |score: u8| {
        let input =
            AnswerInput { ask_seq: Seq::ZERO, value: score.to_string().into(), comment: "".into() };
        let answer =
            GivenAnswer { question: "nps".parse().unwrap(), kind: QuestionKind::Score, input };
        let part = Some(QuestionPart::Answer(answer));
        let message = EventBody::text_message("m".parse().unwrap(), "".into(), part);
        events_after_start(0, "sales", vec![by_visitor(0, message)])
    };
    assert_eq!(totals(&[10, 9, 8, 6].map(scored)).net_promoter_score(), Some(25.0));
    assert_eq!(totals(&[7, 0].map(scored)).net_promoter_score(), Some(-50.0));
}

/// Ann has one conversation from 0 to 100 and another one from 50 to 150, then none for hours.
#[test]
fn handling_time_is_grouped_by_concurrency() {
    let chat = |(from, to)| {
        events_after_start(from, "sales", vec![assigned_at(from, 1), resolved_at(to, 1)])
    };
    let row = totals(&[(0, 100), (50, 150), (9_000, 9_300)].map(chat));
    assert_eq!(row.mean_concurrency(), Some(500.0 / 450.0));
    let levels = row.handling_times_by_concurrency(&row.agent_concurrency());
    // Each of the first two overlaps the other for half of its time: 1.5, rounded up.
    let expected = [(1, 1, seconds(300)), (2, 2, seconds(100))];
    let seen: Vec<_> =
        levels.iter().map(|l| (l.conversations_at_once, l.count, l.mean_handling_time)).collect();
    assert_eq!(seen, expected);
    // 500 s of conversations on two slots, within 150 s and, hours later, 300 s.
    assert_eq!(row.occupancy(&row.present_slot_millis(|_| Some(2))), Some(500.0 / 900.0));
    assert_eq!(row.agent_concurrency().max_concurrency(agent_id(1)), 2);
}

#[test]
fn late_tag_counts_only_for_later_work_until_an_erasure() {
    for (secs, expected) in [(3_600, [1, 1]), (3_601, [0, 1])] {
        let tagged =
            (secs, agent_participant(1), EventBody::TagsChanged { tags: vec!["a".into()] });
        let erased = by_visitor(99_999, EventBody::Erased { reason: ErasedReason::Request });
        let events = events_after_start(0, "sales", vec![tagged, resolved_at(secs, 1), erased]);
        let counts_with_tag = |events: &[Event]| {
            let rows = rows_in_zone(&[Dimension::Tag], "UTC", &[events.to_vec()]);
            let (_, row) = rows.into_iter().find(|(tag, _)| !tag.is_empty())?;
            Some(row.counts_of([New, Resolved]))
        };

        assert_eq!(counts_with_tag(&events[..4]), Some(expected));
        assert_eq!(counts_with_tag(&events), None);
    }
}

#[test]
fn merged_group_counts_as_resolved_once() {
    let link = NewLink {
        conversation_id: ConversationId::from_uuid(Uuid::from_u128(2)),
        reference: Default::default(),
        kind: LinkKind::MergedWith,
        version: 1,
        copied_seqs: vec![],
        waits_since: None,
        merged_after_seq: None,
        other_merged_after_seq: None,
    };
    let members = [agent_participant(1), Participant::system_participant()].map(|closer| {
        let merged = (20, agent_participant(1), EventBody::Linked(link.clone().into()));
        let resolved = (30, closer, EventBody::Resolved { outcome: Outcome::Answered });
        events_after_start(0, "sales", vec![answer_at(10, 1), merged, resolved])
    });

    let row = totals(&members);

    assert_eq!(row.counts_of([New, Resolved, ResolvedWithReply, EndedOtherwise]), [2, 1, 1, 1]);
    assert_eq!(row.means_of([Resolution]), [(1, 30)]);
}
