//! Links with which a person chooses the password of an account. Only a hash of a link's token is
//! stored.

use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

/// SHA-256 of a link's token. The token is random, so a slow hash would add nothing.
pub type LinkTokenHash = [u8; 32];

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum LinkPurpose {
    Invitation,
    Reset,
}

impl LinkPurpose {
    pub const fn link_lifetime(self) -> Millis {
        match self {
            Self::Invitation => Millis::from_mins(7 * 24 * 60),
            Self::Reset => Millis::from_mins(24 * 60),
        }
    }
}

/// An account has at most one with a creator and one without.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct PasswordLinkRecord {
    pub site: SiteId,
    pub account: AgentId,
    pub token_hash: LinkTokenHash,
    pub purpose: LinkPurpose,
    /// `None` if somebody has asked for a new password, which anybody may do.
    pub creator: Option<AgentId>,
    /// The account's generation when the link was made. Anything that ends the account's tokens
    /// therefore ends the link too.
    pub token_generation: u32,
    pub expires_at: Timestamp,
}
