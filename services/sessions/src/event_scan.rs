//! Reads a conversation's events for exports and for the courier, on the journal's readers for long
//! queries. Never loads a conversation into memory.

use crate::erasure::remove_content_from_page;
use crate::journal_calls::{journal_error_to_api_error, with_journal_timeout};
use crate::service::{MAX_PAGE_BYTES, SessionsService};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, FollowedEvent, FollowedEventPage, ScannedEventPage};
use frontdesk_store::journal::{Record, RecordPage, RecordPageQuery};
use prost::Message as _;
use std::sync::Arc;

const MAX_PAGE_EVENTS: u32 = 200;

impl SessionsService {
    /// See `Sessions::scan_event_page`.
    pub(crate) async fn read_scanned_page(
        &self,
        conversation: ConversationId,
        audience: Audience,
        after: Seq,
    ) -> Result<ScannedEventPage, ApiError> {
        let (page, _) = self.scan_page_and_summary(conversation, audience, after).await?;
        Ok(ScannedEventPage {
            events: page.records.iter().map(decode_wire_event).collect::<Result<_, _>>()?,
            next_page: page.records.last().map(|record| record.seq).filter(|_| page.has_more),
        })
    }

    /// See `Sessions::follow_event_page`.
    pub(crate) async fn read_followed_page(
        &self,
        conversation: ConversationId,
        after: Seq,
    ) -> Result<FollowedEventPage, ApiError> {
        let (page, summary) =
            self.scan_page_and_summary(conversation, Audience::Internal, after).await?;
        let to_event = |record: &Record| {
            let previous_public_seq = record.previous_public_seq;
            decode_wire_event(record).map(|event| FollowedEvent { previous_public_seq, event })
        };
        Ok(FollowedEventPage {
            summary: Arc::unwrap_or_clone(summary),
            events: page.records.iter().map(to_event).collect::<Result<_, _>>()?,
            has_more: page.has_more,
        })
    }

    /// Reads the summary last, so that it is at least as new as the events.
    async fn scan_page_and_summary(
        &self,
        conversation: ConversationId,
        audience: Audience,
        after: Seq,
    ) -> Result<(RecordPage, Arc<ConversationSummary>), ApiError> {
        let query = RecordPageQuery {
            conversation,
            audience,
            exclusive_start: after,
            limit: MAX_PAGE_EVENTS,
            max_bytes: MAX_PAGE_BYTES,
            backwards: false,
        };
        let mut page = with_journal_timeout(self.journal.scan_record_page(query)).await?;
        let summary = with_journal_timeout(self.journal.load_conversation_summary(conversation));
        let summary = summary.await?.ok_or_else(|| ApiError::NotFound("conversation".into()))?;
        remove_content_from_page(&mut page, &summary).map_err(journal_error_to_api_error)?;
        Ok((page, summary))
    }
}

fn decode_wire_event(record: &Record) -> Result<v1::Event, ApiError> {
    v1::Event::decode(&*record.payload)
        .map_err(|e| ApiError::Internal(format!("cannot decode event {}: {e}", record.seq)))
}
