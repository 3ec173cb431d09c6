//! The parts that only a message from a messenger has.

use serde::{Deserialize, Serialize};

/// The product or advertisement from which a customer writes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageReferral {
    pub source: ReferralSource,
    /// The platform's id. It may be empty, like the title and the URL.
    pub id: String,
    pub title: String,
    pub url: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReferralSource {
    Product,
    Ad,
    /// A post, or a link that opens the chat.
    Link,
}

/// False for the channels that Frontdesk has without an adapter.
pub fn is_messenger(channel: &str) -> bool {
    !matches!(channel, "" | "web" | "email" | "form")
}
