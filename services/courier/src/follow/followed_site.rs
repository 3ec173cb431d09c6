//! The state that the tasks of one site share, and the task that stores its notices.

use super::Pace;
use super::lane::LaneHandle;
use super::pages::PageReader;
use super::pauses::FailureStreak;
use crate::CourierContext;
use crate::cursors::ChangeSignal;
use crate::cursors::records::RaisedHead;
use crate::store::store_error_to_api_error;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_rpc::{ApiError, HeadNotice};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, Semaphore};
use tokio::time::{Instant, sleep};

/// Conversations for which notices may wait: about 1 MiB. The next check finds all others.
const MAX_WAITING_NOTICES: usize = 16_384;
/// Each change of a live chat adds this much to a debt that time pays off. So a rush means more than
/// 50 changes a second.
const DEBT_PER_CHANGE: Duration = Duration::from_millis(20);
const DEBT_OF_SPIKE: Duration = Duration::from_secs(5);
const MAX_DEBT: Duration = Duration::from_secs(8);
/// In a rush, lists and search take all changes that a conversation has within this time together.
const GATHERING_TIME: Duration = Duration::from_secs(2);
const GATHERING_STEP: Duration = Duration::from_millis(500);
const LIVE_SEARCH_DELAY: Millis = Millis::from_secs(30);

/// The work that waits for either the background lanes or the others.
#[derive(Default)]
pub(super) struct LaneGroup {
    pub(super) is_background: bool,
    /// Fires when the heads of live conversations should be compared.
    pub(super) live_check_request: Notify,
    /// Each with the time since which it waits.
    notices: Mutex<HashMap<ConversationId, (HeadNotice, Instant)>>,
    new_notices: Notify,
}

impl LaneGroup {
    fn merge_notices(&self, notices: &[HeadNotice]) {
        let mut waiting = self.notices.lock();
        let now = Instant::now();
        for &notice in notices.iter().filter(|n| n.changes_summary || !self.is_background) {
            if let Some((earlier, _)) = waiting.get_mut(&notice.conversation) {
                earlier.merge_with(notice);
            } else if waiting.len() < MAX_WAITING_NOTICES {
                waiting.insert(notice.conversation, (notice, now));
            }
        }
        self.new_notices.notify_one();
    }

    fn take_notices(&self, min_age: Duration) -> Vec<HeadNotice> {
        let mut waiting = self.notices.lock();
        let now = Instant::now();
        let old = waiting.extract_if(|_, (_, since)| now - *since >= min_age);
        old.map(|(_, (notice, _))| notice).collect()
    }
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
    debt_paid_at: Mutex<Instant>,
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
            debt_paid_at: Mutex::new(Instant::now()),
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

    pub(super) fn is_in_spike(&self) -> bool {
        *self.debt_paid_at.lock() > Instant::now() + DEBT_OF_SPIKE
    }

    pub(super) fn queue_notices(&self, notices: &[HeadNotice]) {
        let changes = notices.iter().filter(|n| n.is_live && n.changes_summary).count() as u32;
        let mut paid_at = self.debt_paid_at.lock();
        let now = Instant::now();
        *paid_at = (now.max(*paid_at) + DEBT_PER_CHANGE * changes).min(now + MAX_DEBT);
        self.groups.iter().for_each(|group| group.merge_notices(notices));
    }

    /// Never returns.
    pub(super) async fn store_notices(&self, group: &LaneGroup) {
        let mut failures = FailureStreak::default();
        loop {
            group.new_notices.notified().await;
            let mut min_age = Duration::ZERO;
            if group.is_background && self.is_in_spike() {
                sleep(GATHERING_STEP).await;
                min_age = GATHERING_TIME;
                // Younger notices stay for the next step.
                group.new_notices.notify_one();
            }

            let notices = group.take_notices(min_age);
            match self.raise_heads(&self.lanes_of_group(group), &notices).await {
                Ok(()) => failures.reset(),
                Err(error) => {
                    group.merge_notices(&notices);
                    sleep(failures.record_failure("notices", &error)).await;
                }
            }
        }
    }

    /// Makes the lanes' cursors due where these heads are new to them and concern them.
    pub(super) async fn raise_heads(
        &self,
        lanes: &[Arc<LaneHandle>],
        notices: &[HeadNotice],
    ) -> Result<(), ApiError> {
        let now = self.context.clock.now();
        let is_in_spike = self.is_in_spike();
        let mut heads = Vec::new();
        for &HeadNotice { conversation, head, changes_summary, is_live, may_concern_email } in
            notices
        {
            for lane in lanes {
                let due_at = match lane.profile.pace {
                    Pace::Prompt => now,
                    _ if !changes_summary => continue,
                    Pace::ForEmail if !may_concern_email => continue,
                    Pace::ForSearch if is_in_spike && is_live && !may_concern_email => {
                        now + LIVE_SEARCH_DELAY
                    }
                    _ => now,
                };
                let subscriber = &lane.profile.name;
                heads.push(RaisedHead { subscriber, conversation, head, due_at });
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
        raised.map_err(store_error_to_api_error)
    }
}
