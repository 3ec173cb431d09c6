//! The desk's view of the database. Each feature adds its statements to it, in its own `store.rs`.

use frontdesk_store::desk::DeskDatabase;
use std::ops::Deref;

#[derive(Clone)]
pub(crate) struct DeskStore(DeskDatabase);

impl From<DeskDatabase> for DeskStore {
    fn from(database: DeskDatabase) -> Self {
        Self(database)
    }
}

impl Deref for DeskStore {
    type Target = DeskDatabase;

    fn deref(&self) -> &DeskDatabase {
        &self.0
    }
}

#[cfg(test)]
pub(crate) type TestStore = frontdesk_store::conformance::desk::TestDatabase<DeskStore>;
