//! An append that a shard has submitted, as a future that yields the journal's answer.

use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_store::journal::AppendOutcome;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::time::Instant;

pub(super) struct AppendInFlight {
    pub(super) site: SiteId,
    pub(super) conversation: ConversationId,
    pub(super) number: u64,
    /// The last event before this append.
    pub(super) previous_seq: Seq,
    pub(super) submitted_at: Instant,
    pub(super) outcome: BoxFuture<'static, AppendOutcome>,
}

pub(super) struct FinishedAppend {
    pub(super) conversation: ConversationId,
    pub(super) number: u64,
    /// The last event before this append.
    pub(super) previous_seq: Seq,
    pub(super) outcome: AppendOutcome,
}

impl Future for AppendInFlight {
    type Output = FinishedAppend;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<FinishedAppend> {
        let outcome = ready!(self.outcome.poll_unpin(cx));
        Poll::Ready(self.finish_with_outcome(outcome))
    }
}

impl AppendInFlight {
    pub(super) fn belongs_to_conversation(&self, conversation: ConversationId) -> bool {
        self.conversation == conversation
    }

    /// The outcome of an append that is given up. The journal may still apply it.
    pub(super) fn finish_as_unanswered(&self) -> FinishedAppend {
        self.finish_with_outcome(AppendOutcome::Unknown(
            "the journal did not answer within 5 s".into(),
        ))
    }

    fn finish_with_outcome(&self, outcome: AppendOutcome) -> FinishedAppend {
        let Self { conversation, number, previous_seq, .. } = *self;
        FinishedAppend { conversation, number, previous_seq, outcome }
    }
}
