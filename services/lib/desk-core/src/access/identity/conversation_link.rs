//! Links in emails, which open one conversation without an account. Only a hash of a link's secret
//! is stored.

use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

/// Each email has a new link, so this time counts from the last email.
pub const CONVERSATION_LINK_LIFETIME: Millis = Millis::from_mins(90 * 24 * 60);

/// It names no person. An erased conversation rejects its links.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ConversationLink {
    pub site: SiteId,
    pub conversation: ConversationId,
    pub expires_at: Timestamp,
}
