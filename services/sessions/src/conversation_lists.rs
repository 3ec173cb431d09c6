//! Lists of conversations. The journal selects them, and their current state comes from memory
//! where it is loaded. Never loads a conversation into memory.

use crate::journal_calls::with_journal_timeout;
use crate::service::SessionsService;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_conversation_proto::decode_event;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationFilter, ConversationPageStart, ConversationSummaryPage,
};
use frontdesk_core::ids::{Seq, SiteId};
use frontdesk_core::principal::{Audience, Participant};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::list_size::truncate_list_by_bytes;
use frontdesk_store::journal::{ConversationListQuery, RecordPage, RecordPageQuery};
use futures::stream::{StreamExt as _, TryStreamExt as _, iter};
use std::cmp::Reverse;
use std::sync::Arc;

/// Rows of a list that are refreshed at the same time.
const MAX_CONCURRENT_REFRESHES: usize = 32;
/// The maximum number of rows in a list or a page: 1 MiB at 1 KiB each.
const MAX_LIST_ROWS: u32 = 1_000;
/// The latest events of a chat show whose turn it is. A wait that began before them is inexact.
const MAX_APPLIED_EVENTS: u32 = 32;
const MAX_APPLIED_BYTES: usize = 32 * 1024;
/// Fewer chats read their events one by one, so that they do not wait with the long queries.
const MIN_CHATS_FOR_SCAN: usize = 4;

/// Converts a filter to a query of the journal.
pub(crate) fn list_query_from_filter(
    site: SiteId,
    filter: ConversationFilter,
) -> ConversationListQuery {
    match filter {
        ConversationFilter::OfVisitor(visitor) => ConversationListQuery::OfVisitor(site, visitor),
        ConversationFilter::OfAgent { agent, include_resolved } => {
            ConversationListQuery::OfAgent { site, agent, include_resolved }
        }
        ConversationFilter::WithIds(ids) => ConversationListQuery::WithIds(site, ids),
        ConversationFilter::AllOfSite => ConversationListQuery::AllOfSite(site),
    }
}

/// Converts a row of the journal. Only agents' workspaces and the search for a visitor's address need
/// the attributes.
fn row_to_list_entry(
    row: ConversationSummary,
    query: &ConversationListQuery,
) -> ConversationSummary {
    match query {
        ConversationListQuery::OfAgent { .. } | ConversationListQuery::ChangedSince { .. } => row,
        _ => row.without_attributes(),
    }
}

impl SessionsService {
    pub(crate) async fn read_summary_list(
        &self,
        query: ConversationListQuery,
        limit: u32,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        let rows =
            self.journal.list_conversation_summaries(query.clone(), limit.min(MAX_LIST_ROWS));
        let rows = with_journal_timeout(rows).await?;
        let mut list = self.load_current_summaries(rows).await?;
        list.retain(|summary| still_matches_query(summary, &query));
        list.sort_by_key(|summary| Reverse(summary.last_activity_at()));
        list = list.into_iter().map(|row| row_to_list_entry(row, &query)).collect();
        truncate_list_by_bytes(&mut list);
        Ok(list)
    }

    /// A page of a list in the order of the last change. The rows come from the journal as they
    /// are: callers use only fields that are always current there.
    pub(crate) async fn read_summary_page(
        &self,
        query: ConversationListQuery,
        limit: u32,
    ) -> Result<ConversationSummaryPage, ApiError> {
        let limit = limit.clamp(1, MAX_LIST_ROWS);
        let rows = self.journal.list_conversation_summaries(query.clone(), limit);
        let rows = with_journal_timeout(rows).await?.into_iter().map(Arc::unwrap_or_clone);
        let mut summaries: Vec<_> = rows.map(|row| row_to_list_entry(row, &query)).collect();
        let is_full = summaries.len() >= limit as usize;
        let has_more = truncate_list_by_bytes(&mut summaries) || is_full;
        let next_page = summaries.last().filter(|_| has_more).map(|last| ConversationPageStart {
            changed_since: last.last_event_at,
            after_id: Some(last.id),
        });
        Ok(ConversationSummaryPage { summaries, next_page })
    }

