//! Arguments and answers of the desk's calls about API keys. The keys themselves never leave the
//! gateway; only their hashes do.

use super::SignInTimeAndAddress;
use frontdesk_core::identity::sign_in_settings::{ApiKeyId, ApiKeyRecord, ApiKeyScope};
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::site::AgentAccount;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewApiKey {
    /// The name of a bot, or the id or address of its account.
    pub bot: String,
    /// Used only if the account is created, like `capacity`.
    pub queues: Vec<QueueId>,
    pub capacity: u32,
    pub scopes: BTreeSet<ApiKeyScope>,
    pub key_hash: [u8; 32],
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKeySignIn {
    pub site: SiteId,
    pub key_id: ApiKeyId,
    pub key_hash: [u8; 32],
    pub origin: SignInTimeAndAddress,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKeyWithAccount {
    pub key: ApiKeyRecord,
    pub account: AgentAccount,
}
