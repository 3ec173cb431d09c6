//! The assistant's settings, which reach the owner of a conversation together with the rules.

use crate::ids::QueueId;
use crate::setting_schema::Format;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Assistant")]
pub struct AssistantSettings {
    /// The assistant replies to new conversations before they reach the team.
    pub enabled: bool,
    /// The name that customers see. "Assistant" in their language if absent.
    #[schemars(transform = Format::DisplayName)]
    pub name: Option<String>,
    /// The queues whose conversations it takes. All queues if absent.
    #[schemars(length(max = 256), extend("uniqueItems" = true))]
    pub queues: Vec<QueueId>,
    /// Mails and forms go straight to the team.
    pub chat_only: bool,
    /// The share of right answers, in per cent, that the site's sorted questions must show before
    /// the assistant answers outright. Until then it only offers articles.
    #[schemars(range(min = 50, max = 99))]
    pub precision: u8,
    /// The chat model may use its own words. It can then say things that the team never wrote.
    pub free_wording: bool,
}

impl AssistantSettings {
    pub fn serves_queue(&self, queue: &QueueId) -> bool {
        self.enabled && (self.queues.is_empty() || self.queues.contains(queue))
    }
}

impl Default for AssistantSettings {
    fn default() -> Self {
        Self {
            enabled: false,
            name: None,
            queues: Vec::new(),
            chat_only: false,
            precision: 95,
            free_wording: false,
        }
    }
}
