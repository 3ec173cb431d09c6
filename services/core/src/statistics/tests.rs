//! Tests a conversation that was counted by hand, and properties that hold for any record.

use super::*;
use crate::conversation::{
    Event, EventBody, OfferOutcome, QueuedReason, ReleasedReason, ResolvedReason,
};
use crate::ids::{AgentId, ConversationId, OfferId, QueueId, Seq, VisitorId};
use crate::principal::Participant;
use crate::test_support::{agent_id, at_secs, queue_id};
use crate::time::{Millis, Timestamp};
use std::sync::Arc;
use uuid::Uuid;

fn seconds(amount: u64) -> Millis {
    Millis::from_secs(amount)
}

fn agent_participant(id: u128) -> Participant {
    Participant::agent_participant(agent_id(id), format!("agent {id}"))
}

fn visitor_participant() -> Participant {
    Participant::visitor_participant(VisitorId::from_uuid(Uuid::from_u128(1)), "")
}

/// A target of 60 seconds by the clock. The queue `night` has no target.
pub(super) struct SixtySecondTarget;

impl StatisticsConfig for SixtySecondTarget {
    fn counted_time_between(&self, _: &QueueId, from: Timestamp, to: Timestamp) -> Millis {
        to.since(from)
    }
    fn answer_time_target(&self, name: &QueueId) -> Option<Millis> {
        (*name != queue_id("night")).then_some(seconds(60))
    }
}

fn started_event(language: &str) -> EventBody {
    let (site, none) = ("shop".parse().unwrap(), Arc::from(""));
    let (language, page, channel) = (Arc::from(language), Arc::clone(&none), none);
    EventBody::Started {
        site,
        reference: Default::default(),
        attributes: [].into(),
        page,
        language,
        channel,
        time_zone: None,
        consent: None,
    }
}

fn queued_event(name: &str, reason: QueuedReason) -> EventBody {
    EventBody::Queued { queue: queue_id(name), reason }
}

fn message_event() -> EventBody {
    let (text, attachments) = (Arc::from("?"), vec![]);
    EventBody::Message {
        client_msg_id: "m".parse().unwrap(),
        text,
        attachments,
        question: None,
        origin: None,
        delivery: None,
    }
}

fn offered_event(id: u128) -> EventBody {
    let offer = OfferId::from_uuid(Uuid::from_u128(9));
    EventBody::Offered { offer, agent: agent_participant(id), expires_at: at_secs(9_999) }
}

fn offer_ended_event(id: u128, outcome: OfferOutcome) -> EventBody {
    let offer = OfferId::from_uuid(Uuid::from_u128(9));
    EventBody::OfferEnded { offer, agent: agent_participant(id), outcome, reason: Arc::from("") }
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
    (secs, agent_participant(agent), EventBody::Resolved { reason: ResolvedReason::ByAgent })
}

/// The conversation starts at `secs` in `queue`, and `events` follow.
fn record_after_start(
    id: u128,
    secs: u64,
    queue: &str,
    events: Vec<TimedEvent>,
) -> ConversationRecord {
    let start = [started_event("de"), queued_event(queue, QueuedReason::Started)];
    let start = start.map(|body| (secs, visitor_participant(), body));
    build_record(id, start.into_iter().chain(events).collect())
}

fn build_record(id: u128, events: Vec<TimedEvent>) -> ConversationRecord {
    let conversation = ConversationId::from_uuid(Uuid::from_u128(id));
    let mut builder = RecordBuilder::new(conversation);
    for (seq, (secs, by, body)) in (1..).zip(events) {
        let (seq, previous_public_seq) = (Seq::new(seq), Seq::ZERO);
        builder.apply_event(&Event {
            conversation,
            seq,
            previous_public_seq,
            at: at_secs(secs),
            by,
            body,
        });
    }
    builder.into_record()
}

/// Ann misses the offer. Bob takes the conversation and transfers it to Ann, who is lost. Bob
/// resolves it. The visitor reopens it and gives up.
pub(super) fn eventful_record() -> ConversationRecord {
    let (visitor, system) = (visitor_participant, Participant::system_participant);
    build_record(
        1,
        vec![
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
            (
                300,
                agent_participant(2),
                EventBody::TagsChanged { tags: vec!["a".into(), "b".into()] },
            ),
            resolved_at(300, 2),
            (310, visitor(), EventBody::Rated { score: 4, comment: Arc::from("") }),
            (500, visitor(), EventBody::Reopened),
            (500, visitor(), queued_event("tax", QueuedReason::Reopened)),
            (600, visitor(), EventBody::Resolved { reason: ResolvedReason::ByVisitor }),
        ],
    )
}

