//! A conversation in memory, with its uncommitted events and answers.

use crate::shard_requests::{DeferredReply, ShardRequest};
use bytes::{Bytes, BytesMut};
use frontdesk_conversation::{Conversation, ConversationSummary, Event, EventBody};
use frontdesk_conversation_proto::{ReadAccessChange, encode_event_into};
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{AgentId, Seq, VisitorId};
use frontdesk_proto::v1::TurnState;
use frontdesk_store::journal::{DedupKey, Record};
use frontdesk_telemetry::traces::Span;
use std::collections::VecDeque;
use std::sync::Arc;
use tokio::time::Instant;

/// The maximum number of requests that wait while a conversation is loaded, or until its appends
/// have finished.
pub(super) const MAX_WAITING_REQUESTS: usize = 1_024;
/// The maximum number of answers that wait for the commits of one conversation: four times the
/// capacity of a mailbox.
pub(super) const MAX_DEFERRED_REPLIES: usize = 4_096;

/// A conversation in memory. It may be ahead of the journal by the events in `uncommitted`.
pub(super) struct ActiveConversation {
    /// `None` when the conversation does not exist (yet).
    pub(super) conversation: Option<Conversation>,
    /// `None` when everything is durable. Boxed, so that a quiet conversation takes little memory.
    pub(super) uncommitted: Option<Box<Uncommitted>>,
    /// The last event of the stored snapshot.
    pub(super) snapshot_seq: Seq,
}

/// Events that are not durable yet, and the requests and answers that wait for them.
#[derive(Default)]
pub(super) struct Uncommitted {
    /// Events of this turn, not yet submitted.
    pub(super) draft: AppendDraft,
    /// Submitted appends, oldest first.
    pub(super) appends: VecDeque<PendingAppend>,
    /// Set when an append was rejected. No request runs until all appends have finished and the
    /// conversation has been loaded again.
    pub(super) rejection: Option<AppendRejection>,
    /// Requests that wait until all appends have finished.
    pub(super) waiting_requests: VecDeque<ShardRequest>,
    /// The conversation was started without a load, so the journal may have one with its id. No
    /// other request runs until the journal has accepted the first append.
    pub(super) is_assumed_new: bool,
    /// The number of answers in `draft` and `appends`.
    deferred_reply_count: usize,
}

/// Unused boxes for the next conversations, so that a message needs no allocation for them.
#[derive(Default)]
pub(super) struct UncommittedPool(
    #[allow(clippy::vec_box, reason = "the boxes are what is reused")] Vec<Box<Uncommitted>>,
);

impl UncommittedPool {
    /// The number of boxes that are kept. Each takes about 300 bytes plus its queues.
    const MAX_SPARES: usize = 32;

    pub(super) fn take_spare_or_allocate(&mut self) -> Box<Uncommitted> {
        self.0.pop().unwrap_or_default()
    }

    /// Returns a box for reuse. It must be empty.
    pub(super) fn keep_uncommitted_for_reuse(&mut self, uncommitted: Box<Uncommitted>) {
        if self.0.len() < Self::MAX_SPARES {
            self.0.push(uncommitted);
        }
    }
}

/// The reason why an append was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AppendRejection {
    /// The state in memory was out of date. A retry may succeed at once.
    OutdatedState,
    /// The journal has a problem. Wait before a retry.
    JournalFailure,
}

/// Events and answers for the next append.
#[derive(Default)]
pub(super) struct AppendDraft {
    pub(super) events: Vec<EncodedEvent>,
    pub(super) deferred_replies: Vec<DeferredReply>,
    /// Whether the events change a field that lists, queues or routing use.
    pub(super) changes_summary: bool,
}

/// An event that is encoded once, for both the journal and the gateways.
pub(super) struct EncodedEvent {
    pub(super) record: Record,
    /// Set when the event changes who may read the conversation.
    pub(super) access_change: Option<Box<ReadAccessChange>>,
    /// Set when the trace of its command is recorded.
    pub(super) trace: Option<Box<TraceContext>>,
}

