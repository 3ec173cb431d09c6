//! The state that the routes of the transports get.

use crate::live::connection::pollers::PollerTable;
use crate::live::state::LiveState;
use derive_more::Deref;
use std::sync::Arc;

#[derive(Deref)]
pub(crate) struct TransportState {
    #[deref(forward)]
    pub(crate) live: Arc<LiveState>,
    /// It keeps connections, and each of them holds `live`, so it cannot be a part of `live`.
    pub(crate) pollers: Arc<PollerTable>,
}