    /// Updates rows, which may lack the plain messages of live chats. Keeps their order.
    async fn load_current_summaries(
        &self,
        rows: Vec<Arc<ConversationSummary>>,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        let reads = iter(rows).map(|row| self.prefer_summary_in_memory(row));
        let found: Vec<(ConversationSummary, Option<RecordPageQuery>)> =
            reads.buffered(MAX_CONCURRENT_REFRESHES).try_collect().await?;

        let queries: Vec<_> = found.iter().filter_map(|(_, query)| query.clone()).collect();
        let mut scanned = Vec::new();
        if queries.len() >= MIN_CHATS_FOR_SCAN {
            scanned = with_journal_timeout(self.journal.scan_pages_with_summaries(queries)).await?;
        }

        let mut scanned = scanned.into_iter();
        let mut updates = Vec::new();
        for (summary, query) in found {
            let page = if query.is_some() { scanned.next().flatten() } else { None };
            updates.push(self.apply_later_events(summary, query, page.map(|(page, _)| page)));
        }
        iter(updates).buffered(MAX_CONCURRENT_REFRESHES).try_collect().await
    }

    /// Also returns the query for the events that the summary may lack.
    async fn prefer_summary_in_memory(
        &self,
        row: Arc<ConversationSummary>,
    ) -> Result<(ConversationSummary, Option<RecordPageQuery>), ApiError> {
        match self.read_summary(row.id, SystemRight::Maintenance.into(), true).await {
            Ok(summary_in_memory) => return Ok((summary_in_memory, None)),
            Err(error @ ApiError::Unavailable { .. }) => return Err(error),
            // The conversation is not in memory, not on this node, or damaged. One damaged
            // conversation must not hide the others.
            Err(_) => {}
        }

        // Only live conversations get events without a summary.
        let query = row.phase.is_live().then(|| {
            RecordPageQuery::forwards(row.id, row.head_seq, MAX_APPLIED_EVENTS, MAX_APPLIED_BYTES)
        });
        Ok((Arc::unwrap_or_clone(row), query))
    }

    async fn apply_later_events(
        &self,
        mut summary: ConversationSummary,
        query: Option<RecordPageQuery>,
        scanned: Option<RecordPage>,
    ) -> Result<ConversationSummary, ApiError> {
        let Some(query) = query else { return Ok(summary) };
        let latest = RecordPageQuery { exclusive_start: Seq::ZERO, backwards: true, ..query };
        let mut page = match scanned {
            Some(page) => page,
            None => with_journal_timeout(self.journal.read_record_page(query)).await?,
        };
        if page.has_more {
            page = with_journal_timeout(self.journal.read_record_page(latest)).await?;
        }

        let stored_head = summary.head_seq;
        for record in page.records.iter().filter(|record| record.seq > stored_head) {
            summary.head_seq = record.seq;
            summary.public_head_seq = match record.audience {
                Audience::Internal => record.previous_public_seq,
                Audience::Public => record.seq,
            };
            if let Ok(event) = decode_event(&record.payload, record.previous_public_seq) {
                summary.apply_plain_event(&event);
            }
        }
        Ok(summary)
    }
}

/// Whether a conversation still belongs in a list. It may have changed since the journal was read.
fn still_matches_query(summary: &ConversationSummary, query: &ConversationListQuery) -> bool {
    let ConversationListQuery::OfAgent { agent, include_resolved, .. } = query else { return true };
    let is_resolved = matches!(summary.phase, ConversationPhase::Resolved { .. });
    let is_agent = |participant: Option<&Participant>| {
        participant.and_then(Participant::agent_id) == Some(*agent)
    };
    summary.working_agent() == Some(*agent)
        || (*include_resolved && is_resolved && is_agent(summary.last_agent.as_ref()))
}
