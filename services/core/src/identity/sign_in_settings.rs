//! How customers and bots prove their identity to a site. Nothing here allows its reader to sign
//! in: secrets and API keys are never stored.

use crate::ids::AgentId;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

/// Every JWT is checked against all of them, so they are few.
pub const MAX_IDENTITY_PUBLIC_KEYS: usize = 8;
pub const MAX_IDENTITY_SECRETS: usize = 8;
/// The keys travel with the site's configuration, at about 250 bytes each.
pub const MAX_API_KEYS: usize = 100;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SignInSettings {
    pub anonymous_visitors: AnonymousVisitors,
    /// Ed25519 keys that verify the JWTs of customers.
    pub identity_public_keys: Vec<[u8; 32]>,
    /// Oldest first.
    pub identity_secrets: Vec<IdentitySecretRecord>,
    /// Oldest first.
    pub api_keys: Vec<ApiKeyRecord>,
    /// The id of the newest key, even if it was revoked. No id is used twice.
    pub last_api_key_id: ApiKeyId,
}

impl SignInSettings {
    pub fn api_key_revocations(&self) -> ApiKeyRevocations {
        let valid_ids = self.api_keys.iter().map(|key| key.id).collect();
        ApiKeyRevocations { last_id: self.last_api_key_id, valid_ids }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AnonymousVisitors {
    #[default]
    Allowed,
    Refused,
}

/// An HS256 secret for the JWTs of customers. Gateways derive the secret from a token key and `id`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdentitySecretRecord {
    pub id: Arc<str>,
    /// The `kid` of the token key.
    pub token_key: Arc<str>,
    pub created_at: Timestamp,
    /// `None`: valid until it is removed.
    pub expires_at: Option<Timestamp>,
}

impl IdentitySecretRecord {
    pub fn is_valid_at(&self, now: Timestamp) -> bool {
        self.expires_at.is_none_or(|expires_at| now < expires_at)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKeyRecord {
    pub id: ApiKeyId,
    pub bot: AgentId,
    pub scopes: BTreeSet<ApiKeyScope>,
    /// SHA-256 of the key's secret part. That is random, so a slow hash would add nothing.
    pub key_hash: [u8; 32],
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ApiKeyScope {
    Read,
    Send,
    Configure,
    /// Only hands over incoming mail.
    Mail,
}

impl ApiKeyScope {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Send => "send",
            Self::Configure => "configure",
            Self::Mail => "mail",
        }
    }
}

/// Counts a site's keys from 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ApiKeyId(pub u32);

impl fmt::Display for ApiKeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The revoked keys of a site at one moment. A cached copy accepts keys that are newer than it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKeyRevocations {
    last_id: ApiKeyId,
    valid_ids: BTreeSet<ApiKeyId>,
}

impl ApiKeyRevocations {
    pub fn is_revoked(&self, id: ApiKeyId) -> bool {
        id <= self.last_id && !self.valid_ids.contains(&id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_that_is_newer_than_the_list_is_not_revoked() {
        let revocations =
            ApiKeyRevocations { last_id: ApiKeyId(3), valid_ids: [ApiKeyId(2)].into() };
        let revoked = [1, 2, 3, 4].map(|id| revocations.is_revoked(ApiKeyId(id)));
        assert_eq!(revoked, [true, false, true, false]);
    }
}
