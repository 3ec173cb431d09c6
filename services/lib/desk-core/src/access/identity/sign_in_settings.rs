//! How customers and bots prove their identity to a site. Nothing here allows its reader to sign
//! in: secrets and API keys are never stored.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use derive_more::Display;
use frontdesk_core::ids::AgentId;
use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use frontdesk_core::setting_schema::Format;
use frontdesk_core::time::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use strum::IntoStaticStr;

/// Every JWT is checked against all of them, so they are few.
pub const MAX_IDENTITY_SECRETS: usize = 8;
/// The keys travel with the site's configuration, at about 250 bytes each.
pub const MAX_API_KEYS: usize = 100;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SignInSettings {
    /// Oldest first.
    pub identity_secrets: Vec<IdentitySecretRecord>,
    /// Oldest first.
    pub api_keys: Vec<ApiKeyRecord>,
    /// The id of the newest key, even if it was revoked. No id is used twice.
    pub last_api_key_id: ApiKeyId,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub bots_with_revoked_keys: BTreeSet<AgentId>,
    /// Only in the platform's record: the hash of each key that `desk.operator_key` has had, so that
    /// a process with old settings cannot bring a replaced or revoked key back.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub keys_from_settings: Vec<[u8; 32]>,
}

impl SignInSettings {
    /// Also works for a key that a restore has lost, whose tokens would otherwise pass as new.
    pub fn revoke_api_key(&mut self, id: ApiKeyId) {
        let revoked = self.api_keys.iter().find(|key| key.id == id);
        self.bots_with_revoked_keys.extend(revoked.map(|key| key.bot));
        self.api_keys.retain(|key| key.id != id);
        self.last_api_key_id = self.last_api_key_id.max(id);
    }

    /// The bots whose last key was revoked.
    pub fn bots_without_keys(&self) -> impl Iterator<Item = AgentId> {
        let bots = self.bots_with_revoked_keys.iter().copied();
        bots.filter(move |bot| self.api_keys.iter().all(|key| key.bot != *bot))
    }

    /// Whether the account exists only for keys that cannot answer as a bot.
    pub fn is_integration_account(&self, account: AgentId) -> bool {
        let mut keys = self.api_keys.iter().filter(|key| key.bot == account).peekable();
        keys.peek().is_some() && keys.all(|key| !key.scopes.contains(&ApiKeyScope::Send))
    }

