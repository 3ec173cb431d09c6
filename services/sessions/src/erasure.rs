//! Removes the content of an erased conversation from the journal, in small steps.
//!
//! `Command::Erase` is an ordinary command: it ends the conversation for good. From then on readers
//! get the events without their content, although the journal may still have it. The steps here
//! need no shard and may be repeated, so any process can do them.

use crate::journal_calls::with_journal_timeout;
use crate::service::SessionsService;
use crate::shard::{decode_record, encode_snapshot, replay_conversation};
use bytes::Bytes;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_proto::convert::encode_event;
use frontdesk_rpc::ApiError;
use frontdesk_store::journal::{
    Journal, JournalError, PayloadReplacement, Record, RecordPage, RecordPageQuery,
};

/// The size of one step. On SQLite, an append may have to wait for one step.
const MAX_STEP_RECORDS: u32 = 128;
const MAX_STEP_BYTES: usize = 512 * 1024;

impl SessionsService {
    /// See `Sessions::erase_next_events`.
    pub(crate) async fn run_erasure_step(
        &self,
        conversation: ConversationId,
        after: Seq,
    ) -> Result<Option<Seq>, ApiError> {
        if !self.is_erased_in_journal(conversation).await? {
            return Err(ApiError::InvalidState("the conversation is not erased".into()));
        }
        with_journal_timeout(erase_record_page(&*self.journal, conversation, after)).await
    }

    pub(crate) async fn is_erased_in_journal(&self, id: ConversationId) -> Result<bool, ApiError> {
        let summary = with_journal_timeout(self.journal.load_conversation_summary(id)).await?;
        Ok(summary.ok_or_else(|| ApiError::NotFound("conversation".into()))?.erased)
    }
}

async fn erase_record_page(
    journal: &dyn Journal,
    conversation: ConversationId,
    after: Seq,
) -> Result<Option<Seq>, JournalError> {
    let query = RecordPageQuery {
        conversation,
        audience: Audience::Internal,
        exclusive_start: after,
        limit: MAX_STEP_RECORDS,
        max_bytes: MAX_STEP_BYTES,
        backwards: false,
    };
    let page = journal.scan_record_page(query).await?;
    let payloads = page.records.iter().map(payload_without_content).collect::<Result<_, _>>()?;
    let replacement = PayloadReplacement { conversation, after, payloads };
    let erased_up_to = replacement.last_seq();
    journal.replace_payloads(replacement).await?;
    if page.has_more {
        return Ok(Some(erased_up_to));
    }
    replace_snapshot(journal, conversation).await?;
    Ok(None)
}

/// The new snapshot includes the last event, so the journal ignores an older one that arrives late.
async fn replace_snapshot(journal: &dyn Journal, id: ConversationId) -> Result<(), JournalError> {
    let (state, _) = replay_conversation(journal, id).await?;
    let snapshot = state.as_ref().and_then(encode_snapshot);
    let snapshot = snapshot.ok_or_else(|| JournalError::Damaged("cannot encode a snapshot".into()));
    journal.save_snapshot(id, snapshot?).await
}

/// Prepares a page of an erased conversation for a reader, because the steps may not be done yet.
pub(crate) fn remove_content_from_page(page: &mut RecordPage) -> Result<(), JournalError> {
    for record in &mut page.records {
        record.payload = payload_without_content(record)?;
    }
    Ok(())
}

fn payload_without_content(record: &Record) -> Result<Bytes, JournalError> {
    Ok(encode_event(&decode_record(record)?.with_content_erased()))
}
