//! Lists of conversations, and their summaries.

use super::JournalSubject;
use super::sample_data::{
    append_with_summary, assigned_phase, in_phase, new_conversation_id, offered_phase,
    resolved_phase, sample_agent, single_record_append, site_id, visitor_id, waiting_summary,
};
use crate::journal::{Append, AppendOutcome, ConversationListQuery, Journal, ReadCursors};
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;
use std::sync::Arc;

async fn list_conversation_ids(
    journal: &dyn Journal,
    query: ConversationListQuery,
) -> Vec<ConversationId> {
    let all = journal.list_conversation_summaries(query, 100).await.expect("readable");
    all.iter().map(|summary| summary.id).collect()
}

fn on_second_site(summary: ConversationSummary) -> ConversationSummary {
    ConversationSummary { site: site_id("two"), ..summary }
}

/// A visitor's own conversations at the site, newest first, as complete summaries, up to the limit.
pub async fn visitor_list_begins_with_latest_activity(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let [old, new, of_other_visitor, on_other_site] = [(); 4].map(|()| new_conversation_id());
    let me = visitor_id(1);
    append_with_summary(&*journal, 0, waiting_summary(new, me, 20)).await;
    append_with_summary(&*journal, 0, waiting_summary(old, me, 10)).await;
    append_with_summary(&*journal, 0, waiting_summary(of_other_visitor, visitor_id(2), 15)).await;
    append_with_summary(&*journal, 0, on_second_site(waiting_summary(on_other_site, me, 30))).await;

    let mine = ConversationListQuery::OfVisitor(site_id("one"), me);
    assert_eq!(list_conversation_ids(&*journal, mine.clone()).await, [new, old]);
    assert_eq!(
        journal.list_conversation_summaries(mine.clone(), 1).await,
        Ok(vec![Arc::new(waiting_summary(new, me, 20))])
    );
    assert_eq!(
        journal.load_conversation_summary(old).await,
        Ok(Some(Arc::new(waiting_summary(old, me, 10))))
    );

    append_with_summary(&*journal, 1, waiting_summary(old, me, 40)).await;
    assert_eq!(list_conversation_ids(&*journal, mine).await, [old, new]);
    assert_eq!(
        list_conversation_ids(&*journal, ConversationListQuery::AllOfSite(site_id("one"))).await,
        [old, new, of_other_visitor]
    );
}

pub async fn visitor_lists_are_paged_or_have_only_open_conversations(
    subject: &mut dyn JournalSubject,
) {
    let journal = subject.journal();
    let [open, resolved, of_other_visitor] = [(); 3].map(|()| new_conversation_id());
    let site = site_id("one");
    let visitor = visitor_id(1);
    for summary in [
        in_phase(resolved_phase(), waiting_summary(resolved, visitor, 20)),
        waiting_summary(open, visitor, 10),
        waiting_summary(of_other_visitor, visitor_id(2), 15),
    ] {
        append_with_summary(&*journal, 0, summary).await;
    }
    let open_ones = ConversationListQuery::OpenOfVisitor(site.clone(), visitor);
    assert_eq!(list_conversation_ids(&*journal, open_ones).await, [open]);

    let page = |changed_since, after_id| ConversationListQuery::OfVisitorChangedSince {
        site: site.clone(),
        visitor,
        changed_since,
        after_id,
    };
    assert_eq!(
        list_conversation_ids(&*journal, page(Timestamp::ZERO, None)).await,
        [open, resolved]
    );
    let after_open = page(waiting_summary(open, visitor, 10).last_event_at, Some(open));
    assert_eq!(list_conversation_ids(&*journal, after_open).await, [resolved]);
}

/// An anonymous visitor's conversation is listed for the customer after a sign-in.
pub async fn conversation_is_listed_for_its_latest_visitor(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    append_with_summary(&*journal, 0, waiting_summary(id, visitor_id(1), 1)).await;
    append_with_summary(&*journal, 1, waiting_summary(id, visitor_id(2), 2)).await;
    for (visitor, expected) in [(1, vec![]), (2, vec![id])] {
        let query = ConversationListQuery::OfVisitor(site_id("one"), visitor_id(visitor));
        assert_eq!(list_conversation_ids(&*journal, query).await, expected);
    }
}

/// Lists contain the read cursors, although no append has reported them.
pub async fn lists_contain_saved_read_cursors(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    append_with_summary(&*journal, 0, waiting_summary(id, visitor_id(1), 1)).await;
    let cursors = ReadCursors { visitor: Seq::new(1), agent: Seq::ZERO };
    journal.save_read_cursors(vec![(id, cursors)]).await.expect("saved");
    let list = journal
        .list_conversation_summaries(ConversationListQuery::AllOfSite(site_id("one")), 1)
        .await;
    let expected = ConversationSummary {
        visitor_read_seq: Seq::new(1),
        ..waiting_summary(id, visitor_id(1), 1)
    };
    assert_eq!(list, Ok(vec![Arc::new(expected)]));
}