fn statistics_table(by: &[Dimension], records: &[ConversationRecord]) -> StatisticsTable {
    let mut table = StatisticsTable::new(at_secs(0), at_secs(10_000), by.to_vec(), "UTC").unwrap();
    for record in records {
        table.add_record(record, &SixtySecondTarget);
        table.add_record(record, &SixtySecondTarget);
    }
    table
}

fn only_row(table: &StatisticsTable) -> &StatisticsRow {
    let mut rows = table.rows();
    let row = rows.next().unwrap().1;
    assert!(rows.next().is_none());
    row
}

#[test]
fn statistics_match_their_definitions() {
    let table = statistics_table(&[], &[eventful_record()]);
    let row = only_row(&table);
    let counted =
        |counts: &[CountStatistic]| counts.iter().map(|c| row.count_of(*c)).collect::<Vec<_>>();
    use CountStatistic::{Abandoned, Arrivals, Served, Unserved};
    assert_eq!(counted(&[Arrivals, Served, Abandoned, Unserved]), [2, 1, 1, 0]);
    assert_eq!(
        counted(&[CountStatistic::ServedInTarget, CountStatistic::CountedForTarget]),
        [1, 2]
    );
    assert_eq!(
        counted(&[CountStatistic::Offers, CountStatistic::Missed, CountStatistic::Declined]),
        [4, 1, 0]
    );
    assert_eq!(counted(&[CountStatistic::Transfers, CountStatistic::AgentLosses]), [1, 1]);
    assert_eq!(counted(&[CountStatistic::VisitorMessages, CountStatistic::StaffMessages]), [3, 2]);
    let max = |span| (row.duration_distribution(span).count, row.duration_distribution(span).max);
    assert_eq!(max(DurationStatistic::Wait), (1, seconds(30)));
    assert_eq!(max(DurationStatistic::AbandonedAfter), (1, seconds(100)));
    assert_eq!(max(DurationStatistic::FirstResponse), (1, seconds(40)));
    // From the first message to 40 s, and from 50 s to 70 s.
    assert_eq!(max(DurationStatistic::Response), (2, seconds(40)));
    assert_eq!(max(DurationStatistic::Handling), (3, seconds(105)));
    assert_eq!(max(DurationStatistic::Resolution), (1, seconds(300)));
    assert_eq!(max(DurationStatistic::RepeatedWait), (2, seconds(15)));
    assert_eq!((row.mean_rating(), row.service_level()), (Some(4.0), Some(0.5)));
}

#[test]
fn work_counts_for_its_queue_and_agent() {
    let by_queue = statistics_table(&[Dimension::Queue], &[eventful_record()]);
    let handled = by_queue
        .rows()
        .map(|(key, row)| (&*key[0], row.duration_distribution(DurationStatistic::Handling).count));
    assert_eq!(handled.collect::<Vec<_>>(), [("sales", 1), ("tax", 2)]);
    let by_agent = statistics_table(&[Dimension::Agent], &[eventful_record()]);
    let offers =
        by_agent.rows().map(|(key, row)| (key[0].len(), row.count_of(CountStatistic::Offers)));
    assert_eq!(offers.collect::<Vec<_>>(), [(0, 0), (36, 2), (36, 2)], "nobody, Ann, Bob");
    assert_eq!(by_agent.agent_names()[&agent_id(2)], "agent 2");
    let by_tag = statistics_table(&[Dimension::Tag, Dimension::Language], &[eventful_record()]);
    let keys: Vec<_> = by_tag.rows().map(|(key, _)| key.join("/")).collect();
    assert_eq!(keys, ["a/de", "b/de"]);
}

#[test]
fn episodes_are_grouped_by_local_hour() {
    let hour = |zone| {
        let mut table = StatisticsTable::new(
            at_secs(0),
            at_secs(1),
            vec![Dimension::Hour, Dimension::Day],
            zone,
        )?;
        table.add_record(&eventful_record(), &SixtySecondTarget);
        let (key, row) = table.rows().next().map(|(key, row)| (key.join(" "), row.clone()))?;
        Some((key, row.count_of(CountStatistic::Arrivals)))
    };
    assert_eq!(hour("UTC"), Some(("1970-01-01T00:00+00:00 1970-01-01".into(), 1)));
    assert_eq!(hour("America/New_York"), Some(("1969-12-31T19:00-05:00 1969-12-31".into(), 1)));
    assert_eq!(hour("Nowhere/Land"), None);
}

