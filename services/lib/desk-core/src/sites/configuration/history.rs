//! The history of a site's configuration: who changed what, and when.

use super::agents::AgentAccount;
use crate::access::audit::AuditAuthor;
use frontdesk_core::ids::AgentId;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// One change of a site's document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigVersion {
    /// From 1, without gaps.
    pub number: u32,
    pub created_at: Timestamp,
    /// `None` for the first version, and for changes that were made directly in the store.
    pub author: Option<ConfigAuthor>,
    pub change_lines: Vec<String>,
    /// A restore has made it, so restoring the version before it is an undo.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_restore: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigAuthor {
    pub id: AgentId,
    /// The account's name at that time.
    pub name: Arc<str>,
}

impl From<&AuditAuthor> for ConfigAuthor {
    fn from(author: &AuditAuthor) -> Self {
        Self { id: author.id, name: author.name.clone() }
    }
}

impl From<&AgentAccount> for ConfigAuthor {
    fn from(account: &AgentAccount) -> Self {
        Self { id: account.id, name: account.profile.name.clone() }
    }
}
