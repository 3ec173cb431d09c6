//! Sends a small request to a site's endpoint, so that an administrator sees whether it works.

use super::Models;
use frontdesk_core::ids::SiteId;
use frontdesk_core::problem;
use frontdesk_desk_core::knowledge::assistant::{ModelTurn, is_model_step};
use frontdesk_desk_core::knowledge::models::ModelJob;
use frontdesk_desk_rpc::model_calls::speech::request_transcription;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use std::time::Duration;

/// Announces 64,000 bytes of sound: two seconds of one channel, with 16 bits at 16 kHz.
const WAV_HEADER: &[u8] = b"RIFF\x24\xfa\0\0WAVEfmt \x10\0\0\0\x01\0\x01\0\x80\x3e\0\0\0\x7d\0\0\
    \x02\0\x10\0data\0\xfa\0\0";

impl Models {
    pub async fn test(&self, site: &SiteId, job: ModelJob) -> Result<(), ApiError> {
        let mut prompt = ModelTurn::sample_prompt();
        match job {
            ModelJob::Chat => {
                // A model that is too slow for a customer must not pass. The sample's own time is
                // the most that this call has.
                if let Some(config) = self.desk.find_site_config(site).await? {
                    let step_ms = u64::from(config.rules.assistant.step_timeout_seconds) * 1_000;
                    prompt.timeout_ms = prompt.timeout_ms.min(step_ms);
                }
                if is_model_step(&self.chat(site, &prompt).await?.text) {
                    Ok(())
                } else {
                    Err(ApiError::Conflict(problem::model_returns_no_step().into()))
                }
            }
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
                let client = self.client_of_site(site);
                let call = request_transcription(&client, &access, "audio/wav", &silence, timeout);
                self.call_and_report(site, job, call).await.map(drop)
            }
        }
    }
}
