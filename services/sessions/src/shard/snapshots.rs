//! Stores the snapshot of a conversation in the background, which shortens its next load.

use super::active_conversation::ActiveConversation;
use super::deps::ShardDeps;
use super::journal_limits::{JOURNAL_TIMEOUT, MAX_BACKGROUND_TASKS, journal_timeout_error};
use super::load::encode_snapshot;
use super::shard_state::Shard;
use frontdesk_core::ids::ConversationId;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tracing::warn;

impl Shard {
    /// Stores a snapshot after a commit, unless more events are in flight.
    pub(super) fn save_snapshot_if_durable(&mut self, id: ConversationId) {
        let Some(active) = self.actors.get_mut(id).filter(|active| active.is_durable()) else {
            return;
        };
        // Snapshots are optional, so they are skipped when too many background writes are in
        // flight.
        if self.background_tasks.len() < MAX_BACKGROUND_TASKS {
            active.snapshot_seq = active.last_seq();
            self.background_tasks.extend(snapshot_save_task(&self.deps, active));
        }
    }
}

pub(super) fn snapshot_save_task(
    deps: &ShardDeps,
    active: &ActiveConversation,
) -> Option<BoxFuture<'static, ()>> {
    let conversation = active.conversation.as_ref()?;
    let id = conversation.id();
    let snapshot = encode_snapshot(conversation)?;
    let journal = deps.journal.clone();
    let save_task = async move {
        let save_result =
            tokio::time::timeout(JOURNAL_TIMEOUT, journal.save_snapshot(id, snapshot)).await;
        if let Err(error) = save_result.unwrap_or_else(|_| Err(journal_timeout_error())) {
            warn!(
                event = "sessions.snapshot_save_failed",
                conversation = %id,
                %error,
                "failed to save a snapshot, loading the conversation takes longer"
            );
        }
    };
    Some(save_task.boxed())
}