/// Conversations that the agent has or is offered and, on request, those that the agent had last.
pub async fn agent_list_has_current_and_optionally_resolved(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let me = sample_agent(1);
    let other = sample_agent(2);
    let [held, offer, ended, transferred, of_other_agent] = [(); 5].map(|()| new_conversation_id());
    let summary_with = |id, at, phase, last: &Participant| ConversationSummary {
        phase,
        last_agent: Some(last.clone()),
        ..waiting_summary(id, visitor_id(1), at)
    };
    for summary in [
        summary_with(held, 1, assigned_phase(&me), &me),
        summary_with(offer, 2, offered_phase(&me), &other),
        summary_with(ended, 3, resolved_phase(), &me),
        summary_with(transferred, 4, assigned_phase(&other), &other),
        summary_with(of_other_agent, 5, resolved_phase(), &other),
    ] {
        append_with_summary(&*journal, 0, summary).await;
    }

    let mine = |resolved| ConversationListQuery::OfAgent {
        site: site_id("one"),
        agent: me.agent_id().expect("an agent"),
        include_resolved: resolved,
    };
    assert_eq!(list_conversation_ids(&*journal, mine(false)).await, [offer, held]);
    assert_eq!(list_conversation_ids(&*journal, mine(true)).await, [ended, offer, held]);

    append_with_summary(&*journal, 1, summary_with(held, 6, resolved_phase(), &me)).await;
    assert_eq!(list_conversation_ids(&*journal, mine(false)).await, [offer]);
    assert_eq!(list_conversation_ids(&*journal, mine(true)).await, [held, ended, offer]);
    let email = summary_with(ended, 7, ConversationPhase::Inbox, &me);
    let assignee = Some(me.clone());
    append_with_summary(&*journal, 1, ConversationSummary { assignee, ..email }).await;
    assert_eq!(list_conversation_ids(&*journal, mine(false)).await, [offer, ended], "live first");
}

/// In the order of their last change, page by page.
pub async fn changed_conversations_are_paged_by_change_time(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let [first, twin_a, twin_b, last, before, on_other_site] =
        [(); 6].map(|()| new_conversation_id());
    for (id, at) in [(last, 9), (first, 5), (twin_a, 7), (twin_b, 7), (before, 4)] {
        append_with_summary(&*journal, 0, waiting_summary(id, visitor_id(1), at)).await;
    }

    let elsewhere = on_second_site(waiting_summary(on_other_site, visitor_id(1), 6));
    append_with_summary(&*journal, 0, elsewhere).await;
    let mut twins = [twin_a, twin_b];
    twins.sort();

    let list_page_from = async |at, after_id| {
        let query = ConversationListQuery::ChangedSince {
            site: site_id("one"),
            changed_since: Timestamp::from_millis(at),
            after_id,
        };
        let page = journal.list_conversation_summaries(query, 2).await.expect("readable");
        page.iter().map(|summary| summary.id).collect::<Vec<_>>()
    };
    assert_eq!(list_page_from(5, None).await, [first, twins[0]]);
    assert_eq!(list_page_from(7, Some(twins[0])).await, [twins[1], last]);

    append_with_summary(&*journal, 1, waiting_summary(first, visitor_id(1), 10)).await;
    assert_eq!(list_page_from(9, Some(last)).await, [first]);
    assert_eq!(list_page_from(10, Some(first)).await, []);
}

/// The open conversations of all sites, page by page, in the order of their last change.
pub async fn open_conversations_are_paged_by_change_time(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let [first, twin_a, twin_b, on_other_site, already_resolved] =
        [(); 5].map(|()| new_conversation_id());
    for (id, at) in [(first, 5), (twin_a, 7), (twin_b, 7)] {
        append_with_summary(&*journal, 0, waiting_summary(id, visitor_id(1), at)).await;
    }

    let elsewhere = on_second_site(waiting_summary(on_other_site, visitor_id(2), 8));
    append_with_summary(&*journal, 0, in_phase(assigned_phase(&sample_agent(1)), elsewhere)).await;
    let resolved = in_phase(resolved_phase(), waiting_summary(already_resolved, visitor_id(3), 6));
    append_with_summary(&*journal, 0, resolved).await;
    let mut twins = [twin_a, twin_b];
    twins.sort();

    let list_page_from = async |at, after_id| {
        let query = ConversationListQuery::OpenChangedSince {
            changed_since: Timestamp::from_millis(at),
            after_id,
        };
        let page = journal.list_conversation_summaries(query, 2).await.expect("readable");
        page.iter().map(|summary| summary.id).collect::<Vec<_>>()
    };
    assert_eq!(list_page_from(0, None).await, [first, twins[0]]);
    assert_eq!(list_page_from(7, Some(twins[0])).await, [twins[1], on_other_site]);

    append_with_summary(&*journal, 1, waiting_summary(first, visitor_id(1), 10)).await;
    assert_eq!(list_page_from(8, Some(on_other_site)).await, [first]);
    let resolved = in_phase(resolved_phase(), waiting_summary(first, visitor_id(1), 11));
    append_with_summary(&*journal, 2, resolved).await;
    assert_eq!(list_page_from(8, Some(on_other_site)).await, []);
}

/// A summary is stored only together with its records.
pub async fn rejected_append_changes_no_summary(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    append_with_summary(&*journal, 0, waiting_summary(id, visitor_id(1), 1)).await;
    let changed = in_phase(resolved_phase(), waiting_summary(id, visitor_id(1), 2));
    let rejected = Append { summary: Some(Arc::new(changed)), ..single_record_append(id, 0, 0) };
    let outcome = journal.append(rejected).await;
    assert!(matches!(outcome, AppendOutcome::SeqConflict { .. }));
    assert_eq!(
        journal.load_conversation_summary(id).await,
        Ok(Some(Arc::new(waiting_summary(id, visitor_id(1), 1))))
    );
}
