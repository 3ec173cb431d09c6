//! The courier's view of the database. Each subject adds its statements in its own `store.rs`.

use derive_more::{Deref, From};
use frontdesk_store::desk::DeskDatabase;

#[derive(Clone, Deref, From)]
pub(crate) struct CourierStore(DeskDatabase);

#[cfg(test)]
pub(crate) type TestStore = frontdesk_store::conformance::desk::TestDatabase<CourierStore>;
