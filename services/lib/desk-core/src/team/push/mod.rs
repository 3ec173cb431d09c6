//! Web Push to the staff: the site's key and the devices. `push_plan` decides who gets which push.

use frontdesk_core::ids::{AgentId, QueueId, SiteId};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The P-256 key with which a site signs its pushes (VAPID).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct PushKey {
    /// In Base64url.
    pub public_key: String,
    /// PKCS #8. Only `desk` and `courier` can decrypt it.
    pub encrypted_pair: Vec<u8>,
    pub created_at: Timestamp,
}

impl PushKey {
    pub fn encryption_context(site: &SiteId) -> String {
        format!("push key of {site}")
    }
}

/// A browser's address at its push service, and the keys for it. No log line may show them.
#[derive(Clone, PartialEq, Eq)]
#[derive(Serialize, Deserialize, derive_more::Debug, schemars::JsonSchema)]
#[debug("PushSubscription(..)")]
pub struct PushSubscription {
    pub endpoint: String,
    pub public_key: Vec<u8>,
    pub auth_secret: Vec<u8>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PushRecipients {
    Agent(AgentId),
    /// Everybody who serves the queue.
    Queue(QueueId),
}
