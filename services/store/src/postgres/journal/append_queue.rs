//! The bounded queue before an append worker. The sites take turns, so the backlog of one does not
//! delay another.

use super::append_group::AppendGroup;
use super::append_worker::QueuedAppend;
use frontdesk_core::fair_queue::FairQueue;
use frontdesk_core::ids::SiteId;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// Appends that may wait for one worker. At 10,000 a second, this is 0.4 s.
pub(super) const MAX_QUEUED_APPENDS: usize = 4 * 1024;
/// For one group. A larger one gains little, and every caller waits for the whole group.
const MAX_GROUP_APPENDS: usize = 512;
/// Payload bytes of one group.
const MAX_GROUP_BYTES: usize = 4 * 1024 * 1024;

pub(super) struct AppendQueue {
    state: Mutex<AppendQueueState>,
    /// Notified when the worker has something to do.
    changed: Notify,
}

struct AppendQueueState {
    waiting_appends: FairQueue<SiteId, QueuedAppend>,
    is_closed: bool,
}

impl AppendQueue {
    pub(super) fn new() -> Self {
        let waiting_appends = FairQueue::new(MAX_QUEUED_APPENDS);
        let state = Mutex::new(AppendQueueState { waiting_appends, is_closed: false });
        Self { state, changed: Notify::new() }
    }

    pub(super) fn push_append(&self, queued_append: QueuedAppend) -> Result<(), String> {
        let site = queued_append.append.site.clone();
        let mut state = self.state.lock();
        if state.is_closed {
            return Err("the journal is closed".into());
        }
        if state.waiting_appends.try_push(site, queued_append, 1).is_err() {
            return Err("too many appends wait for the journal".into());
        }
        drop(state);
        self.changed.notify_one();
        Ok(())
    }

    /// Refuses new appends. Waiting appends are still processed.
    pub(super) fn close(&self) {
        self.state.lock().is_closed = true;
        self.changed.notify_one();
    }

    /// `None` once the queue is closed and empty.
    pub(super) async fn wait_and_take_group(&self) -> Option<AppendGroup> {
        loop {
            {
                let mut state = self.state.lock();
                if !state.waiting_appends.is_empty() {
                    return Some(state.take_group());
                }
                if state.is_closed {
                    return None;
                }
            }
            self.changed.notified().await;
        }
    }
}

impl AppendQueueState {
    /// Takes as many appends as fit into one statement.
    fn take_group(&mut self) -> AppendGroup {
        let (mut group, mut bytes) = (AppendGroup::default(), 0);
        while group.append_count() < MAX_GROUP_APPENDS
            && let Some(next) = self.waiting_appends.pop_next_if(|_, next| {
                group.is_empty()
                    || (bytes + next.payload_bytes() <= MAX_GROUP_BYTES
                        && group.can_add_in_order(&next.append))
            })
        {
            bytes += next.payload_bytes();
            group.add_append(next);
        }
        group
    }
}
