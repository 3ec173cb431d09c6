//! Applies the limit of open conversations to the visitors of this node's shards. Pending openings
//! are only in memory, so a new owner of a shard does not know those of the previous one.

use crate::journal_calls::with_journal_timeout;
use frontdesk_conversation::{
    ConversationOpening, MAX_OPEN_CONVERSATIONS, PendingOpenings, may_open_conversation,
};
use frontdesk_core::rejection;
use frontdesk_rpc::ApiError;
use frontdesk_store::journal::{ConversationListQuery, Journal};
use parking_lot::Mutex;
use tokio::time::Instant;

/// One more than the limit, because the conversation itself may be among them.
const MAX_COUNTED_CONVERSATIONS: u32 = MAX_OPEN_CONVERSATIONS as u32 + 1;

pub(crate) struct OpenConversationLimit {
    started_at: Instant,
    pending: Mutex<PendingOpenings>,
}

impl OpenConversationLimit {
    pub(crate) fn new() -> Self {
        Self { started_at: Instant::now(), pending: Mutex::default() }
    }

    /// See `Sessions::begin_conversation_opening`.
    pub(crate) async fn admit_opening(
        &self,
        journal: &dyn Journal,
        opening: &ConversationOpening,
    ) -> Result<(), ApiError> {
        let pending = self.pending.lock().begin_opening(opening, self.started_at.elapsed());
        let query = ConversationListQuery::OpenOfVisitor(opening.site.clone(), opening.visitor);
        let open = journal.list_conversation_summaries(query, MAX_COUNTED_CONVERSATIONS);
        let open = with_journal_timeout(open).await.inspect_err(|_| self.end_opening(opening))?;
        if may_open_conversation(opening.conversation, open.iter().map(|row| row.id).chain(pending))
        {
            return Ok(());
        }
        self.end_opening(opening);
        Err(ApiError::InvalidState(format!(
            "the visitor already has {MAX_OPEN_CONVERSATIONS} {}",
            rejection::TOO_MANY_OPEN
        )))
    }

    pub(crate) fn end_opening(&self, opening: &ConversationOpening) {
        self.pending.lock().end_opening(opening);
    }
}
