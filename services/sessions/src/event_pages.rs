//! Reads pages of a conversation's events from the journal. Notices when the reader or the shard's
//! memory is ahead of the journal, which then has lost events.
//!
//! A client that reads forwards may have missed a change of the state, so its page brings the state.

use crate::edited_pages::{ReplacedVersions, cut_page_to_bytes};
use crate::erasure::remove_content_from_page;
use crate::journal_calls::{journal_error_to_api_error, with_journal_timeout};
use crate::service::{MAX_PAGE_BYTES, SessionsService};
use crate::shard_requests::ShardRequest;
use bytes::Bytes;
use frontdesk_conversation_proto::{disguise_outcome, disguise_report, encode_pushed_state};
use frontdesk_conversation_rpc::api::sessions::{
    EventPage, EventPageEntry, EventPageQuery, GatewayAttachReply, GatewayAttachRequest,
};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_rpc::ApiError;
use frontdesk_store::journal::{Record, RecordPageQuery};
use std::time::Duration;
use tokio::time::timeout;

/// After a turn of the assistant, the agent joins at about the tenth event.
const MAX_FIRST_PAGE_EVENTS: u32 = 16;
/// The page shares its stream with the answers to all commands, which must not wait behind it.
const MAX_FIRST_PAGE_BYTES: usize = 8 * 1024;
/// A slow journal must not make an attach fail.
const FIRST_PAGE_PATIENCE: Duration = Duration::from_millis(250);

impl SessionsService {
    pub(crate) async fn read_checked_event_page(
        &self,
        query: EventPageQuery,
    ) -> Result<EventPage, ApiError> {
        let audience = query.authority.audience();
        let read_summary = || self.read_summary(query.conversation, query.authority.clone(), false);
        let mut summary = read_summary().await?;
        let durable_head = match audience {
            Audience::Public => summary.public_head_seq,
            Audience::Internal => summary.head_seq,
        };

        let read = RecordPageQuery {
            conversation: query.conversation,
            audience,
            exclusive_start: query.exclusive_start,
            limit: query.limit,
            max_bytes: MAX_PAGE_BYTES,
            backwards: query.backwards,
        };

        let mut page = match self.first_records.find_page(&read, durable_head) {
            Some(page) => page,
            None => with_journal_timeout(self.journal.read_record_page(read)).await?,
        };
        if !query.backwards && !page.has_more {
            let last_read = page.records.last().map_or(query.exclusive_start, |record| record.seq);
            if last_read < durable_head {
                self.post_request(ShardRequest::CheckJournal(query.conversation));
            } else if page.records.is_empty() && last_read > durable_head {
                self.check_cursor_exists(query.conversation, audience, last_read).await?;
            }
        }

        remove_content_from_page(&mut page, &summary).map_err(journal_error_to_api_error)?;
        if !summary.ticket.edits.is_empty() {
            let is_for_staff = audience == Audience::Internal && query.authority.caller().is_some();
            let shown = if is_for_staff { ReplacedVersions::All } else { ReplacedVersions::None };
            self.apply_edits_to_page(&mut page, &summary, shown).await?;
            cut_page_to_bytes(&mut page, MAX_PAGE_BYTES, query.backwards);
        }

        let mut pushed_state = Bytes::new();
        if let Some(last) = page.records.last()
            && query.authority.caller().is_some()
            && !query.backwards
        {
            // A commit has finished during the read. The gateway will skip its live events, and
            // with them their state, so this state must include them.
            if last.seq > durable_head {
                summary = read_summary().await?;
            }
            pushed_state = encode_pushed_state(&summary, audience);
        }

        let hides_reports = query.authority.caller().is_some_and(|who| !who.role.may_supervise());
        let to_event = |record| record_to_page_event(record, audience, hides_reports);
        let events = page.records.into_iter().map(to_event).collect();
        Ok(EventPage { events, has_more: page.has_more, pushed_state })
    }

    pub(crate) async fn attach_and_read_first_page(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        let query = request.wants_first_page.then(|| {
            let (id, reader) = (request.conversation, &request.principal);
            EventPageQuery::forwards(id, reader, Seq::ZERO, MAX_FIRST_PAGE_EVENTS)
        });
        let mut reply = self.attach_with_checked_cursor(request).await?;

        if let Some(query) = query
            && reply.visible_head.get() <= MAX_FIRST_PAGE_EVENTS
        {
            // Without the page the gateway asks for it, and then learns what is wrong.
            let page = timeout(FIRST_PAGE_PATIENCE, self.read_checked_event_page(query)).await;
            reply.first_page = page.ok().and_then(Result::ok).filter(is_small_page);
        }
        Ok(reply)
    }

    /// Attaches a gateway, also if the reader's cursor is in the journal but not yet in memory.
    async fn attach_with_checked_cursor(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        let attach = |request| self.ask_shard(|answer| ShardRequest::Attach(request, answer));
        match attach(request.clone()).await {
            // The shard checks the cursor only after the reader's access.
            Err(ApiError::InvalidArgument(_)) => {
                let audience = request.principal.audience();
                self.check_cursor_exists(request.conversation, audience, request.cursor).await?;
                attach(GatewayAttachRequest { cursor: Seq::ZERO, ..request }).await
            }
            result => result,
        }
    }

    /// Asks the journal, because a reader may have received an event before this owner knew that it
    /// was stored.
    async fn check_cursor_exists(
        &self,
        conversation: ConversationId,
        audience: Audience,
        cursor: Seq,
    ) -> Result<(), ApiError> {
        let last = RecordPageQuery { audience, ..RecordPageQuery::last_record(conversation) };
        let page = with_journal_timeout(self.journal.read_record_page(last)).await?;
        if page.records.last().is_some_and(|last| last.seq >= cursor) {
            return Ok(());
        }
        Err(ApiError::InvalidArgument("the cursor is beyond the last event".into()))
    }
}

fn is_small_page(page: &EventPage) -> bool {
    let event_bytes: usize = page.events.iter().map(|event| event.encoded_event.len()).sum();
    event_bytes + page.pushed_state.len() <= MAX_FIRST_PAGE_BYTES
}

fn record_to_page_event(record: Record, audience: Audience, hides_reports: bool) -> EventPageEntry {
    let (previous_seq, disguised) = match audience {
        Audience::Public => (record.previous_public_seq, disguise_outcome(&record.payload)),
        Audience::Internal if hides_reports => {
            (Seq::new(record.seq.get() - 1), disguise_report(&record.payload))
        }
        Audience::Internal => (Seq::new(record.seq.get() - 1), None),
    };
    EventPageEntry {
        seq: record.seq,
        previous_seq,
        encoded_event: disguised.unwrap_or(record.payload),
    }
}
