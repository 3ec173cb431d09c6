//! The assistant's settings, which reach the owner of a conversation together with the rules.

use crate::automation::model_usage::ModelUsage;
use frontdesk_core::ids::QueueId;
use frontdesk_core::setting_schema::{Format, MaxBytes};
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
    /// It also replies to new emails and forms, but only with a sure answer or an action. Otherwise
    /// they go straight to the team.
    pub answers_email: bool,
    /// The share of outright answers, in per cent, that should be right. The assistant only offers
    /// articles until the sorted questions show that it reaches this share.
    #[schemars(range(min = 50, max = 99))]
    pub precision: u8,
    /// It answers outright when it is sure, even if the sorted questions do not show that it
    /// reaches `precision`. On a new site, up to four of ten such answers are wrong.
    pub answers_without_proof: bool,
    /// The chat model may use its own words. It can then say things that the team never wrote.
    pub free_wording: bool,
    /// The team's instructions for the chat model, such as when to call a person.
    #[schemars(transform = MaxBytes(8_000))]
    pub guidance: Option<String>,
    /// After so many steps of the chat model in one request, the assistant calls a person.
    #[schemars(range(min = 1, max = 200))]
    pub max_steps: u32,
    /// The tokens that the chat model may read and write in one request.
    #[schemars(range(min = 1_000, max = 10_000_000))]
    pub max_tokens: u32,
    /// The seconds that all steps of the chat model may take in one request.
    #[schemars(range(min = 5, max = 3_600))]
    pub max_seconds: u32,
    /// The seconds that a customer waits for one step of the chat model.
    #[schemars(range(min = 5, max = 55))]
    pub step_timeout_seconds: u8,
}

impl AssistantSettings {
    pub fn request_budget(&self) -> ModelUsage {
        ModelUsage {
            calls: self.max_steps.into(),
            tokens: self.max_tokens.into(),
            millis: u64::from(self.max_seconds) * 1_000,
        }
    }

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
            answers_email: false,
            precision: 90,
            answers_without_proof: false,
            free_wording: false,
            guidance: None,
            max_steps: 40,
            max_tokens: 300_000,
            max_seconds: 300,
            step_timeout_seconds: 14,
        }
    }
}
