//! Tests the figures that a lead reads first, and that they follow spam and renamed tags.

use super::*;
use crate::conversations::inbox::ListTerm;

const DAY: u64 = 86_400;
const FIRST_ROW: [CountStatistic; 4] = [New, Replied, Resolved, StillOpen];

fn by_agent(secs: u64, agent: u128, body: EventBody) -> TimedEvent {
    (secs, agent_participant(agent), body)
}

fn tagged_at(secs: u64, tags: &[&str]) -> TimedEvent {
    by_agent(
        secs,
        1,
        EventBody::TagsChanged { tags: tags.iter().map(|tag| Arc::from(*tag)).collect() },
    )
}

fn count_shares(events: &[Event]) -> BTreeMap<frontdesk_core::time::Timestamp, CountedShare> {
    let mut counter = FigureCounter::new(events[0].conversation);
    events.iter().for_each(|event| counter.apply_event(event));
    counter.list_shares(&SiteConfig::default())
}

#[test]
fn agent_who_wrote_nothing_gets_no_credit() {
    let rating = by_visitor(50, EventBody::Rated { score: 5, comment: "".into() });
    let taken_over = vec![answer_at(10, 1), assigned_at(20, 2), resolved_at(30, 2), rating];
    let closed_in_silence = vec![assigned_at(20, 2), resolved_at(30, 2)];
    let chats = [taken_over, closed_in_silence].map(|one| events_after_start(0, "sales", one));

    let rows = rows_in_zone(&[Dimension::Agent], "UTC", &chats);

    let counts = |key: &str| rows[key].counts_of([Replied, Resolved, Rated]);
    assert_eq!(counts(&agent_id(1).to_string()), [1, 1, 1]);
    assert_eq!(counts(&agent_id(2).to_string()), [0, 0, 0]);
    assert_eq!(rows[""].counts_of([Resolved, ResolvedWithoutReply]), [1, 1]);
}

#[test]
fn work_counts_for_the_queue_that_did_it_after_each_kind_of_move() {
    let tax = || queue_id("tax");
    for moved in [
        EventBody::QueueChanged { queue: tax() },
        EventBody::Queued { queue: tax(), reason: QueuedReason::Rule },
        EventBody::Queued { queue: tax(), reason: QueuedReason::Transferred },
        EventBody::MovedToInbox { queue: tax(), reason: QueuedReason::Moved },
    ] {
        let rating = by_visitor(1_900, EventBody::Rated { score: 5, comment: "".into() });
        let unanswered = vec![
            by_agent(1_000, 1, moved.clone()),
            answer_at(1_500, 1),
            resolved_at(1_800, 1),
            rating,
        ];
        let answered = vec![answer_at(10, 2), by_agent(1_000, 2, moved), resolved_at(1_800, 1)];
        let by_queue = |events| {
            rows_in_zone(&[Dimension::Queue], "UTC", &[events_after_start(0, "sales", events)])
        };

        let rows = by_queue(unanswered);
        assert_eq!(rows["tax"].counts_of([New, Replied, Resolved, Rated]), [1, 1, 1, 1]);
        assert!(!rows.contains_key("sales"));
        let rows = by_queue(answered);
        assert_eq!(rows["sales"].counts_of(FIRST_ROW), [1, 1, 0, 0]);
        assert_eq!(rows["tax"].counts_of(FIRST_ROW), [0, 0, 1, 0]);
    }
}

#[test]
fn request_is_still_open_where_it_is_now_until_it_is_resolved() {
    let moved = by_agent(DAY, 1, EventBody::QueueChanged { queue: queue_id("tax") });
    let events = events_after_start(0, "sales", vec![moved, resolved_at(2 * DAY, 1)]);
    let (_, while_open) = events.split_last().unwrap();

    let rows = rows_in_zone(&[Dimension::Day, Dimension::Queue], "UTC", &[while_open.to_vec()]);

    assert_eq!(rows["1970-01-01 sales"].counts_of(FIRST_ROW), [1, 0, 0, 0]);
    assert_eq!(rows["1970-01-01 tax"].counts_of(FIRST_ROW), [0, 0, 0, 1]);
    assert_eq!(totals(std::slice::from_ref(&events)).counts_of(FIRST_ROW), [1, 0, 1, 0]);
    assert_eq!(count_shares(&events)[&at_secs(0)].changed_by, Seq::new(4), "it is stored again");
}

