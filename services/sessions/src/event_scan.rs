//! Reads a conversation's events for exports and searches, on the journal's readers for long
//! queries. Never loads a conversation into memory.

use crate::erasure::remove_content_from_page;
use crate::journal_calls::{journal_error_to_api_error, with_journal_timeout};
use crate::service::{MAX_PAGE_BYTES, SessionsService};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, ScannedEventPage};
use frontdesk_store::journal::{Record, RecordPageQuery};
use prost::Message as _;

const MAX_PAGE_EVENTS: u32 = 200;

impl SessionsService {
    /// See `Sessions::scan_event_page`.
    pub(crate) async fn read_scanned_page(
        &self,
        conversation: ConversationId,
        audience: Audience,
        after: Seq,
    ) -> Result<ScannedEventPage, ApiError> {
        let is_erased = self.is_erased_in_journal(conversation).await?;
        let query = RecordPageQuery {
            conversation,
            audience,
            exclusive_start: after,
            limit: MAX_PAGE_EVENTS,
            max_bytes: MAX_PAGE_BYTES,
            backwards: false,
        };
        let mut page = with_journal_timeout(self.journal.scan_record_page(query)).await?;
        if is_erased {
            remove_content_from_page(&mut page).map_err(journal_error_to_api_error)?;
        }
        let decode = |record: &Record| {
            v1::Event::decode(&*record.payload)
                .map_err(|e| ApiError::Internal(format!("cannot decode event {}: {e}", record.seq)))
        };
        Ok(ScannedEventPage {
            events: page.records.iter().map(decode).collect::<Result<_, _>>()?,
            next_page: page.records.last().map(|record| record.seq).filter(|_| page.has_more),
        })
    }
}