    pub fn api_key_revocations(&self) -> ApiKeyRevocations {
        let expiries = self.api_keys.iter().map(|key| (key.id, key.expires_at)).collect();
        ApiKeyRevocations { last_id: self.last_api_key_id, expiries }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Identity")]
pub struct IdentitySettings {
    /// Visitors may chat without a JWT.
    pub allow_anonymous: bool,
    /// Public Ed25519 keys that verify the JWTs of customers, as PEM or Base64.
    #[schemars(length(max = MAX_IDENTITY_SECRETS))]
    pub public_keys: Vec<IdentityPublicKey>,
}

impl Default for IdentitySettings {
    fn default() -> Self {
        Self { allow_anonymous: true, public_keys: Vec::new() }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "String")]
#[schemars(transform = Format::PublicKey)]
pub struct IdentityPublicKey(pub [u8; 32]);

/// The bytes before an Ed25519 key in a SubjectPublicKeyInfo (RFC 8410).
const ED25519_DER_PREFIX: [u8; 12] =
    [0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00];

impl TryFrom<String> for IdentityPublicKey {
    /// Must not repeat the text, which may be a private key.
    type Error = Problem;

    /// Accepts PEM, its Base64 line alone, and the Base64 of the key's 32 bytes.
    fn try_from(text: String) -> Result<Self, Self::Error> {
        let text = text.trim().trim_start_matches("-----BEGIN PUBLIC KEY-----");
        let text = text.trim_end_matches("-----END PUBLIC KEY-----").trim();
        let bytes = STANDARD.decode(text).unwrap_or_default();
        let key = bytes.strip_prefix(&ED25519_DER_PREFIX[..]).unwrap_or(&bytes).try_into();
        key.map(Self).map_err(|_| problem::invalid_public_key())
    }
}

impl From<IdentityPublicKey> for String {
    fn from(key: IdentityPublicKey) -> Self {
        STANDARD.encode(key.0)
    }
}

/// An HS256 secret for the JWTs of customers. Gateways derive the secret from a token key and `id`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ApiKeyRecord {
    pub id: ApiKeyId,
    pub bot: AgentId,
    pub scopes: BTreeSet<ApiKeyScope>,
    /// SHA-256 of the key's secret part. That is random, so a slow hash would add nothing.
    pub key_hash: [u8; 32],
    /// The person who has seen the secret. `None` for a key from before this was recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_by: Option<AgentId>,
    pub created_at: Timestamp,
    pub expires_at: Option<Timestamp>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, IntoStaticStr, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ApiKeyScope {
    Read,
    Send,
    Configure,
    /// Only hands over incoming email.
    Email,
    ConversationsRead,
    ConversationsWrite,
    CustomersRead,
    CustomersWrite,
    Reports,
    Agents,
    Privacy,
    Import,
    Articles,
    Audit,
    Offboarding,
    Mailboxes,
    /// Adds notes and drafts, but sends nothing to a customer.
    Notes,
    ArticlesRead,
    /// Chats as any signed-in customer.
    Relay,
}

impl ApiKeyScope {
    /// The scope that opens the same calls for the whole site, not only for the key's bot.
    pub const fn site_wide_scope(self) -> Option<Self> {
        match self {
            Self::Read => Some(Self::ConversationsRead),
            Self::Send => Some(Self::ConversationsWrite),
            Self::Configure | Self::Email | Self::Relay => None,
            _ => Some(self),
        }
    }

    /// A change answers with what it has changed, so writing cannot exist without reading.
    /// The included scope may include a further one.
    pub const fn included_scope(self) -> Option<Self> {
        match self {
            Self::Send => Some(Self::Read),
            Self::ConversationsWrite => Some(Self::Notes),
            Self::Notes => Some(Self::ConversationsRead),
            Self::Articles => Some(Self::ArticlesRead),
            Self::CustomersWrite => Some(Self::CustomersRead),
            _ => None,
        }
    }

    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// Counts a site's keys from 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, Display, JsonSchema)]
#[serde(transparent)]
pub struct ApiKeyId(pub u32);

/// The revoked keys of a site at one moment. A cached copy accepts keys that are newer than it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKeyRevocations {
    last_id: ApiKeyId,
    expiries: BTreeMap<ApiKeyId, Option<Timestamp>>,
}

impl ApiKeyRevocations {
    /// An expired key counts as revoked.
    pub fn is_revoked(&self, id: ApiKeyId, now: Timestamp) -> bool {
        match self.expiries.get(&id) {
            Some(expires_at) => expires_at.is_some_and(|end| end <= now),
            None => id <= self.last_id,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_keys_are_read_in_three_forms() {
        let key = [7; 32];
        let der = STANDARD.encode([&ED25519_DER_PREFIX[..], &key].concat());
        let pem = format!("-----BEGIN PUBLIC KEY-----\n{der}\n-----END PUBLIC KEY-----\n");
        for text in [pem, der, STANDARD.encode(key)] {
            assert_eq!(text.try_into(), Ok(IdentityPublicKey(key)));
        }
    }

    #[test]
    fn keys_of_other_lengths_are_rejected() {
        // A private key in PKCS #8 has 48 bytes.
        for length in [0, 31, 33, 44, 48, 64] {
            assert!(IdentityPublicKey::try_from(STANDARD.encode(vec![7; length])).is_err());
        }
    }

    #[test]
    fn key_that_is_newer_than_the_list_is_not_revoked() {
        let revocations =
            ApiKeyRevocations { last_id: ApiKeyId(3), expiries: [(ApiKeyId(2), None)].into() };
        let revoked = [1, 2, 3, 4].map(|id| revocations.is_revoked(ApiKeyId(id), Timestamp::ZERO));
        assert_eq!(revoked, [true, false, true, false]);
    }
}
