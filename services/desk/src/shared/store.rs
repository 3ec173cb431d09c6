//! The desk's view of the database. Each feature adds its statements to it, in its own `store.rs`.

use derive_more::{Deref, From};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_store::desk::{DeskDatabase, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;

#[derive(Clone, Deref, From)]
pub(crate) struct DeskStore(DeskDatabase);

impl DeskStore {
    /// Tells the erasure log of a change whose statement is not marked as `changing`, because the
    /// same statement often runs without changing any access.
    pub(crate) async fn announce_access_change(&self, site: &SiteId) -> StoreResult<()> {
        let no_change = sql!("UPDATE sites SET version = version WHERE id = $1", site);
        self.execute(no_change.changing(site, ChangeTopic::Access)).await
    }
}

#[cfg(test)]
pub(crate) type TestDeskStore = frontdesk_desk_store::conformance::desk::TestDatabase<DeskStore>;
