//! The courier's view of the database. Each subject adds its statements in its own `store.rs`.

use frontdesk_store::desk::DeskDatabase;
use std::ops::Deref;

#[derive(Clone)]
pub(crate) struct CourierStore(DeskDatabase);

impl From<DeskDatabase> for CourierStore {
    fn from(database: DeskDatabase) -> Self {
        Self(database)
    }
}

impl Deref for CourierStore {
    type Target = DeskDatabase;

    fn deref(&self) -> &DeskDatabase {
        &self.0
    }
}

#[cfg(test)]
pub(crate) type TestStore = frontdesk_store::conformance::desk::TestDatabase<CourierStore>;
