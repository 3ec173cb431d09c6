//! Stores the positions of the couriers and the cursors that wait, and lets jobs inspect and move
//! those cursors.

mod all_sites;
pub(crate) mod positions;
pub(crate) mod records;
pub(crate) mod store;
#[cfg(test)]
mod store_tests;
mod subscriptions;

use crate::shared::site_wakeups::{SiteWakeups, WakeupReason};
use crate::shared::store::CourierStore;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::Clock;
use records::{CursorCounts, SkipExtent, SubscriberCursor};
use std::sync::Arc;

/// The courier that works on a changed cursor finds it in the table within a second.
#[derive(Clone)]
pub(crate) struct Cursors {
    store: CourierStore,
    clock: Arc<dyn Clock>,
    wakeups: Arc<SiteWakeups>,
}

impl Cursors {
    pub(crate) fn new(
        store: CourierStore,
        clock: Arc<dyn Clock>,
        wakeups: Arc<SiteWakeups>,
    ) -> Self {
        Self { store, clock, wakeups }
    }

    pub(crate) async fn count(&self, site: &SiteId, name: &str) -> Result<CursorCounts, ApiError> {
        Ok(self.store.count_cursors(site, name, self.clock.now()).await?)
    }

    /// Failing and stuck cursors, oldest failure first.
    pub(crate) async fn list_failing(
        &self,
        site: &SiteId,
        name: &str,
        limit: u32,
    ) -> Result<Vec<SubscriberCursor>, ApiError> {
        Ok(self.store.list_failed_cursors(site, name, limit).await?)
    }

    /// Retries one failed conversation, or all. Returns their number.
    pub(crate) async fn retry_now(
        &self,
        site: &SiteId,
        name: &str,
        conversation: Option<ConversationId>,
    ) -> Result<u64, ApiError> {
        self.skip(site, name, conversation, SkipExtent::NoEvent).await
    }

    /// Leaves out events of one failed conversation, or of all. Returns their number.
    pub(crate) async fn skip(
        &self,
        site: &SiteId,
        name: &str,
        conversation: Option<ConversationId>,
        extent: SkipExtent,
    ) -> Result<u64, ApiError> {
        let now = self.clock.now();
        Ok(self.store.resume_failed_cursors(site, name, conversation, extent, now).await?)
    }

    /// Lets all events from this time on come again. Earlier events that are pending stay pending.
    pub(crate) async fn replay_from(
        &self,
        site: &SiteId,
        name: &str,
        from: Timestamp,
    ) -> Result<(), ApiError> {
        self.store.start_replay(site, Some(name), from).await?;
        self.signal_replay(site);
        Ok(())
    }

    /// Whether the subscriber exists, and has seen all events of its last replay.
    pub(crate) async fn has_caught_up(&self, site: &SiteId, name: &str) -> Result<bool, ApiError> {
        let all = self.store.list_subscriptions(site).await?;
        let has_caught_up = all.iter().any(|one| one.name == name && one.replay.is_none());
        if !has_caught_up {
            // Another courier may have started the replay, and could not signal it.
            self.signal_replay(site);
        }
        Ok(has_caught_up)
    }

    /// Whether a cursor has failed, or more than `max_due` are due.
    pub(crate) async fn has_backlog(
        &self,
        site: &SiteId,
        name: &str,
        max_due: u32,
    ) -> Result<bool, ApiError> {
        Ok(self.store.has_cursor_backlog(site, name, max_due, self.clock.now()).await?)
    }

    /// Like `replay_from`, in every site that has the subscriber.
    pub(crate) async fn replay_in_all_sites(
        &self,
        name: &str,
        from: Timestamp,
    ) -> Result<(), ApiError> {
        for site in self.store.start_replay_in_all_sites(name, from).await? {
            self.signal_replay(&site);
        }
        Ok(())
    }

    /// The owner of another site finds the replay at its next regular check.
    fn signal_replay(&self, site: &SiteId) {
        self.wakeups.wake_site(site, WakeupReason::NeedsCheck);
    }
}
