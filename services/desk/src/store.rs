//! The desk's view of the database. Each feature adds its statements to it, in its own `store.rs`.

use derive_more::{Deref, From};
use frontdesk_desk_store::desk::DeskDatabase;

#[derive(Clone, Deref, From)]
pub(crate) struct DeskStore(DeskDatabase);

#[cfg(test)]
pub(crate) type TestDeskStore = frontdesk_desk_store::conformance::desk::TestDatabase<DeskStore>;
