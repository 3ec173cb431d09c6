//! Tells a site's task in this process that a courier has written rows of its inbox.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::written_rows::InboxNotices;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::{Arc, Weak};
use tokio::sync::Notify;

#[derive(Default)]
pub(crate) struct ListSignals(Mutex<HashMap<SiteId, Weak<Notify>>>);

impl ListSignals {
    /// Replaces the site's previous listener.
    pub(crate) fn listen_to_site(&self, site: &SiteId) -> Arc<Notify> {
        let signal = Arc::new(Notify::new());
        self.0.lock().insert(site.clone(), Arc::downgrade(&signal));
        signal
    }
}

#[async_impl]
impl InboxNotices for ListSignals {
    /// A task that has not started yet needs no signal, because it begins by reading all rows.
    async fn notice_inbox_rows(&self, site: &SiteId) -> Result<(), ApiError> {
        if let Some(signal) = self.0.lock().get(site).and_then(Weak::upgrade) {
            signal.notify_one();
        }
        Ok(())
    }
}
