//! Keeps a process out of a database that another presence group has taken over.
//!
//! Only appends carry an epoch. All other writes are fenced here: a takeover ends every session, and
//! a new session must find its own group's id before it runs any statement.

use super::error::PostgresOpenError;
use frontdesk_core::ids::PresenceGroupId;
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::sync::Notify;

/// Gives an empty text if the database names no group.
pub(super) const SELECT_OWNER: &str = "SELECT read_presence_group()";

/// All clones share the id.
#[derive(Clone, Default)]
pub struct OwnerGuard(Arc<GuardState>);

#[derive(Default)]
struct GuardState {
    own_group: Mutex<Option<PresenceGroupId>>,
    mismatch: Notify,
}

impl OwnerGuard {
    /// `None` while the group has no identity.
    pub fn own_group(&self) -> Option<PresenceGroupId> {
        *self.0.own_group.lock()
    }

    pub fn set_own_group(&self, group: Option<PresenceGroupId>) {
        *self.0.own_group.lock() = group;
    }

    /// Returns when a new session has found another id than the group's own, or none.
    pub async fn wait_for_mismatch(&self) {
        self.0.mismatch.notified().await;
    }

    /// `owner` is the new session's answer to `SELECT_OWNER`.
    pub(super) fn admit_session(&self, owner: &str) -> Result<(), PostgresOpenError> {
        let stored: Option<PresenceGroupId> = owner.parse().ok();
        if stored == self.own_group() {
            return Ok(());
        }

        self.0.mismatch.notify_one();
        match stored {
            // Not a lasting error, because the group may have got its id a moment ago.
            Some(group) => Err(PostgresOpenError::Unreachable(format!(
                "it belongs to the presence group {group}"
            ))),
            None => Ok(()),
        }
    }
}

impl PartialEq for OwnerGuard {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for OwnerGuard {}
