//! Loads a conversation into memory, at first use or after a rejected append, and then runs the
//! requests that waited for it.

use super::active_conversation::{
    ActiveConversation, AppendRejection, EncodedEvent, PendingAppend, Uncommitted,
};
use super::journal_limits::{JOURNAL_TIMEOUT, MAX_LOADS_IN_FLIGHT};
use super::load::{LoadResult, LoadedConversation, StoredMessagesByKey, UnsettledAppends};
use super::shard_state::Shard;
use super::state_push::CommittedState;
use crate::actor_map::ActorState;
use crate::shard_requests::{DeferredReply, PendingCommand, ShardRequest};
use frontdesk_conversation::CommandOutcome;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Backoff;
use frontdesk_store::journal::JournalError;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tracing::{error, info};

/// The pauses before a retry when the journal has a problem.
const RETRY_BACKOFF: Backoff = Backoff::doubling(Duration::from_millis(50), Duration::MAX);

impl Shard {
    /// Loads conversations that may have unpublished events, because no request may ever do so.
    /// Conversations that are being loaded or committed are checked in a later sweep.
    pub(super) fn load_unpublished_conversations(&mut self) {
        if self.fenced {
            // Another node owns the shard. Gateways get the events from there.
            self.unpublished_after.clear();
        }

        let free_loads = MAX_LOADS_IN_FLIGHT.saturating_sub(self.loads_in_flight.len());
        let unpublished: Vec<_> =
            self.unpublished_after.iter().map(|(id, seq)| (*id, *seq)).collect();
        for (id, last_published) in unpublished.into_iter().take(free_loads) {
            match self.actors.peek_actor(id) {
                _ if self.quarantine.is_set_aside(&id) => {}
                ActorState::Loading => {}
                ActorState::InMemory(active) if !active.is_durable() => {}
                // Later events of this shard are durable, so the late append was lost.
                ActorState::InMemory(active) if active.last_seq() > last_published => {
                    self.unpublished_after.remove(&id);
                }
                ActorState::InMemory(active) => {
                    let head = active.last_seq();
                    self.durable_heads.insert(id, head);
                    self.actors.remove_actor(id);
                    self.deps.metrics.conversations_in_memory.decrement(1.0);
                    self.start_loading(id, VecDeque::new(), UnsettledAppends::default());
                }
                ActorState::Absent => {
                    self.start_loading(id, VecDeque::new(), UnsettledAppends::default())
                }
            }
        }
    }

    /// Whether memory has the events that the journal holds after `seq`.
    pub(super) fn has_durable_events_after(&self, id: ConversationId, seq: Seq) -> bool {
        self.actors.get(id).is_some_and(|active| active.last_durable_seq() > seq)
    }

    /// Loads a conversation again after a rejected append. Commands whose events are in the journal
    /// are then answered; the others run again, in order.
    pub(super) fn reload_after_rejection(&mut self, id: ConversationId, uncommitted: Uncommitted) {
        self.deps.metrics.conversations_reloaded.increment(1);
        let Uncommitted { draft, mut appends, rejection, waiting_requests, is_assumed_new, .. } =
            uncommitted;
        // No command runs after a rejection, so `draft` should be empty. If it is not, its answers
        // depend on the last append.
        if let Some(last) = appends.back_mut() {
            last.deferred_replies.extend(draft.deferred_replies);
        }
        if self.fenced {
            return self.reject_unanswered(appends, waiting_requests, &ApiError::OwnedByOtherNode);
        }

        let retry_delay = match rejection {
            Some(AppendRejection::JournalFailure) => {
                RETRY_BACKOFF.pause(highest_rejection_count(&appends).into())
            }
            Some(AppendRejection::OutdatedState) | None => Duration::ZERO,
        };
        let first = appends.front().and_then(|append| append.events.first());

        // The history of a conversation that was wrongly assumed to be new is no news.
        let has_existed = is_assumed_new && rejection == Some(AppendRejection::OutdatedState);
        let last_published =
            first.filter(|_| !has_existed).map(|e| Seq::new(e.record.seq.get() - 1));
        if let Some(head) = last_published {
            self.durable_heads.insert(id, head);
        }

        self.start_loading(
            id,
            waiting_requests,
            UnsettledAppends { appends: appends.into(), last_published, retry_delay },
        );
    }

    pub(super) fn handle_load_result(&mut self, load_result: LoadResult) {
        let LoadResult { conversation: id, unsettled_appends, last_published, result } =
            load_result;
        self.quarantine.begin_work(id);
        self.sites_of_loads.remove(&id);
        self.unpublished_in_loads.remove(&id);
        if result.is_ok() && std::mem::take(&mut self.load_failure_logged) {
            info!(shard = self.id.get(), "conversations can be loaded again");
        }

        match result {
            Ok(_) if self.unpublished_after.contains_key(&id) => {
                // A late append was applied during the load. Nothing of this load has been answered
                // or published, so read again, from an earlier event.
                let waiting_requests = self.actors.finish_load(id, None);
                let retry_delay = Duration::ZERO;
                self.start_loading(
                    id,
                    waiting_requests,
                    UnsettledAppends { appends: unsettled_appends, last_published, retry_delay },
                );
            }
            Ok(found) => self.resume_conversation(id, found, unsettled_appends),
            Err(error) => {
                self.log_load_failure(id, &error);
                let rejection = match error {
                    // The conversation is damaged, so a retry would not help.
                    JournalError::Damaged(_) => ApiError::Internal(error.to_string()),
                    _ => {
                        if let Some(seq) = last_published {
                            self.mark_unpublished(id, seq);
                        }
                        ApiError::unavailable("the journal cannot be read")
                    }
                };
                let waiting_requests = self.actors.finish_load(id, None);
                self.reject_unanswered(unsettled_appends, waiting_requests, &rejection);
            }
        }
    }

