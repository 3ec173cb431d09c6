//! Calls OpenAI-compatible endpoints for chat and embeddings. Prompts, answers and keys must never
//! reach a log.

mod embeddings;

pub use crate::built_in::EmbeddingWork;
pub use embeddings::EmbeddingModel;

use crate::built_in::BuiltInModel;
use crate::chat_requests::ChatClient;
use frontdesk_core::ids::SiteId;
use frontdesk_core::model_usage::ModelUsage;
use frontdesk_core::problem;
use frontdesk_desk_core::assistant::{ModelTurn, is_model_step};
use frontdesk_desk_core::models::{ChatAnswer, ChatPrompt, ModelJob};
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::model_calls::metrics::measure_model_call;
use frontdesk_desk_rpc::model_calls::speech::request_transcription;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_runtime::outbound::{OutboundClient, OutboundError};
use std::sync::Arc;
use std::time::Duration;

/// A customer waits meanwhile.
const REPORT_DEADLINE: Duration = Duration::from_millis(500);
/// Announces 64,000 bytes of sound: two seconds of one channel, with 16 bits at 16 kHz.
const WAV_HEADER: &[u8] = b"RIFF\x24\xfa\0\0WAVEfmt \x10\0\0\0\x01\0\x01\0\x80\x3e\0\0\0\x7d\0\0\
    \x02\0\x10\0data\0\xfa\0\0";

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

    pub async fn test(&self, site: &SiteId, job: ModelJob) -> Result<(), ApiError> {
        let prompt = ModelTurn::sample_prompt();
        match job {
            ModelJob::Chat => match is_model_step(&self.chat(site, &prompt).await?.text) {
                true => Ok(()),
                false => Err(ApiError::Conflict(problem::model_returns_no_step().into())),
            },
            ModelJob::Embeddings => {
                self.embed_at_endpoint(site, prompt.caller, &["Hello".into()]).await.map(drop)
            }
            ModelJob::Speech => {
                let access = self
                    .desk
                    .reserve_model_call(site, job, prompt.caller, SystemClock.now())
                    .await?;
                let silence = [WAV_HEADER, &[0; 64_000]].concat();
                let timeout = Duration::from_secs(25);
                let call =
                    request_transcription(&self.client, &access, "audio/wav", &silence, timeout);
                self.call_and_report(site, job, call).await.map(drop)
            }
        }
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
