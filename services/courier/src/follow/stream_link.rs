//! The part of the stream's reader that other tasks use. It outlasts a restart of the reader.

use super::call::SubscriberCaller;
use super::metrics::BacklogGauges;
use super::pushed_events::MAX_AGE_OF_PUSH;
use super::site_catalog::SiteCatalog;
use crate::CourierContext;
use crate::cursors::positions::ShardEpochs;
use frontdesk_conversation_rpc::api::courier::PushedCommit;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::time::Timestamp;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

/// Further pushes are dropped, and the reader finds them in the log.
const MAX_WAITING_COMMITS: usize = 8_192;

#[derive(Clone)]
pub(super) struct StreamDeps {
    pub(super) context: CourierContext,
    pub(super) sites: Arc<SiteCatalog>,
    pub(super) link: Arc<StreamLink>,
    pub(super) caller: Arc<SubscriberCaller>,
    pub(super) gauges: Arc<BacklogGauges>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct StreamStatus {
    /// The shards on whose cursors the reader works.
    pub(super) shards: BTreeSet<ShardId>,
    /// Counts the rounds that have stored all cursors.
    pub(super) saves: u64,
    /// The last time at which the reader was up to date, or had no shards.
    pub(super) current_at: Timestamp,
    /// Since when the oldest running call of each kind of subscriber has been due.
    pub(super) oldest_due: BTreeMap<&'static str, Timestamp>,
}

pub(super) struct StreamLink {
    commits: Mutex<Vec<(Instant, PushedCommit)>>,
    has_commits: Notify,
    /// The shards that `presence` has given to this courier.
    pub(super) owned: watch::Sender<ShardEpochs>,
    /// The shards that this process has claimed before, with their epochs then.
    pub(super) once_claimed: Mutex<ShardEpochs>,
    pub(super) status: watch::Sender<StreamStatus>,
}

impl StreamLink {
    pub(super) fn new(owned: ShardEpochs, now: Timestamp) -> Self {
        let (commits, has_commits, once_claimed) = Default::default();
        let status = watch::Sender::new(StreamStatus { current_at: now, ..Default::default() });
        Self { commits, has_commits, owned: watch::Sender::new(owned), once_claimed, status }
    }

    pub(super) fn queue_commits(&self, commits: Vec<PushedCommit>) {
        let mut waiting = self.commits.lock();
        let room = MAX_WAITING_COMMITS.saturating_sub(waiting.len());
        let now = Instant::now();
        waiting.extend(commits.into_iter().take(room).map(|commit| (now, commit)));
        self.has_commits.notify_one();
    }

    pub(super) async fn wait_for_commits(&self) {
        self.has_commits.notified().await;
    }

    pub(super) fn take_commits(&self) -> Vec<PushedCommit> {
        let waiting = std::mem::take(&mut *self.commits.lock()).into_iter();
        let fresh = waiting.filter(|(arrived_at, _)| arrived_at.elapsed() <= MAX_AGE_OF_PUSH);
        fresh.map(|(_, commit)| commit).collect()
    }

    pub(super) async fn wait_for_status(&self, is_reached: impl FnMut(&StreamStatus) -> bool) {
        // The channel cannot close, because this is its sender.
        let _ = self.status.subscribe().wait_for(is_reached).await;
    }
}
