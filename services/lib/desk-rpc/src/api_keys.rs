//! The API keys of bots have the form `fdk_SITE_ID_SECRET`. Only the hash of a secret is stored.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::identity::sign_in_settings::{ApiKeyId, ApiKeyRecord};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};

/// Lets scanners recognise a leaked key.
pub const API_KEY_PREFIX: &str = "fdk_";

/// A key that a client has sent. Nobody has checked it yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct SentApiKey {
    pub site: SiteId,
    pub id: ApiKeyId,
    pub hash: [u8; 32],
}

impl SentApiKey {
    pub fn parse(key: &str) -> Option<Self> {
        let (site, rest) = key.trim().strip_prefix(API_KEY_PREFIX)?.split_once('_')?;
        let (id, secret) = rest.split_once('_')?;
        let site = site.parse().ok()?;
        let id = ApiKeyId(id.parse().ok()?);
        Some(Self { site, id, hash: hash_secret(secret) })
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ApiKeyWithAccount {
    pub key: ApiKeyRecord,
    pub account: AgentAccount,
}

/// The stored form of a key's secret, and of a password link's token.
pub fn hash_secret(secret: &str) -> [u8; 32] {
    let mut hash = [0; 32];
    hash.copy_from_slice(digest(&SHA256, secret.as_bytes()).as_ref());
    hash
}

pub fn encode_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