pub(super) struct PendingAppend {
    pub(super) number: u64,
    pub(super) submitted_at: Instant,
    /// One span for each event whose trace is recorded.
    pub(super) spans: Vec<Span>,
    /// Never empty.
    pub(super) events: Vec<EncodedEvent>,
    pub(super) deferred_replies: Vec<DeferredReply>,
    pub(super) summary: Option<Arc<ConversationSummary>>,
    /// The turn after these events. Later appends may have changed the conversation's by now.
    pub(super) turn_state: TurnState,
    /// Set when the append has finished: `true` when it is durable.
    pub(super) is_durable: Option<bool>,
}

/// Encodes events into shared memory blocks. A block is freed when its last event is dropped.
#[derive(Default)]
pub(super) struct EventEncoder(BytesMut);

impl EventEncoder {
    /// Room for about 15 events of 250 bytes. If all 256 shards were busy within the last second,
    /// their blocks take 1 MiB.
    const EVENT_BLOCK_BYTES: usize = 4 * 1024;

    fn encode_event(&mut self, event: &Event) -> Bytes {
        if self.0.capacity() == 0 {
            // `BytesMut` allocates its later blocks in the same size.
            self.0 = BytesMut::with_capacity(Self::EVENT_BLOCK_BYTES);
        }
        encode_event_into(event, &mut self.0);
        self.0.split().freeze()
    }
}

impl EncodedEvent {
    /// `readers` may read the conversation even if another agent is assigned.
    pub(super) fn new(event: &Event, readers: &[AgentId], encoder: &mut EventEncoder) -> Self {
        let dedup = event
            .body
            .client_msg_id()
            .map(|id| DedupKey { sender: event.by.id, client_msg_id: id.to_arc() });
        let record = Record {
            seq: event.seq,
            previous_public_seq: event.previous_public_seq,
            audience: event.body.audience(),
            dedup_key: dedup,
            payload: encoder.encode_event(event),
        };
        Self { record, access_change: access_change_from_event(event, readers), trace: None }
    }
}

/// The change of read access by an event, if any. `readers` may read the conversation even if
/// another agent is assigned.
pub(super) fn access_change_from_event(
    event: &Event,
    readers: &[AgentId],
) -> Option<Box<ReadAccessChange>> {
    let access_change = match &event.body {
        EventBody::CustomerIdentified { .. } => {
            ReadAccessChange::CustomerIdentified(VisitorId::from_uuid(event.by.id))
        }
        EventBody::Assigned { agent } => ReadAccessChange::Assigned {
            agent: agent.agent_id()?,
            remaining_readers: readers.to_vec(),
        },
        EventBody::GuestLeft { agent, dismissed: true } => {
            ReadAccessChange::GuestDismissed(agent.agent_id()?)
        }
        _ => return None,
    };
    Some(Box::new(access_change))
}

impl ActiveConversation {
    pub(super) fn new(conversation: Option<Conversation>, snapshot: Seq) -> Self {
        Self { conversation, uncommitted: None, snapshot_seq: snapshot }
    }

    /// Whether all events are durable and no request waits.
    pub(super) fn is_durable(&self) -> bool {
        self.uncommitted.is_none()
    }

    /// The last event in memory.
    pub(super) fn last_seq(&self) -> Seq {
        self.conversation.as_ref().map_or(Seq::ZERO, Conversation::head_seq)
    }

    /// The last event in memory that is known to be durable.
    pub(super) fn last_durable_seq(&self) -> Seq {
        let oldest_seq =
            self.uncommitted.as_ref().and_then(|uncommitted| uncommitted.oldest_uncommitted_seq());
        oldest_seq.map_or_else(|| self.last_seq(), |oldest_seq| Seq::new(oldest_seq.get() - 1))
    }

