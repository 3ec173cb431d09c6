//! Periodic work of a shard. It stores read cursors, removes idle conversations from memory, gives up
//! unanswered appends, and retries failed loads.
//!
//! A sweep follows within a second of any other work. If it leaves nothing unfinished, the shard
//! rests until its next search for idle conversations, or until its next request if it has none in
//! memory. Most shards of a real team are silent in most seconds, so they should not wake either.

use super::active_conversation::{ActiveConversation, Uncommitted};
use super::journal_limits::{JOURNAL_TIMEOUT, MAX_BACKGROUND_TASKS, journal_timeout_error};
use super::shard_state::{CursorSaveResult, Shard};
use super::snapshots::snapshot_save_task;
use crate::actor_map::ActorState;
use crate::shard_requests::DeferredReply;
use frontdesk_conversation::{Conversation, ConversationPhase};
use frontdesk_rpc::ApiError;
use futures::FutureExt as _;
use std::time::Duration;
use tokio::time::Instant;
use tracing::warn;

/// Sweeps run only at multiples of this time. All shards then share one wake-up of a thread, and
/// their read cursors share one or two statements.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);
/// Limits a rest, whatever the idle time is.
const LONGEST_REST: Duration = Duration::from_secs(60);
/// The number of searches for idle conversations within the idle time. A search visits every
/// conversation.
const EVICTION_CHECKS_PER_IDLE_TIME: u32 = 8;
/// A live chat whose visitor is connected stays in memory for this many idle times.
const IDLE_TIMES_OF_RUNNING_CHAT: u32 = 4;
/// A conversation that is removed from memory gets a snapshot if it has at least this many events
/// since the last one.
const MIN_EVENTS_FOR_SNAPSHOT: u32 = 50;

impl Shard {
    pub(super) fn needs_sweep_soon(&self) -> bool {
        !self.appends_in_flight.is_empty()
            || !self.unsaved_cursors.is_empty()
            || !self.unpublished_after.is_empty()
            || self.reported_mailbox_depth > 0
            || self.actors.len() > self.deps.settings.conversations_per_shard
    }

    pub(super) fn next_sweep_time(&self) -> Instant {
        self.last_grid_time_within(SWEEP_INTERVAL)
    }

    pub(super) fn end_of_rest(&self) -> Instant {
        // Without the extra step, the grid would wake the shard just before the check is due.
        let rest = self.time_until_eviction_check().saturating_add(SWEEP_INTERVAL);
        self.last_grid_time_within(rest.min(LONGEST_REST))
    }

    fn last_grid_time_within(&self, pause: Duration) -> Instant {
        let latest = (self.turn_started_at + pause) - self.deps.sweep_origin;
        let millis = latest.as_millis() / SWEEP_INTERVAL.as_millis() * SWEEP_INTERVAL.as_millis();
        self.deps.sweep_origin + Duration::from_millis(millis as u64)
    }

    fn time_until_eviction_check(&self) -> Duration {
        let check_interval = self.deps.settings.idle_time() / EVICTION_CHECKS_PER_IDLE_TIME;
        check_interval.saturating_sub(self.turn_started_at.duration_since(self.last_eviction_at))
    }

    pub(super) fn run_periodic_sweep(&mut self) {
        if self.cursor_saves.is_empty() {
            self.save_read_cursors();
        }
        self.give_up_stuck_appends();
        self.load_unpublished_conversations();
        if self.deps.removed_gateways.has_changed().unwrap_or(false) {
            self.detach_removed_gateways();
        }
        self.evict_idle_conversations();
        self.deps.first_records.forget_old_conversations(self.turn_started_at);
        self.report_mailbox_depth(self.mailbox.depth());
    }

