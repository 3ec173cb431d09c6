//! The state that the tasks of one site share, and the task that stores its notices.

use super::Pace;
use super::lane::LaneHandle;
use super::pages::PageReader;
use super::stoppable_task::FailureStreak;
use crate::CourierContext;
use crate::context::store_error_to_api_error;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_rpc::{ApiError, HeadNotice};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use tokio::sync::{Notify, Semaphore, watch};

/// Conversations for which notices may wait: about 1 MiB. The next check finds all others.
const MAX_WAITING_NOTICES: usize = 16_384;

pub(super) struct FollowedSite {
    pub(super) id: SiteId,
    pub(super) context: CourierContext,
    pub(super) pages: PageReader,
    /// Fires after an operator has changed cursors.
    pub(super) cursor_changes: Arc<watch::Sender<()>>,
    /// Fires when notices may have been lost.
    pub(super) check_request: Notify,
    lanes: Mutex<Vec<Arc<LaneHandle>>>,
    notices: Mutex<HashMap<ConversationId, HeadNotice>>,
    new_notices: Notify,
}

impl FollowedSite {
    pub(super) fn new(id: &SiteId, context: &CourierContext, read_permits: Arc<Semaphore>) -> Self {
        Self {
            id: id.clone(),
            context: context.clone(),
            pages: PageReader::new(context.sessions.clone(), read_permits),
            cursor_changes: context.cursors.create_change_signal(id),
            check_request: Notify::new(),
            lanes: Mutex::default(),
            notices: Mutex::default(),
            new_notices: Notify::new(),
        }
    }

    pub(super) fn lanes(&self) -> Vec<Arc<LaneHandle>> {
        self.lanes.lock().clone()
    }

    pub(super) fn set_lanes(&self, lanes: Vec<Arc<LaneHandle>>) {
        *self.lanes.lock() = lanes;
    }

    pub(super) fn queue_notices(&self, notices: Vec<HeadNotice>) {
        let mut waiting = self.notices.lock();
        for notice in notices {
            if let Some(earlier) = waiting.get_mut(&notice.conversation) {
                earlier.merge_with(notice);
            } else if waiting.len() < MAX_WAITING_NOTICES {
                waiting.insert(notice.conversation, notice);
            }
        }
        self.new_notices.notify_one();
    }

    /// Never returns.
    pub(super) async fn store_notices(&self) {
        let mut failures = FailureStreak::default();
        loop {
            self.new_notices.notified().await;
            let notices: Vec<_> = std::mem::take(&mut *self.notices.lock()).into_values().collect();
            match self.raise_noticed_heads(&notices).await {
                Ok(()) => failures.reset(),
                Err(error) => {
                    self.queue_notices(notices);
                    tokio::time::sleep(failures.record_failure("notices", &error)).await;
                }
            }
        }
    }

    async fn raise_noticed_heads(&self, notices: &[HeadNotice]) -> Result<(), ApiError> {
        let heads = |changes_summary: bool| -> Vec<_> {
            let selected = notices.iter().filter(|n| n.changes_summary == changes_summary);
            selected.map(|notice| (notice.conversation, notice.head)).collect()
        };
        let (changed_summaries, plain_messages) = (heads(true), heads(false));
        let mut lanes = self.lanes();
        self.raise_heads(&lanes, &changed_summaries).await?;
        lanes.retain(|lane| lane.profile.pace == Pace::Prompt);
        self.raise_heads(&lanes, &plain_messages).await
    }

    /// Makes the lanes' cursors due where these heads are new to them.
    pub(super) async fn raise_heads(
        &self,
        lanes: &[Arc<LaneHandle>],
        heads: &[(ConversationId, Seq)],
    ) -> Result<(), ApiError> {
        if lanes.is_empty() || heads.is_empty() {
            return Ok(());
        }
        let (names, now) = (lane_names(lanes), self.context.clock.now());
        let raised = self.context.store.raise_cursor_heads(&self.id, &names, heads, now).await;
        // A failed call may have changed some cursors too.
        lanes.iter().for_each(|lane| lane.wake.notify_one());
        raised.map_err(store_error_to_api_error)
    }
}

pub(super) fn lane_names(lanes: &[Arc<LaneHandle>]) -> Vec<String> {
    lanes.iter().map(|lane| lane.profile.name.clone()).collect()
}
