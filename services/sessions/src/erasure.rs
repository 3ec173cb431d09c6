//! Removes the content of an erased conversation or a removed message from the journal, in steps.
//!
//! `Command::Erase` is an ordinary command: it ends the conversation for good. From then on readers
//! get the events without their content, although the journal may still have it. The steps here
//! need no shard and may be repeated, so any process can do them.

use crate::journal_calls::with_journal_timeout;
use crate::service::SessionsService;
use crate::shard::{encode_snapshot, payload_for_readers, replay_conversation};
use crate::shard_requests::ShardRequest;
use frontdesk_conversation::{ConversationSummary, OPENING_MESSAGE_SEQ};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_rpc::ApiError;
use frontdesk_store::journal::{
    Journal, JournalError, PayloadReplacement, RecordPage, RecordPageQuery,
};
use std::sync::Arc;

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
        let summary = self.load_summary_for_erasure(conversation).await?;
        if !summary.erased {
            return Err(ApiError::InvalidState("the conversation is not erased".into()));
        }
        let step = erase_record_page(&*self.journal, &summary, after, MAX_STEP_RECORDS);
        let next_step = with_journal_timeout(step).await?;
        if next_step.is_none() {
            with_journal_timeout(replace_snapshot(&*self.journal, conversation)).await?;
        }
        Ok(next_step)
    }

    /// See `Sessions::erase_removed_message`.
    pub(crate) async fn replace_removed_message(
        &self,
        id: ConversationId,
        seq: Seq,
    ) -> Result<(), ApiError> {
        let after = Seq::new(seq.get().saturating_sub(1));
        // The marker names the sender. The second round takes the name out again if an erasure has
        // overtaken the first.
        for _ in 0..2 {
            let summary = self.load_summary_for_erasure(id).await?;
            if !summary.erased && !summary.is_message_removed(seq) {
                self.post_request(ShardRequest::CheckJournal(id));
                return Err(ApiError::unavailable("the journal has lost the removal"));
            }
            with_journal_timeout(erase_record_page(&*self.journal, &summary, after, 1)).await?;
            // The event `Started` may have the subject of the first message.
            if seq == OPENING_MESSAGE_SEQ {
                let step = erase_record_page(&*self.journal, &summary, Seq::ZERO, 1);
                with_journal_timeout(step).await?;
            }
        }
        with_journal_timeout(replace_snapshot(&*self.journal, id)).await
    }

    async fn load_summary_for_erasure(
        &self,
        id: ConversationId,
    ) -> Result<Arc<ConversationSummary>, ApiError> {
        let summary = with_journal_timeout(self.journal.load_conversation_summary(id)).await?;
        summary.ok_or_else(|| ApiError::NotFound("conversation".into()))
    }
}

async fn erase_record_page(
    journal: &dyn Journal,
    summary: &ConversationSummary,
    after: Seq,
    limit: u32,
) -> Result<Option<Seq>, JournalError> {
    let query = RecordPageQuery::forwards(summary.id, after, limit, MAX_STEP_BYTES);
    let mut page = journal.scan_record_page(query).await?;
    remove_content_from_page(&mut page, summary)?;
    let payloads = page.records.into_iter().map(|record| record.payload).collect();
    let replacement = PayloadReplacement { conversation: summary.id, after, payloads };
    let erased_up_to = replacement.last_seq();
    journal.replace_payloads(replacement).await?;
    Ok(page.has_more.then_some(erased_up_to))
}

/// The new snapshot includes the last event, so the journal ignores an older one that arrives late.
async fn replace_snapshot(journal: &dyn Journal, id: ConversationId) -> Result<(), JournalError> {
    let (state, _) = replay_conversation(journal, id).await?;
    let snapshot = state.as_ref().and_then(encode_snapshot);
    let snapshot = snapshot.ok_or_else(|| JournalError::Damaged("cannot encode a snapshot".into()));
    journal.save_snapshot(id, snapshot?).await
}

/// Takes out what is erased or removed. Readers need it too, because the steps may not be done yet.
pub(crate) fn remove_content_from_page(
    page: &mut RecordPage,
    summary: &ConversationSummary,
) -> Result<(), JournalError> {
    for record in &mut page.records {
        record.payload = payload_for_readers(record, summary)?;
    }
    Ok(())
}
