//! Tells a site's task in this process that a courier has written rows of its inbox, or that its
//! staff is connected.

use crate::shared::site_wakeups::{SiteWakeups, WakeupReason};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::written_rows::InboxNotices;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::{Arc, Weak};
use tokio::sync::Notify;

pub(crate) struct ListSignals {
    listeners: Mutex<HashMap<SiteId, Weak<Notify>>>,
    wakeups: Arc<SiteWakeups>,
}

impl ListSignals {
    pub(crate) fn new(wakeups: Arc<SiteWakeups>) -> Self {
        Self { listeners: Mutex::default(), wakeups }
    }

    /// Replaces the site's previous listener.
    pub(crate) fn listen_to_site(&self, site: &SiteId) -> Arc<Notify> {
        let signal = Arc::new(Notify::new());
        self.listeners.lock().insert(site.clone(), Arc::downgrade(&signal));
        signal
    }
}

#[async_impl]
impl InboxNotices for ListSignals {
    /// A task that has not started yet needs no signal, because it begins by reading all rows.
    async fn notice_inbox_rows(&self, site: &SiteId) -> Result<(), ApiError> {
        self.wakeups.wake_site(site, WakeupReason::InUse);
        if let Some(signal) = self.listeners.lock().get(site).and_then(Weak::upgrade) {
            signal.notify_one();
        }
        Ok(())
    }
}
