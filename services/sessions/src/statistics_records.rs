//! The history of conversations, for statistics. It is read only from the journal, so repeated
//! queries give the same result. Never keeps a conversation in memory.

use crate::journal_calls::with_journal_timeout;
use crate::service::{MAX_PAGE_BYTES, SessionsService};
use frontdesk_conversation::conversation_record::{ConversationRecord, RecordBuilder};
use frontdesk_conversation::{ConversationSummary, QueuedReason};
use frontdesk_conversation_proto::decode_event;
use frontdesk_conversation_rpc::api::sessions::{ConversationPageStart, StatisticsRecordPage};
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::list_size::ListByteBudget;
use frontdesk_store::journal::{ConversationListQuery, RecordPageQuery};
use futures::stream::{StreamExt as _, iter};
use std::sync::Arc;

/// Conversations that are read at the same time.
const MAX_CONCURRENT_READS: usize = 8;
/// A page ends after this many events: about 100 ms of reading.
const MAX_PAGE_EVENTS: u32 = 20_000;
/// The maximum number of events per read.
const MAX_EVENTS_PER_READ: u32 = 1_000;
/// The maximum number of conversations per page.
const MAX_PAGE_CONVERSATIONS: u32 = 500;

impl SessionsService {
    pub(crate) async fn read_statistics_page(
        &self,
        site: &SiteId,
        from: ConversationPageStart,
        limit: u32,
        skips_new_chats: bool,
    ) -> Result<StatisticsRecordPage, ApiError> {
        let limit = limit.clamp(1, MAX_PAGE_CONVERSATIONS);
        let query = ConversationListQuery::ChangedSince {
            site: site.clone(),
            changed_since: from.changed_since,
            after_id: from.after_id,
        };
        let rows =
            with_journal_timeout(self.journal.list_conversation_summaries(query, limit)).await?;
        let is_last = rows.len() < limit as usize;
        let mut page = StatisticsRecordPage::default();
        let mut event_total = 0;
        let mut budget = ListByteBudget::default();
        let read = |row: Arc<ConversationSummary>| async move {
            let position =
                ConversationPageStart { changed_since: row.last_event_at, after_id: Some(row.id) };
            if skips_new_chats && row.phase.is_live() && row.arrival.reason == QueuedReason::Started
            {
                return (position, Ok((None, 0)));
            }
            (position, self.read_statistics_record(row.id).await)
        };
        let mut records = iter(rows).map(read).buffered(MAX_CONCURRENT_READS);
        while let Some((position, record)) = records.next().await {
            let (record, event_count) = record?;
            if !budget.admit_entry(&record) {
                return Ok(page);
            }
            page.records.extend(record);
            page.next_page = Some(position);
            event_total += event_count;
            if event_total >= MAX_PAGE_EVENTS {
                return Ok(page);
            }
        }

        if is_last {
            page.next_page = None;
        }
        Ok(page)
    }

    /// Returns the record and the number of its events. The record is `None` when the conversation
    /// is damaged, so that it does not hide the others.
    async fn read_statistics_record(
        &self,
        conversation: ConversationId,
    ) -> Result<(Option<ConversationRecord>, u32), ApiError> {
        let mut record_builder = RecordBuilder::new(conversation);
        let mut after = Seq::ZERO;
        loop {
            let query =
                RecordPageQuery::forwards(conversation, after, MAX_EVENTS_PER_READ, MAX_PAGE_BYTES);
            let page = with_journal_timeout(self.journal.scan_record_page(query)).await?;
            // The next pages are often ready already. Without a pause, decoding them would keep this
            // thread from the chats for the whole query.
            tokio::task::yield_now().await;

            for stored in &page.records {
                match decode_event(&stored.payload, stored.previous_public_seq) {
                    Ok(event) => record_builder.apply_event(&event),
                    Err(error) => {
                        tracing::error!(
                            event = "sessions.event_unreadable",
                            %conversation,
                            %error,
                            "cannot decode a stored event, statistics lack this conversation"
                        );
                        return Ok((None, after.get()));
                    }
                }
                after = stored.seq;
            }

            if !page.has_more {
                return Ok((Some(record_builder.into_record()), after.get()));
            }
        }
    }
}
