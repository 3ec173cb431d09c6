//! The state that the tasks of one site share. It passes notices to the lanes.

use super::lane_handle::LaneHandle;
use super::noticed_heads::{MAX_TIME_IN_MEMORY, NoticedHead};
use super::pages::PageReader;
use super::site_load::SiteLoad;
use crate::CourierContext;
use crate::cursors::ChangeSignal;
use crate::cursors::records::RaisedHead;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Millis;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::courier::HeadNotice;
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::sync::{Notify, Semaphore};
use tokio::time::Instant;

/// Either the background lanes or the others.
#[derive(Default)]
pub(super) struct LaneGroup {
    pub(super) is_background: bool,
    /// Fires when the heads of live conversations should be compared.
    pub(super) live_check_request: Notify,
}

pub(super) struct FollowedSite {
    pub(super) id: SiteId,
    pub(super) context: CourierContext,
    pub(super) pages: PageReader,
    /// Fires after an operator has changed cursors.
    pub(super) cursor_changes: Arc<ChangeSignal>,
    /// Fires when notices may have been lost.
    pub(super) check_request: Notify,
    lanes: Mutex<Vec<Arc<LaneHandle>>>,
    pub(super) groups: [LaneGroup; 2],
    load: Mutex<SiteLoad>,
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
            groups: [false, true]
                .map(|is_background| LaneGroup { is_background, ..Default::default() }),
            load: Mutex::new(SiteLoad::new()),
        }
    }

    pub(super) fn lanes(&self) -> Vec<Arc<LaneHandle>> {
        self.lanes.lock().clone()
    }

    pub(super) fn set_lanes(&self, lanes: Vec<Arc<LaneHandle>>) {
        *self.lanes.lock() = lanes;
    }

    pub(super) fn lanes_of_group(&self, group: &LaneGroup) -> Vec<Arc<LaneHandle>> {
        let lanes = self.lanes().into_iter();
        lanes.filter(|lane| lane.profile.pace.is_background() == group.is_background).collect()
    }

    pub(super) fn current_load(&self) -> SiteLoad {
        *self.load.lock()
    }

    pub(super) fn queue_notices(&self, notices: &[HeadNotice]) {
        self.load.lock().count_notices(notices);
        let load = self.current_load();

        for lane in self.lanes() {
            let mut noticed = lane.noticed.lock();
            for notice in notices {
                if let Some(delay) = load.delay_of_notice(lane.profile.pace, notice) {
                    noticed.add_head(notice.conversation, notice.head, delay);
                    lane.wake.notify_one();
                }
            }
        }
    }

    /// Lets these heads wait in the table.
    pub(super) async fn store_noticed_heads(
        &self,
        lane: &LaneHandle,
        noticed: &[NoticedHead],
    ) -> Result<(), ApiError> {
        let now = self.context.clock.now();
        let heads = Vec::from_iter(noticed.iter().map(|one| RaisedHead {
            subscriber: &lane.profile.name,
            conversation: one.conversation,
            head: one.head,
            due_at: now + Millis::from(one.due_at.saturating_duration_since(Instant::now())),
        }));
        self.store_heads(heads).await
    }

    /// Makes the lanes' cursors due where these heads are new to them and concern them.
    pub(super) async fn raise_heads(
        &self,
        lanes: &[Arc<LaneHandle>],
        notices: &[HeadNotice],
    ) -> Result<(), ApiError> {
        let now = self.context.clock.now();
        let load = self.current_load();
        let mut heads = Vec::new();
        for notice in notices {
            for lane in lanes {
                let Some(delay) = load.delay_of_notice(lane.profile.pace, notice) else { continue };
                heads.push(RaisedHead {
                    subscriber: &lane.profile.name,
                    conversation: notice.conversation,
                    head: notice.head,
                    // These events are late already, so only the long delay of a spike applies.
                    due_at: if delay > MAX_TIME_IN_MEMORY {
                        now + Millis::from(delay)
                    } else {
                        now
                    },
                });
            }
        }
        self.store_heads(heads).await
    }

    pub(super) async fn store_heads(&self, heads: Vec<RaisedHead<'_>>) -> Result<(), ApiError> {
        let mut lanes = self.lanes();
        lanes.retain(|lane| heads.iter().any(|head| head.subscriber == lane.profile.name));
        let raised = self.context.store.raise_cursor_heads(&self.id, heads).await;
        // A failed call may have changed some cursors too.
        lanes.iter().for_each(|lane| lane.wake.notify_one());
        Ok(raised?)
    }
}