#[test]
fn spam_counts_for_nothing_else_until_it_is_brought_back() {
    let events = events_after_start(
        0,
        "sales",
        vec![
            by_visitor(0, message_event()),
            by_agent(DAY, 1, EventBody::Resolved { outcome: Outcome::Spam }),
            by_agent(3 * DAY, 1, EventBody::Reopened { continues: true }),
        ],
    );
    let counts = |events: &[Event]| {
        totals(&[events.to_vec()]).counts_of([New, CustomerMessages, Resolved, StillOpen, Spam])
    };

    assert_eq!(counts(&events[..4]), [0, 0, 0, 0, 1]);
    assert_eq!(counts(&events), [1, 1, 0, 1, 0]);
}

#[test]
fn spam_that_reopens_a_conversation_leaves_its_earlier_figures() {
    let events = events_after_start(
        0,
        "sales",
        vec![
            answer_at(10, 1),
            resolved_at(20, 1),
            by_visitor(9_000, EventBody::Reopened { continues: true }),
            by_agent(9_100, 1, EventBody::Resolved { outcome: Outcome::Spam }),
        ],
    );

    assert_eq!(totals(&[events]).counts_of(FIRST_ROW), [1, 1, 1, 0]);
}

#[test]
fn missed_chat_counts_once_and_is_not_resolved() {
    let missed = by_visitor(7 * DAY, EventBody::Resolved { outcome: Outcome::Missed });
    let left = moved_to_inbox_at(60, QueuedReason::VisitorLeft);
    let in_queue = vec![left.clone(), missed.clone()];
    let with_silent_agent = vec![assigned_at(1, 1), left, missed];

    for events in [in_queue, with_silent_agent] {
        let row = totals(&[events_after_start(0, "sales", events)]);
        assert_eq!(row.counts_of([New, Missed, Resolved, StillOpen]), [1, 1, 0, 0]);
    }
}

#[test]
fn reply_that_was_not_seen_has_its_own_outcome() {
    let unreachable = by_agent(DAY, 1, EventBody::Resolved { outcome: Outcome::Unreachable });

    let row = totals(&[events_after_start(0, "sales", vec![answer_at(10, 1), unreachable])]);

    assert_eq!(row.counts_of([Resolved, NotSeen, ResolvedWithReply]), [1, 1, 0]);
}

#[test]
fn each_end_has_one_outcome() {
    let parts = [ResolvedWithReply, ResolvedWithoutReply, ResolvedAutomatically, NotSeen];
    for outcome in Outcome::ALL.iter().copied() {
        let end = by_agent(20, 1, EventBody::Resolved { outcome });

        let row = totals(&[events_after_start(0, "sales", vec![end])]);

        assert_eq!(row.counts_of(parts).iter().sum::<u64>(), row.count_of(Resolved));
        assert_eq!(row.counts_of([Resolved, Spam, EndedOtherwise]).iter().sum::<u64>(), 1);
    }
}

#[test]
fn past_follows_a_merged_tag_and_leaves_its_name_free() {
    let renames = [TagRename::from_names("Lamp", "light", at_secs(5 * DAY))];
    let chats = [
        (0, vec![tagged_at(0, &["lamp"]), resolved_at(9, 1)]),
        (0, vec![tagged_at(0, &["lamp", "light"]), resolved_at(9, 1)]),
        (0, vec![tagged_at(6 * DAY, &["lamp"])]),
        (6 * DAY, vec![tagged_at(6 * DAY, &["lamp"])]),
    ];

    let mut table = StatisticsTable::new(vec![Dimension::Tag]);
    for (secs, events) in chats {
        for (at, share) in count_shares(&events_after_start(secs, "sales", events)) {
            table.add_cells(at, &apply_tag_renames(&renames, at, share.cells).unwrap()).unwrap();
        }
    }

    let rows = BTreeMap::from_iter(table.rows().flatten());
    let counts = |tag| rows[&vec![ListTerm::of_tag(tag).0.to_string()]].counts_of(FIRST_ROW);
    assert_eq!(["light", "lamp"].map(counts), [[2, 0, 2, 0], [1, 0, 0, 2]]);
}
