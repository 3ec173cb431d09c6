//! Stores the cursors of subscribers, and lets jobs inspect and move them.

pub(crate) mod records;
mod settling;
pub(crate) mod store;
#[cfg(test)]
mod store_tests;

use crate::store::CourierStore;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::Clock;
use parking_lot::Mutex;
use records::{CursorCounts, SkipExtent, SubscriberCursor};
use std::collections::HashMap;
use std::sync::{Arc, Weak};
use tokio::sync::watch;

/// Its value counts, for each subscriber, how often an operator has skipped events.
pub(crate) type ChangeSignal = watch::Sender<HashMap<String, u64>>;

/// A change takes effect at once in the courier that owns the site, and otherwise with its next
/// check.
#[derive(Clone)]
pub(crate) struct Cursors {
    store: CourierStore,
    clock: Arc<dyn Clock>,
    change_signals: Arc<Mutex<HashMap<SiteId, Weak<ChangeSignal>>>>,
}

impl Cursors {
    pub(crate) fn new(store: CourierStore, clock: Arc<dyn Clock>) -> Self {
        Self { store, clock, change_signals: Arc::default() }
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
        let skipped = (!matches!(extent, SkipExtent::NoEvent)).then_some(name);
        let resumed = self.store.resume_failed_cursors(site, name, conversation, extent, now).await;
        self.signal_change(site, skipped);
        Ok(resumed?)
    }

    /// Lets all events from this time on come again. Earlier events that are pending stay pending.
    pub(crate) async fn replay_from(
        &self,
        site: &SiteId,
        name: &str,
        from: Timestamp,
    ) -> Result<(), ApiError> {
        self.store.start_replay(site, name, from).await?;
        self.signal_change(site, None);
        Ok(())
    }

    /// Whether the subscriber has seen all events from before its start or its last replay.
    pub(crate) async fn has_caught_up(&self, site: &SiteId, name: &str) -> Result<bool, ApiError> {
        let all = self.store.list_subscriptions(site).await?;
        Ok(all.iter().any(|stored| stored.name == name && stored.catch_up.is_none()))
    }

    /// Whether a cursor has failed or becomes due later, or more than `max_due` are due.
    pub(crate) async fn has_backlog(
        &self,
        site: &SiteId,
        name: &str,
        max_due: u32,
    ) -> Result<bool, ApiError> {
        Ok(self.store.has_cursor_backlog(site, name, max_due, self.clock.now()).await?)
    }

    /// Creates the signal that fires after each change of the site's cursors.
    pub(crate) fn create_change_signal(&self, site: &SiteId) -> Arc<ChangeSignal> {
        let signal = Arc::new(ChangeSignal::default());
        self.change_signals.lock().insert(site.clone(), Arc::downgrade(&signal));
        signal
    }

    fn signal_change(&self, site: &SiteId, skipped_subscriber: Option<&str>) {
        if let Some(signal) = self.change_signals.lock().get(site).and_then(Weak::upgrade) {
            signal.send_modify(|skips| {
                if let Some(name) = skipped_subscriber {
                    *skips.entry(name.to_owned()).or_default() += 1;
                }
            });
        }
    }
}
