//! Calls OpenAI-compatible endpoints for chat and embeddings. Prompts, answers and keys must never
//! reach a log.

mod embeddings;
mod endpoint_check;
mod provider_models;

pub use crate::built_in::EmbeddingWork;
pub use embeddings::EmbeddingModel;

use crate::built_in::BuiltInModel;
use crate::chat_requests::ChatClient;
use frontdesk_conversation::automation::model_usage::ModelUsage;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::models::{ChatAnswer, ChatPrompt, ModelJob};
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::model_calls::metrics::measure_model_call;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_runtime::outbound::{OutboundClient, OutboundError, OutboundPurpose};
use std::sync::Arc;
use std::time::Duration;

/// A customer waits meanwhile.
const REPORT_DEADLINE: Duration = Duration::from_millis(500);

/// A model's failure is a `Conflict`, so that no caller spends the budget on repetitions.
#[derive(Clone)]
pub struct Models {
    desk: Arc<dyn Desk>,
    client: OutboundClient,
    built_in: Option<BuiltInModel>,
    chat: Arc<ChatClient>,
}

impl Models {
    pub fn new(desk: Arc<dyn Desk>, client: OutboundClient) -> Self {
        Self { desk, chat: Arc::new(ChatClient::new(client.clone())), client, built_in: None }
    }

    pub async fn chat(&self, site: &SiteId, prompt: &ChatPrompt) -> Result<ChatAnswer, ApiError> {
        let access = self
            .desk
            .reserve_model_call(site, ModelJob::Chat, prompt.caller, SystemClock.now())
            .await?;

        let started = tokio::time::Instant::now();
        let mut tokens = 0;
        let call = self.chat.request_chat(site, &access, prompt, &mut tokens);
        let text = self.call_and_report(site, ModelJob::Chat, call).await;

        let usage = ModelUsage { calls: 1, tokens, millis: started.elapsed().as_millis() as u64 };
        let count = self.desk.count_model_usage(site, usage);
        let _calls_stay_limited = with_deadline(REPORT_DEADLINE, "desk", count).await;
        Ok(ChatAnswer { text: text?, usage })
    }

    fn client_of_site(&self, site: &SiteId) -> OutboundClient {
        self.client.for_site(site, OutboundPurpose::Models)
    }

    async fn call_and_report<T>(
        &self,
        site: &SiteId,
        job: ModelJob,
        call: impl Future<Output = Result<T, OutboundError>>,
    ) -> Result<T, ApiError> {
        let answer = measure_model_call(job, call).await;

        let failure = answer.as_ref().err().map(ToString::to_string);
        let report = self.desk.report_model_call(site, job, failure, SystemClock.now());
        let _again_with_the_next_call = with_deadline(REPORT_DEADLINE, "desk", report).await;

        answer.map_err(|error| log_failure(site, &error))
    }
}

fn log_failure(site: &SiteId, error: &OutboundError) -> ApiError {
    let cause = match error {
        OutboundError::StatusWithReason(status, _) => OutboundError::Status(*status),
        other => other.clone(),
    };
    tracing::warn!(event = "assistant.model_failed", %site, error = %cause, "failed to call a model");
    ApiError::Conflict(error.to_problem().into())
}
