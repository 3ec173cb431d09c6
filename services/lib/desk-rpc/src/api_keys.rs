//! The API keys of bots have the form `fdk_SITE_ID_SECRET`, and an operator's keys `fdo_SECRET`.
//! Only the hash of a secret is stored.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::identity::sign_in_settings::{ApiKeyId, ApiKeyRecord};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};

/// Lets scanners recognise a leaked key.
pub const API_KEY_PREFIX: &str = "fdk_";
pub const OPERATOR_KEY_PREFIX: &str = "fdo_";

/// A key that a client has sent. Nobody has checked it yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct SentApiKey {
    pub site: SiteId,
    /// An operator's key does not contain its id, because the operator makes up the first one.
    pub id: ApiKeyId,
    pub hash: [u8; 32],
}

impl SentApiKey {
    pub fn parse(key: &str) -> Option<Self> {
        if let Some(rest) = key.trim().strip_prefix(OPERATOR_KEY_PREFIX) {
            let secret = rest.split_once('@').map_or(rest, |(secret, _)| secret);
            let id = ApiKeyId::default();
            return Some(Self { site: SiteId::platform(), id, hash: hash_secret(secret) });
        }

        let (site, rest) = key.trim().strip_prefix(API_KEY_PREFIX)?.split_once('_')?;
        let (id, secret) = rest.split_once('_')?;
        let site = site.parse().ok()?;
        let id = ApiKeyId(id.parse().ok()?);
        Some(Self { site, id, hash: hash_secret(secret) })
    }
}

pub fn has_key_prefix(bearer: &str) -> bool {
    bearer.starts_with(API_KEY_PREFIX) || bearer.starts_with(OPERATOR_KEY_PREFIX)
}

/// The site in which an operator wants to act, as in `fdo_SECRET@tea-shop`.
pub fn find_site_after_operator_key(bearer: &str) -> Option<&str> {
    let (_, site) = bearer.strip_prefix(OPERATOR_KEY_PREFIX)?.split_once('@')?;
    Some(site)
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
