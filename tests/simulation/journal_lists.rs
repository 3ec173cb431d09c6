//! The lists of a journal in memory. The week at the desk uses this file too.

use frontdesk_conversation::ConversationSummary;
use frontdesk_store::conformance::JournalModel;
use frontdesk_store::journal::ConversationListQuery;
use std::sync::Arc;

pub(crate) fn list_summaries(
    content: &JournalModel,
    query: &ConversationListQuery,
) -> Vec<Arc<ConversationSummary>> {
    let is_open = |row: &ConversationSummary| row.phase.is_live();
    let is_wanted = |row: &&Arc<ConversationSummary>| match query {
        ConversationListQuery::OfVisitor(site, visitor) => {
            row.site == *site && row.visitor.id == visitor.as_uuid()
        }
        ConversationListQuery::OpenOfVisitor(site, visitor) => {
            row.site == *site && row.visitor.id == visitor.as_uuid() && is_open(row)
        }
        ConversationListQuery::OfVisitorChangedSince { site, visitor, changed_since, after_id } => {
            row.site == *site
                && row.visitor.id == visitor.as_uuid()
                && (row.last_event_at, Some(row.id)) > (*changed_since, *after_id)
        }
        ConversationListQuery::OfAgent { site, agent, include_resolved } => {
            let is_this_agent =
                |p: &frontdesk_core::principal::Participant| p.agent_id() == Some(*agent);
            let was_last_agent =
                *include_resolved && row.last_agent.as_ref().is_some_and(is_this_agent);
            row.site == *site && (row.working_agent() == Some(*agent) || was_last_agent)
        }
        ConversationListQuery::WithIds(site, ids) => row.site == *site && ids.contains(&row.id),
        ConversationListQuery::AllOfSite(site) => row.site == *site,
        ConversationListQuery::ChangedSince { site, changed_since, after_id } => {
            row.site == *site && (row.last_event_at, Some(row.id)) > (*changed_since, *after_id)
        }
        ConversationListQuery::Timers(filter, after) => filter.position_of(row) > *after,
        ConversationListQuery::OpenChangedSince { changed_since, after_id } => {
            is_open(row) && (row.last_event_at, Some(row.id)) > (*changed_since, *after_id)
        }
    };
    let mut rows: Vec<Arc<ConversationSummary>> =
        content.summaries.values().filter(is_wanted).cloned().collect();
    match query {
        ConversationListQuery::ChangedSince { .. }
        | ConversationListQuery::OfVisitorChangedSince { .. }
        | ConversationListQuery::OpenChangedSince { .. } => {
            rows.sort_by_key(|row| (row.last_event_at, row.id))
        }
        ConversationListQuery::Timers(filter, _) => rows.sort_by_key(|row| filter.position_of(row)),
        _ => rows.sort_by_key(|row| std::cmp::Reverse(row.last_event_at)),
    }
    rows
}
