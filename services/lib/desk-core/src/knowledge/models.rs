//! The language models of a site, behind OpenAI-compatible endpoints. The site's document does not
//! contain them, so an API key that applies a document cannot send conversations elsewhere.

use frontdesk_conversation::automation::model_usage::ModelUsage;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ModelSettings {
    pub chat: Option<ModelEndpoint>,
    pub embeddings: Option<ModelEndpoint>,
    /// An endpoint for `embeddings` takes precedence.
    pub uses_built_in_model: bool,
    pub speech: Option<ModelEndpoint>,
    /// Requests to all models together, from midnight in UTC.
    pub daily_calls: u32,
    /// The chat model may read and write this many tokens a day.
    pub daily_tokens: u32,
    /// The chat model may take this many minutes a day.
    pub daily_minutes: u32,
}

impl Default for ModelSettings {
    fn default() -> Self {
        Self {
            chat: None,
            embeddings: None,
            uses_built_in_model: false,
            speech: None,
            daily_calls: 2_000,
            daily_tokens: 10_000_000,
            daily_minutes: 600,
        }
    }
}

impl ModelSettings {
    /// Visitors cannot use up the last quarter.
    pub fn daily_budget_for(&self, caller: ModelCaller) -> ModelUsage {
        let share = |whole: u64| match caller {
            ModelCaller::Staff => whole,
            ModelCaller::Assistant => whole - whole / 4,
        };
        ModelUsage {
            calls: share(self.daily_calls.into()),
            tokens: share(self.daily_tokens.into()),
            millis: share(u64::from(self.daily_minutes) * 60_000),
        }
    }

    pub fn endpoint_mut(&mut self, job: ModelJob) -> &mut Option<ModelEndpoint> {
        match job {
            ModelJob::Chat => &mut self.chat,
            ModelJob::Embeddings => &mut self.embeddings,
            ModelJob::Speech => &mut self.speech,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum ModelJob {
    Chat,
    Embeddings,
    Speech,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum ModelCaller {
    Staff,
    /// Everything that a visitor can cause, including the matcher's embeddings.
    Assistant,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ModelEndpoint {
    /// Such as `https://api.example.com/v1`, without a slash at the end.
    pub url: String,
    pub model: String,
    pub encrypted_key: Option<Vec<u8>>,
}

/// The embedding model that runs inside Frontdesk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct BuiltInModelStatus {
    pub name: String,
    /// The model then serves sites without their asking.
    pub is_set_by_operator: bool,
    pub state: BuiltInModelState,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum BuiltInModelState {
    Off,
    Downloading { bytes: u64, total_bytes: u64 },
    Loading,
    Ready,
    Failed { reason: String },
}

/// Has no `Debug`, because the key must never be logged.
#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ModelAccess {
    pub url: String,
    pub model: String,
    /// Empty if the endpoint needs none.
    pub api_key: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ChatPrompt {
    pub caller: ModelCaller,
    /// Frontdesk's own words. The texts of customers and articles belong in `input`.
    pub instructions: String,
    pub input: String,
    pub max_tokens: u32,
    pub timeout_ms: u64,
    /// The form of the answer. An endpoint may ignore it.
    pub json_schema: Option<String>,
}

impl ChatPrompt {
    pub fn new(instructions: impl Into<String>, input: impl Into<String>) -> Self {
        let instructions = instructions.into();
        let input = input.into();
        let caller = ModelCaller::Staff;
        Self { caller, instructions, input, max_tokens: 500, timeout_ms: 12_000, json_schema: None }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ChatAnswer {
    pub text: String,
    pub usage: ModelUsage,
}
