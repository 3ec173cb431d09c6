//! Tells a site's task in this process that rows of its lists have been written.

use frontdesk_core::ids::SiteId;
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

    pub(crate) fn signal_written_rows(&self, site: &SiteId) {
        if let Some(signal) = self.0.lock().get(site).and_then(Weak::upgrade) {
            signal.notify_one();
        }
    }
}
