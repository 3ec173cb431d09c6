//! How customers and bots prove their identity to a site. Nothing here allows its reader to sign
//! in: secrets and API keys are never stored.

use crate::ids::AgentId;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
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
    /// A public part of the key.
    pub id: Arc<str>,
    pub bot: AgentId,
    pub scopes: BTreeSet<ApiKeyScope>,
    /// SHA-256 of the whole key. The key is random, so a slow hash would add nothing.
    pub key_hash: [u8; 32],
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ApiKeyScope {
    Read,
    Send,
    Configure,
}

impl ApiKeyScope {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Send => "send",
            Self::Configure => "configure",
        }
    }
}
