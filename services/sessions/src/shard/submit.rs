//! Submits the events that a conversation has collected in a turn to the journal.

use super::Shard;
use super::active_conversation::{AppendDraft, PendingAppend};
use super::trace_spans::start_commit_spans;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_store::journal::{Append, AppendOutcome};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tokio::time::Instant;

pub(super) struct AppendInFlight {
    pub(super) site: SiteId,
    conversation: ConversationId,
    number: u64,
    /// The last event before this append.
    previous_seq: Seq,
    pub(super) submitted_at: Instant,
    outcome: BoxFuture<'static, AppendOutcome>,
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

impl Shard {
    pub(super) fn submit_new_events(&mut self, id: ConversationId) {
        let Some(active) = self.actors.get_mut(id) else { return };
        let (Some(uncommitted), Some(conversation)) =
            (&mut active.uncommitted, &active.conversation)
        else {
            return;
        };

        let AppendDraft { mut events, deferred_replies, changes_summary } =
            std::mem::take(&mut uncommitted.draft);
        let Some(first) = events.first() else { return };
        let previous_seq = Seq::new(first.record.seq.get() - 1);
        let summary = changes_summary.then(|| Arc::new(conversation.summary()));
        let spans = start_commit_spans(&mut events, self.epoch);
        let append = Append {
            site: conversation.site().clone(),
            shard: self.id,
            epoch: self.epoch,
            conversation: id,
            expected_head: previous_seq,
            records: events.iter().map(|e| e.record.clone()).collect(),
            summary: summary.clone(),
            trace: spans.first().map(|span| Box::new(span.context())),
        };

        let number = self.next_append_number;
        self.next_append_number += 1;
        let outcome = self.deps.journal.append(append);
        self.appends_in_flight.push(AppendInFlight {
            site: conversation.site().clone(),
            conversation: id,
            number,
            previous_seq,
            submitted_at: self.turn_started_at,
            outcome,
        });

        uncommitted.appends.push_back(PendingAppend {
            number,
            submitted_at: self.turn_started_at,
            spans,
            events,
            deferred_replies,
            summary,
            is_durable: None,
        });
    }
}
