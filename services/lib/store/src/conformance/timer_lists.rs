//! The list of timers, and lists by ids.

use super::JournalSubject;
use super::sample_data::site_id;
use super::sample_data::*;
use crate::journal::{ConversationListQuery, Journal};
use frontdesk_conversation::tickets::{DueTime, Target};
use frontdesk_conversation::{
    ConversationPhase, ConversationSummary, Snooze, TimerFilter, TimerPosition, WakesOn,
};
use frontdesk_core::time::Timestamp;

fn snoozed_phase(until_ms: Option<u64>) -> ConversationPhase {
    let since = Timestamp::ZERO;
    let until = until_ms.map(Timestamp::from_millis);
    ConversationPhase::Snoozed(Box::new(Snooze { since, until, wakes_on: WakesOn::Reply }))
}

/// The remainders of `n` mix sites, agents, phases and equal times.
fn mixed_summary(n: u64) -> ConversationSummary {
    let agent = sample_agent(u128::from(n % 2));
    let mut summary = waiting_summary(new_conversation_id(), visitor_id(1), n % 4);
    summary.phase = match n % 5 {
        0 => ConversationPhase::Waiting,
        1 => offered_phase(&sample_agent(0)),
        2 => assigned_phase(&agent),
        3 => snoozed_phase(None),
        _ => snoozed_phase(Some(n % 4 * 10)),
    };

    if n % 7 == 1 {
        summary.site = "two".parse().expect("a site");
    }
    let due = DueTime { at: Timestamp::from_millis(15 + n % 9), target: Target::Resolve };
    let mut request = summary.request.as_parts().clone();
    request.clocks.due_times.extend((!n.is_multiple_of(3)).then_some(due));
    ConversationSummary { last_agent: Some(agent), request: request.into(), ..summary }
}

async fn read_in_pages(journal: &dyn Journal, filter: &TimerFilter) -> Vec<TimerPosition> {
    let mut listed: Vec<TimerPosition> = Vec::new();
    loop {
        let query = ConversationListQuery::Timers(filter.clone(), listed.last().copied());
        let page = journal.list_conversation_summaries(query, 2).await.expect("readable");
        assert!(page.len() <= 2 && listed.len() < 100, "{filter:?}");
        if page.is_empty() {
            return listed;
        }
        listed.extend(page.iter().map(|row| filter.position_of(row).expect("a row of the list")));
    }
}

pub async fn timer_lists_are_paged_in_the_order_of_their_filter(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let summaries: Vec<_> = (0..30).map(mixed_summary).collect();
    for summary in &summaries {
        // The second append must replace the columns of the first.
        let first = waiting_summary(summary.id, visitor_id(1), 0);
        let first = ConversationSummary { site: summary.site.clone(), ..first };
        append_with_summary(&*journal, 0, first).await;
        append_with_summary(&*journal, 1, summary.clone()).await;
    }

    let filter = TimerFilter { timer_before: Timestamp::from_millis(20), retained_by: None };
    let mut expected: Vec<_> = summaries.iter().filter_map(|s| filter.position_of(s)).collect();
    expected.sort_unstable();
    assert!(expected.len() > 2);
    assert_eq!(read_in_pages(&*journal, &filter).await, expected);

    let of_two_sites = vec![summaries[0].id, summaries[1].id];
    let query = ConversationListQuery::WithIds(site_id("one"), of_two_sites);
    let rows = journal.list_conversation_summaries(query, 9).await.expect("readable");
    assert_eq!(rows.iter().map(|row| row.id).collect::<Vec<_>>(), [summaries[0].id]);
}

/// Otherwise they would count for the visitor's limit, and every reconciler would read them.
pub async fn snoozed_conversations_are_not_listed_as_open(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let waiting = waiting_summary(new_conversation_id(), visitor_id(1), 1);
    append_with_summary(&*journal, 0, in_phase(snoozed_phase(None), waiting)).await;

    for (query, expected_rows) in [
        (ConversationListQuery::OfVisitor(site_id("one"), visitor_id(1)), 1),
        (ConversationListQuery::OpenOfVisitor(site_id("one"), visitor_id(1)), 0),
        (
            ConversationListQuery::OpenChangedSince {
                changed_since: Timestamp::ZERO,
                after_id: None,
            },
            0,
        ),
    ] {
        let rows = journal.list_conversation_summaries(query, 10).await.expect("readable");
        assert_eq!(rows.len(), expected_rows);
    }
}

pub async fn retention_lists_resolved_conversations_until_reopened_or_erased(
    subject: &mut dyn JournalSubject,
) {
    let journal = subject.journal();
    let open = waiting_summary(new_conversation_id(), visitor_id(1), 99);
    let resolved = |millis| {
        in_phase(ConversationPhase::Resolved { at: Timestamp::from_millis(millis) }, open.clone())
    };
    let timer_before = Timestamp::from_millis(20);
    let filter = |site| TimerFilter { timer_before, retained_by: Some(site_id(site)) };
    let steps = [
        (open.clone(), 0),
        (resolved(19), 1),
        (open.clone(), 0),
        (resolved(20), 0),
        (erased_summary(open.id), 0),
    ];

    for (head, (summary, expected_rows)) in (0..).zip(steps) {
        append_with_summary(&*journal, head, summary).await;

        assert_eq!(read_in_pages(&*journal, &filter("one")).await.len(), expected_rows);
        assert_eq!(read_in_pages(&*journal, &filter("two")).await, []);
        let all = ConversationListQuery::AllOfSite(site_id("one"));
        assert_eq!(journal.list_conversation_summaries(all, 9).await.expect("readable").len(), 1);
    }
}
