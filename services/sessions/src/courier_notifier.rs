//! Pushes committed events to the courier, without delaying the shards.
//!
//! The courier learns of every commit from the commit log, but only once a second, and it must then
//! read the events back. A push saves both the wait and the read. It promises nothing, so this
//! module drops whatever is too much, repeats nothing, and loses its queue in a crash.
//!
//! Plain messages are nearly all commits of a busy process, and few subscribers are in a hurry for
//! them. A batch therefore takes only a few. For example, at 40,000 messages a second the first 256
//! of each batch are pushed, and each of the others costs one read of an atomic number.

use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::commit_log::CommitKind;
use frontdesk_conversation_rpc::api::courier::{Courier, PushedCommit};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Pacer;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _};
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::Notify;

/// While commits keep coming, those of this time share a push, or of twice this time in a crowd.
const PUSH_INTERVAL: Duration = Duration::from_millis(100);
const MAX_BATCH_COMMITS: usize = 2_048;
const MAX_BATCH_BYTES: usize = 4 * 1024 * 1024;
/// Shards that commit at the same moment may exceed this by one each.
const MAX_BATCH_PLAIN_COMMITS: usize = 256;
/// The events of a larger commit, such as an imported conversation, would crowd out the chats.
const MAX_COMMIT_EVENT_BYTES: usize = 128 * 1024;
/// The usual size of a summary without its attributes.
const SUMMARY_BYTES: usize = 1024;
/// More than start within the deadline of one push, so a dead courier never uses them all.
const MAX_RUNNING_PUSHES: usize = 32;

#[derive(Default)]
pub(crate) struct CourierNotifier {
    next_batch: Mutex<CommitBatch>,
    /// Counts the commits of plain messages in `next_batch`, and changes only under its lock.
    plain_commits: AtomicUsize,
    batch_begun: Notify,
}

#[derive(Default)]
struct CommitBatch {
    commits: Vec<PushedCommit>,
    bytes: usize,
}

impl CourierNotifier {
    /// Lets a shard drop a commit before it has copied anything. It takes no lock.
    pub(crate) fn wants_commit(&self, kind: CommitKind, event_bytes: usize) -> bool {
        event_bytes <= MAX_COMMIT_EVENT_BYTES
            && (kind != CommitKind::PlainMessages
                || self.plain_commits.load(Ordering::Relaxed) < MAX_BATCH_PLAIN_COMMITS)
    }

    /// Drops the commit if the batch is full.
    pub(crate) fn queue_commit(&self, commit: PushedCommit) {
        let event_bytes: usize = commit.events.iter().map(|event| event.encoded_event.len()).sum();
        let bytes = event_bytes + commit.summary.as_deref().map_or(0, estimate_summary_bytes);

        let mut batch = self.next_batch.lock();
        if batch.commits.len() >= MAX_BATCH_COMMITS || batch.bytes + bytes > MAX_BATCH_BYTES {
            return;
        }
        if commit.entry.kind == CommitKind::PlainMessages {
            self.plain_commits.fetch_add(1, Ordering::Relaxed);
        }
        if batch.commits.is_empty() {
            self.batch_begun.notify_one();
        }
        batch.bytes += bytes;
        batch.commits.push(commit);
    }

    /// Runs until it is aborted. A push may wait for a dead courier, so the next ones begin
    /// meanwhile, in their order.
    pub(crate) async fn push_commits(self: Arc<Self>, courier: Arc<dyn Courier>) {
        let mut pacer = Pacer::new(PUSH_INTERVAL);
        let mut pushes = FuturesUnordered::<BoxFuture<'_, Result<(), ApiError>>>::new();
        loop {
            let has_room = pushes.len() < MAX_RUNNING_PUSHES;
            tokio::select! {
                biased;
                Some(pushed) = pushes.next() => {
                    if let Err(error) = pushed {
                        tracing::debug!(%error, "failed to push commits to the courier");
                    }
                }
                commits = self.wait_for_batch(&mut pacer), if has_room => {
                    pushes.push(courier.observe_commits(commits));
                }
            }
        }
    }

    /// A cancelled wait loses nothing.
    async fn wait_for_batch(&self, pacer: &mut Pacer) -> Vec<PushedCommit> {
        while self.next_batch.lock().commits.is_empty() {
            self.batch_begun.notified().await;
        }
        pacer.wait_for_turn().await;

        let commits = self.take_batch();
        pacer.record_batch_size(commits.len());
        commits
    }

    fn take_batch(&self) -> Vec<PushedCommit> {
        let mut batch = self.next_batch.lock();
        self.plain_commits.store(0, Ordering::Relaxed);
        std::mem::take(&mut *batch).commits
    }
}

fn estimate_summary_bytes(summary: &ConversationSummary) -> usize {
    let attributes = summary.attributes.iter().map(|(name, value)| name.len() + value.len());
    SUMMARY_BYTES + attributes.sum::<usize>()
}