    fn evict_idle_conversations(&mut self) {
        let idle_time = self.deps.settings.idle_time();
        let max_conversations = self.deps.settings.conversations_per_shard;
        let is_check_due = self.time_until_eviction_check().is_zero();
        if !is_check_due && self.actors.len() <= max_conversations {
            return;
        }

        self.last_eviction_at = self.turn_started_at;
        let is_running =
            |c: &Conversation| c.phase().is_live() && self.visitor_presence.is_connected(c.id());
        let has_room = self.actors.len() <= max_conversations;
        let evicted = self.actors.select_actors_to_evict(
            self.turn_started_at,
            idle_time,
            max_conversations,
            |active, unused_for| {
                let may_stay = has_room && unused_for / IDLE_TIMES_OF_RUNNING_CHAT < idle_time;
                active.is_durable()
                    && !(may_stay && active.conversation.as_ref().is_some_and(is_running))
            },
        );

        // An import passes hundreds a second, and needs none of them again.
        let imported = self.actors.select_actors_to_evict(
            self.turn_started_at,
            SWEEP_INTERVAL,
            usize::MAX,
            |active, _| {
                active.is_durable() && active.conversation.as_ref().is_some_and(is_untouched_import)
            },
        );

        for id in evicted.into_iter().chain(imported) {
            if let Some(active) = self.actors.remove_actor(id) {
                if self.attached_gateways.contains_key(&id) {
                    self.durable_heads.insert(id, active.last_durable_seq());
                }
                self.finish_eviction(*active);
            }
        }
    }

    pub(super) fn save_read_cursors(&mut self) {
        if self.unsaved_cursors.is_empty() {
            return;
        }
        let cursors: Vec<_> =
            self.unsaved_cursors.iter().map(|(id, cursors)| (*id, *cursors)).collect();
        let journal = self.deps.journal.clone();
        let save_task = async move {
            let save = journal.save_read_cursors(cursors.clone());
            let save_result = tokio::time::timeout(JOURNAL_TIMEOUT, save).await;
            save_result.unwrap_or_else(|_| Err(journal_timeout_error())).map(|()| cursors)
        };
        self.cursor_saves.push(save_task.boxed());
    }

    /// Forgets cursors that are stored now. After a failure the next sweep saves them again.
    pub(super) fn handle_saved_cursors(&mut self, save_result: CursorSaveResult) {
        match save_result {
            Ok(saved_cursors) => {
                self.cursor_failure_logged = false;
                for (id, saved) in saved_cursors {
                    // A load in progress may have read the previous cursors.
                    let is_loading = matches!(self.actors.peek_actor(id), ActorState::Loading);
                    if !is_loading && self.unsaved_cursors.get(&id) == Some(&saved) {
                        self.unsaved_cursors.remove(&id);
                    }
                }
            }
            Err(_) if std::mem::replace(&mut self.cursor_failure_logged, true) => {}
            Err(error) => warn!(
                event = "sessions.cursor_save_failed",
                %error,
                "failed to save read positions, retrying"
            ),
        }
    }

    /// Finishes a conversation that was removed from memory. Stores a snapshot if everything is
    /// durable, and rejects requests that still wait.
    pub(super) fn finish_eviction(&mut self, active: ActiveConversation) {
        if let Some(conversation) = &active.conversation {
            let has_ended = matches!(conversation.phase(), ConversationPhase::Resolved { .. });
            self.visitor_presence.record_conversation_ended(conversation.id(), has_ended);
        }
        self.deps.metrics.conversations_evicted.increment(1);
        self.deps.metrics.conversations_in_memory.decrement(1.0);

        let needs_snapshot =
            active.is_durable() && active.count_events_since_snapshot() >= MIN_EVENTS_FOR_SNAPSHOT;
        if needs_snapshot && self.background_tasks.len() < MAX_BACKGROUND_TASKS {
            self.background_tasks.extend(snapshot_save_task(&self.deps, &active));
        }
        let Some(uncommitted) = active.uncommitted else { return };
        let Uncommitted { draft, appends, waiting_requests, .. } = *uncommitted;
        let later = draft.deferred_replies.into_iter().map(DeferredReply::into_request);
        self.reject_unanswered(appends, later.chain(waiting_requests), &ApiError::OwnedByOtherNode);
    }

    pub(super) fn report_mailbox_depth(&mut self, depth: usize) {
        self.deps
            .metrics
            .mailbox_depth
            .increment(depth as f64 - self.reported_mailbox_depth as f64);
        self.reported_mailbox_depth = depth;
    }
}

/// Only a derived id can be imported, which saves the summary of every chat.
fn is_untouched_import(conversation: &Conversation) -> bool {
    conversation.id().as_uuid().get_version_num() == 8
        && conversation.summary().ticket.is_untouched_import()
}