#[test]
fn overlapping_conversations_raise_concurrency() {
    let chat = |id, from, to| {
        record_after_start(id, 0, "sales", vec![assigned_at(from, 1), resolved_at(to, 1)])
    };
    let both = statistics_table(&[], &[chat(1, 10, 110), chat(2, 10, 110)]);
    assert_eq!(only_row(&both).mean_concurrency(), Some(2.0));
    // 100 s and 50 s of conversations within 125 s.
    let staggered = statistics_table(&[], &[chat(1, 10, 110), chat(2, 85, 135)]);
    assert_eq!(only_row(&staggered).mean_concurrency(), Some(1.2));
    let apart = statistics_table(&[], &[chat(1, 10, 20), chat(2, 85, 135)]);
    assert_eq!(only_row(&apart).mean_concurrency(), Some(1.0));
}

#[test]
fn every_statistic_is_documented() {
    let text = include_str!("mod.rs");
    let counts = CountStatistic::with_names().map(|(name, _)| name);
    for name in counts.chain(DurationStatistic::with_names().map(|(name, _)| name)) {
        assert!(text.contains(&format!("`{name}`")), "{name} is not documented");
    }
}

#[test]
fn percentiles_use_nearest_rank() {
    let wait = |id: u128| {
        let taken = u64::try_from(id).unwrap();
        record_after_start(id, 0, "night", vec![assigned_at(taken, 1)])
    };
    let all: Vec<ConversationRecord> = (1..=20).map(wait).collect();
    let table = statistics_table(&[], &all);
    let waits = only_row(&table).duration_distribution(DurationStatistic::Wait);
    let expected = DurationDistribution {
        count: 20,
        mean: Millis::new(10_500),
        p50: seconds(10),
        p90: seconds(18),
        p95: seconds(19),
        max: seconds(20),
    };
    assert_eq!(waits, expected);
    assert_eq!(
        only_row(&table).service_level(),
        None,
        "there is no service level without a target"
    );
}

/// Agent 7 is a bot. The others have two slots.
struct BotStatisticsConfig;

impl StatisticsConfig for BotStatisticsConfig {
    fn counted_time_between(&self, _: &QueueId, from: Timestamp, to: Timestamp) -> Millis {
        to.since(from)
    }
    fn answer_time_target(&self, _: &QueueId) -> Option<Millis> {
        Some(seconds(60))
    }
    fn is_bot(&self, who: AgentId) -> bool {
        who == agent_id(7)
    }
    fn agent_capacity(&self, _: AgentId) -> Option<u32> {
        Some(2)
    }
}

/// A bot answers at once and transfers the conversation to Ann. The visitor asks her nothing more.
fn record_with_bot_transfer() -> ConversationRecord {
    let visitor = visitor_participant;
    build_record(
        2,
        vec![
            (0, visitor(), started_event("de")),
            (0, visitor(), message_event()),
            (0, visitor(), queued_event("sales", QueuedReason::Started)),
            assigned_at(1, 7),
            (2, agent_participant(7), message_event()),
            (100, agent_participant(7), released_event(7, ReleasedReason::Transferred)),
            (100, agent_participant(7), queued_event("tax", QueuedReason::Transferred)),
            assigned_at(120, 1),
            (150, agent_participant(1), message_event()),
            resolved_at(200, 1),
        ],
    )
}

fn table_with_rules(
    statistics_config: &dyn StatisticsConfig,
    records: &[ConversationRecord],
) -> StatisticsTable {
    let mut table = StatisticsTable::new(at_secs(0), at_secs(10_000), vec![], "UTC").unwrap();
    records.iter().for_each(|record| table.add_record(record, statistics_config));
    table
}

