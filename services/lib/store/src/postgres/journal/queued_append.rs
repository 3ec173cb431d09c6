//! An append that waits for its commit, with the channel for its outcome.

use crate::journal::{Append, AppendOutcome};
use frontdesk_conversation_proto::encode_summary;
use tokio::sync::oneshot;

/// An append with its waiting caller.
pub(super) struct QueuedAppend {
    pub(super) append: Append,

    pub(super) encoded_summary: Option<Vec<u8>>,
    reply: oneshot::Sender<AppendOutcome>,
}

impl QueuedAppend {
    pub(super) fn new(append: Append, reply: oneshot::Sender<AppendOutcome>) -> Self {
        let encoded_summary = append.summary.as_deref().map(encode_summary);
        Self { append, encoded_summary, reply }
    }

    pub(super) fn payload_bytes(&self) -> usize {
        self.append.records.iter().map(|record| record.payload.len()).sum()
    }

    /// The caller may have stopped waiting.
    pub(super) fn send_outcome(self, outcome: AppendOutcome) {
        drop(self.reply.send(outcome));
    }
}
