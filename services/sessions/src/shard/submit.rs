//! Submits the events that a conversation has collected in a turn to the journal.

use super::active_conversation::{AppendDraft, PendingAppend};
use super::append_in_flight::AppendInFlight;
use super::shard_state::Shard;
use super::trace_spans::start_commit_spans;
use frontdesk_conversation_proto::build_turn_state;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_store::journal::Append;
use std::sync::Arc;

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
            turn_state: build_turn_state(conversation),
            is_durable: None,
        });
    }
}