    /// The number of events since the stored snapshot.
    pub(super) fn count_events_since_snapshot(&self) -> u32 {
        self.last_seq().get().saturating_sub(self.snapshot_seq.get())
    }
}

impl Uncommitted {
    /// Whether all events are durable.
    pub(super) fn is_fully_committed(&self) -> bool {
        self.appends.is_empty() && self.draft.events.is_empty() && self.rejection.is_none()
    }

    fn oldest_uncommitted_seq(&self) -> Option<Seq> {
        let events = self.appends.front().map_or(&self.draft.events, |append| &append.events);
        events.first().map(|event| event.record.seq)
    }

    /// Whether no append is in flight.
    pub(super) fn have_all_appends_finished(&self) -> bool {
        self.appends.iter().all(|append| append.is_durable.is_some())
    }

    /// Whether new requests must wait until all appends have finished.
    ///
    /// An append that was given up may still be applied (`has_late_append`). Until then only one
    /// append may be in flight. With two, the first could be lost, and the late one could take its
    /// sequence number. The second would then find the head it expects, but not the events it
    /// depends on.
    pub(super) fn must_wait_for_appends(&self, has_late_append: bool) -> bool {
        self.rejection.is_some()
            || self.is_assumed_new
            || !self.waiting_requests.is_empty()
            || (has_late_append && !self.appends.is_empty())
    }

    /// Whether too many answers wait.
    pub(super) fn has_too_many_replies(&self) -> bool {
        self.deferred_reply_count >= MAX_DEFERRED_REPLIES
    }

    /// Keeps an answer until all current events are durable.
    pub(super) fn defer_reply(&mut self, reply: DeferredReply) {
        self.deferred_reply_count += 1;
        match self.appends.back_mut() {
            Some(last) if self.draft.events.is_empty() => last.deferred_replies.push(reply),
            _ => self.draft.deferred_replies.push(reply),
        }
    }

    /// Removes and returns the oldest append if it is durable. This keeps answers and events in
    /// order.
    pub(super) fn pop_durable_append(&mut self) -> Option<PendingAppend> {
        let oldest_append = self.appends.front()?;
        if oldest_append.is_durable != Some(true) {
            return None;
        }
        self.deferred_reply_count -= oldest_append.deferred_replies.len();
        self.is_assumed_new = false;
        self.appends.pop_front()
    }

    /// Records the outcome of an append. `outcome_name` names the outcome in its trace.
    pub(super) fn record_append_outcome(
        &mut self,
        number: u64,
        rejection: Option<AppendRejection>,
        outcome_name: &'static str,
    ) {
        if let Some(append) = self.appends.iter_mut().find(|p| p.number == number) {
            append.is_durable = Some(rejection.is_none());
            // The commit has ended, even if earlier appends still delay its answers.
            let outcome = rejection.map_or(Ok(()), |_| Err(outcome_name));
            append.spans.drain(..).for_each(|span| span.end_with_outcome(outcome));
            self.rejection = self.rejection.max(rejection);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_conversation::MAX_RECENT_MESSAGE_IDS;

    /// A live conversation may take 1 KiB. Its recent message ids take 45 bytes each on the heap,
    /// and its names and first words about 100 bytes. Box a new field instead of raising the limit.
    #[test]
    fn conversation_fits_its_share_of_a_kibibyte() {
        let limit = 1_024 - MAX_RECENT_MESSAGE_IDS * 45 - 100;
        let size = size_of::<ActiveConversation>();
        assert!(size <= limit, "{size} bytes are more than {limit}");
    }

    /// `SessionsSettings::mailbox_commands` promises 400 bytes for a waiting command, of which a
    /// short text and its id take about 80. Box a large command instead of raising the limit.
    #[test]
    fn waiting_command_fits_the_memory_of_the_mailboxes() {
        let size = size_of::<ShardRequest>().max(size_of::<DeferredReply>());
        assert!(size <= 400 - 80, "a command takes {size} bytes");
    }
}
