//! Limits the loads of conversations that one site has in the journal at a time, over all shards.
//! The journal reads in order of arrival, so a site's backlog must wait here instead of there.

use frontdesk_core::ids::SiteId;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// More than the journal has connections for reading, so that one site can still use them all.
pub(crate) const MAX_JOURNAL_LOADS_PER_SITE: usize = 64;

/// Has one entry for each site that has a token, and one for the requests of other roles.
#[derive(Default)]
pub(crate) struct LoadTurns(Mutex<HashMap<Option<SiteId>, Arc<Semaphore>>>);

impl LoadTurns {
    /// A load must hold a permit of the returned semaphore, which is never closed.
    pub(crate) fn permits_of_site(&self, site: Option<SiteId>) -> Arc<Semaphore> {
        let new_permits = || Arc::new(Semaphore::new(MAX_JOURNAL_LOADS_PER_SITE));
        self.0.lock().entry(site).or_insert_with(new_permits).clone()
    }
}