    /// Logs each damaged conversation. An unavailable journal affects every conversation, so it is
    /// logged only once.
    fn log_load_failure(&mut self, id: ConversationId, error: &JournalError) {
        match error {
            JournalError::Damaged(_) => {
                error!(
                    event = "sessions.conversation_damaged",
                    conversation = %id,
                    %error,
                    "cannot load a conversation, because it is damaged in the journal"
                );
            }
            _ if std::mem::replace(&mut self.load_failure_logged, true) => {}
            _ => {
                let shard = self.id.get();
                error!(
                    event = "sessions.load_failed",
                    shard,
                    %error,
                    "failed to load conversations, rejecting requests until the journal answers"
                );
            }
        }
    }

    fn resume_conversation(
        &mut self,
        id: ConversationId,
        found: LoadedConversation,
        unsettled_appends: Vec<PendingAppend>,
    ) {
        let LoadedConversation { mut state, snapshot_seq, stored_messages, unpublished_events } =
            found;
        if let (Some(state), Some(cursors)) = (&mut state, self.unsaved_cursors.get(&id)) {
            state.restore_read_cursors(cursors.visitor, cursors.agent);
        }

        let waiting_requests = self
            .actors
            .finish_load(id, Some(Box::new(ActiveConversation::new(state, snapshot_seq))));
        self.deps.metrics.conversations_in_memory.increment(1.0);
        self.report_lost_events(id);
        self.publish_late_events(id, &unpublished_events);

        let now = self.deps.clock.now();
        let mut is_stored = true;
        for append in unsettled_appends {
            // Once an append is missing from the journal, all later ones depend on events that do
            // not exist.
            is_stored = is_stored && is_append_stored(&append, &unpublished_events);
            if is_stored {
                // The events were appended; only the journal's answer was lost.
                append.deferred_replies.into_iter().for_each(|reply| self.send_reply(id, reply));
            } else {
                for reply in append.deferred_replies {
                    self.retry_request(
                        id,
                        reply,
                        append.submitted_at + JOURNAL_TIMEOUT,
                        &stored_messages,
                        now,
                    );
                }
            }
        }

        for request in waiting_requests {
            self.run_or_queue_request(request, now);
        }
        self.remove_nonexistent_conversation(id);
    }

    /// Runs a request again whose events were not appended.
    fn retry_request(
        &mut self,
        id: ConversationId,
        reply: DeferredReply,
        retry_until: tokio::time::Instant,
        stored_messages: &StoredMessagesByKey,
        now: Timestamp,
    ) {
        let mut pending_command = match reply.into_request() {
            ShardRequest::Command(pending_command) => pending_command,
            request => return self.run_or_queue_request(request, now),
        };
        if let Some(&(seq, at)) =
            pending_command.dedup_key().and_then(|key| stored_messages.get(&key))
        {
            let outcome = CommandOutcome::Sent { seq, at, duplicate: true };
            self.send_reply(id, DeferredReply::Command(pending_command, Ok(outcome)));
            return;
        }

        pending_command.rejected_appends = pending_command.rejected_appends.saturating_add(1);
        let retry_until = *pending_command.retry_until.get_or_insert(retry_until);
        if pending_command.rejected_appends >= self.deps.settings.append_attempts
            || self.turn_started_at >= retry_until
        {
            self.reject_request(
                ShardRequest::Command(pending_command),
                ApiError::unavailable("the journal rejected the command repeatedly"),
            );
        } else {
            self.run_or_queue_request(ShardRequest::Command(pending_command), now);
        }
    }

    /// The courier gets no push, because these events may span several commits. It finds them in
    /// the commit log.
    fn publish_late_events(&mut self, id: ConversationId, events: &[EncodedEvent]) {
        if events.is_empty() {
            return;
        }
        if let Some(conversation) = self.actors.get(id).and_then(|r| r.conversation.as_ref()) {
            let summary = conversation.summary();
            self.queue_events_for_gateways(id, events, CommittedState::Whole(&summary));
            self.deps.notifier.queue_changed_summary(Arc::new(summary), None, &self.deps.metrics);
        }
    }

    /// Removes the entry of a conversation that does not exist.
    fn remove_nonexistent_conversation(&mut self, id: ConversationId) {
        if self.actors.get(id).is_some_and(|r| r.conversation.is_none() && r.is_durable()) {
            self.actors.remove_actor(id);
            self.attached_gateways.remove(&id);
            self.visitor_presence.remove_conversation(id);
            self.deps.metrics.conversations_in_memory.decrement(1.0);
        }
    }
}

/// Whether exactly these events are in the journal.
fn is_append_stored(append: &PendingAppend, stored_events: &[EncodedEvent]) -> bool {
    let Some(first) = stored_events.first().map(|e| e.record.seq.get()) else { return false };
    append.events.iter().all(|event| {
        let offset = event.record.seq.get().checked_sub(first);
        let stored_event = offset.and_then(|offset| stored_events.get(offset as usize));
        stored_event.is_some_and(|stored_event| stored_event.record == event.record)
    })
}

fn highest_rejection_count(appends: &VecDeque<PendingAppend>) -> u8 {
    let replies = appends.iter().flat_map(|append| &append.deferred_replies);
    let attempts = replies.filter_map(|reply| match reply {
        DeferredReply::Command(PendingCommand { rejected_appends: attempts, .. }, _) => {
            Some(*attempts)
        }
        _ => None,
    });
    // The setting is small, but this limits the pause for any value.
    attempts.max().unwrap_or(0).min(5)
}