#[test]
fn bot_work_does_not_count_for_staff() {
    let table = table_with_rules(&BotStatisticsConfig, &[record_with_bot_transfer()]);
    let row = only_row(&table);
    assert_eq!(
        row.duration_distribution(DurationStatistic::Wait).max,
        seconds(20),
        "the wait begins with the transfer by the bot"
    );
    assert_eq!(row.duration_distribution(DurationStatistic::FirstResponse).max, seconds(50));
    assert_eq!(
        row.duration_distribution(DurationStatistic::Response).max,
        seconds(150),
        "the response time begins with the question at 0"
    );
    assert_eq!(row.duration_distribution(DurationStatistic::Handling).max, seconds(80));
    let counts = [
        CountStatistic::Served,
        CountStatistic::StaffMessages,
        CountStatistic::Transfers,
        CountStatistic::Requeues,
    ];
    assert_eq!(counts.map(|count| row.count_of(count)), [1, 1, 0, 1]);
    let table = table_with_rules(&SixtySecondTarget, &[record_with_bot_transfer()]);
    let row = only_row(&table);
    assert_eq!(row.duration_distribution(DurationStatistic::Wait).max, seconds(1));
    assert_eq!(row.duration_distribution(DurationStatistic::Response).max, seconds(2));
}

#[test]
fn bot_only_conversation_is_neither_served_nor_abandoned() {
    let end = |by: Participant, reason| {
        record_after_start(
            3,
            0,
            "sales",
            vec![assigned_at(1, 7), (90, by, EventBody::Resolved { reason })],
        )
    };
    let by_visitor = end(visitor_participant(), ResolvedReason::ByVisitor);
    let table = table_with_rules(&BotStatisticsConfig, &[by_visitor]);
    let counts = [
        CountStatistic::BotOnlyEpisodes,
        CountStatistic::Served,
        CountStatistic::Abandoned,
        CountStatistic::Resolved,
    ];
    assert_eq!(counts.map(|count| only_row(&table).count_of(count)), [1, 0, 0, 0]);
}

#[test]
fn conversation_resolved_by_staff_is_not_abandoned() {
    let resolve = |id, reason| {
        record_after_start(
            id,
            0,
            "sales",
            vec![(90, agent_participant(1), EventBody::Resolved { reason })],
        )
    };
    let records = [resolve(1, ResolvedReason::ByAgent), resolve(2, ResolvedReason::Erased)];
    let table = statistics_table(&[], &records);
    let counts =
        [CountStatistic::Arrivals, CountStatistic::Abandoned, CountStatistic::CountedForTarget];
    assert_eq!(counts.map(|count| only_row(&table).count_of(count)), [2, 0, 0]);
}

#[test]
fn reopened_conversation_is_not_resolved() {
    let served = |reopens: bool| {
        let visitor = visitor_participant;
        let mut events = vec![assigned_at(1, 1), resolved_at(90, 1)];
        if reopens {
            events.push((95, visitor(), EventBody::Reopened));
            events.push((95, visitor(), queued_event("sales", QueuedReason::Reopened)));
        }
        record_after_start(if reopens { 4 } else { 5 }, 0, "sales", events)
    };
    let table = table_with_rules(&SixtySecondTarget, &[served(true), served(false)]);
    assert_eq!(
        (
            only_row(&table).count_of(CountStatistic::Resolved),
            only_row(&table).count_of(CountStatistic::Served)
        ),
        (1, 2)
    );
}

/// Ann has one conversation from 0 to 100 and another one from 50 to 150, then none for hours.
#[test]
fn handling_time_is_grouped_by_concurrency() {
    let one = |id: u128, from: u64, to: u64| {
        record_after_start(id, from, "sales", vec![assigned_at(from, 1), resolved_at(to, 1)])
    };
    let table = table_with_rules(
        &BotStatisticsConfig,
        &[one(6, 0, 100), one(7, 50, 150), one(8, 9_000, 9_300)],
    );
    let row = only_row(&table);
    assert_eq!(row.mean_concurrency(), Some(500.0 / 450.0));
    let levels = row.handling_times_by_concurrency(&table.agent_concurrency());
    // Each of the first two overlaps the other for half of its time: 1.5, rounded up.
    let expected = [(1, 1, seconds(300)), (2, 2, seconds(100))];
    let seen: Vec<_> =
        levels.iter().map(|l| (l.conversations_at_once, l.count, l.mean_handling_time)).collect();
    assert_eq!(seen, expected);
    // 500 s of conversations on two slots, within 150 s and, hours later, 300 s.
    assert_eq!(row.occupancy(&table.present_slot_millis()), Some(500.0 / 900.0));
    assert_eq!(table.agent_concurrency().max_concurrency(agent_id(1)), 2);
}
