//! Writes down the voice messages of customers, on every channel. The recording stays playable
//! whatever the speech model does, and its words must never reach a log.

use crate::CourierContext;
use crate::follow::{
    BatchOutcome, CourierJob, EventBatch, Pace, Subscriber, SubscriberProfile, SubscriberStart,
    WorkPlace,
};
use crate::shared::conversations::submit_unless_erased;
use crate::shared::files::read_file;
use frontdesk_conversation::{Attachment, Command, Event, EventBody};
use frontdesk_core::ids::Seq;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_core::principal::ParticipantKind;
use frontdesk_desk_core::knowledge::models::{ModelCaller, ModelJob};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_rpc::checked_attachments::is_scan_pending;
use frontdesk_desk_rpc::model_calls::metrics::measure_model_call;
use frontdesk_desk_rpc::model_calls::speech::request_transcription;
use frontdesk_macros::async_impl;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::outbound::{OutboundClient, OutboundError, OutboundPurpose};
use std::sync::Arc;
use std::time::Duration;

const DEADLINE: Duration = Duration::from_secs(90);
/// Each one spends a call of the site's budget.
const MAX_RETRIES: u32 = 3;
/// Hosted services take no more.
const MAX_RECORDING_BYTES: u32 = 25_000_000;
/// A short recording also takes a call from the site's budget.
const MIN_COUNTED_BYTES: u32 = 512 * 1024;

#[derive(Clone)]
pub(crate) struct VoiceJob {
    pub(crate) context: CourierContext,
    pub(crate) client: OutboundClient,
}

impl CourierJob for VoiceJob {
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        if site.models.speech.is_some() { vec![Arc::new(self.clone())] } else { Vec::new() }
    }
}

#[async_impl]
impl Subscriber for VoiceJob {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: "voice".into(),
            kind: "voice",
            pace: Pace::Prompt,
            runs_in: WorkPlace::SiteOwner,
            start: SubscriberStart::WhenAdded,
            // Each one may hold a recording in memory.
            max_concurrency: 4,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        for event in batch.events.iter().filter(|e| e.by.kind == ParticipantKind::Visitor) {
            if let failure @ Err(_) = self.transcribe_message(batch, event).await {
                let cursor = Seq::new(event.seq.get() - 1);
                return BatchOutcome { cursor, ..BatchOutcome::done_or_retried(batch, failure) };
            }
        }
        BatchOutcome::done(batch)
    }
}

fn speaker_and_cost(batch: &EventBatch, file: &Attachment) -> (Requester, u64) {
    let speaker = batch.site.remote_requester().with_person(batch.summary.visitor.id);
    (speaker, file.size.max(MIN_COUNTED_BYTES).into())
}

impl VoiceJob {
    async fn transcribe_message(&self, batch: &EventBatch, event: &Event) -> Result<(), ApiError> {
        let EventBody::Message { attachments, .. } = &event.body else { return Ok(()) };
        for file in attachments.iter().filter(|file| file.media_type.starts_with("audio/")) {
            let call = with_deadline(DEADLINE, "speech model", self.transcribe_file(batch, file));
            let words = match call.await {
                Ok(words) => words,
                // Waiting for the virus scanner costs no call of the model, so it has no limit.
                Err(error)
                    if is_scan_pending(&error)
                        || error.is_retryable() && batch.attempts < MAX_RETRIES =>
                {
                    // The next attempt pays again.
                    let (speaker, cost) = speaker_and_cost(batch, file);
                    self.context.budgets.refund_budget(Resource::TranscribedBytes, &speaker, cost);
                    return Err(error);
                }
                Err(error) => {
                    tracing::warn!(
                        event = "courier.transcription_failed",
                        site = %batch.site.id,
                        %error,
                        "failed to transcribe a voice message, leaving it without text"
                    );
                    String::new()
                }
            };
            let command = Command::for_transcription(event.seq, file.id, &words);
            submit_unless_erased(&self.context, event.conversation, command).await?;
        }
        Ok(())
    }

    async fn transcribe_file(
        &self,
        batch: &EventBatch,
        file: &Attachment,
    ) -> Result<String, ApiError> {
        let context = &self.context;
        let site = &batch.site.id;
        let (speaker, cost) = speaker_and_cost(batch, file);
        if file.size > MAX_RECORDING_BYTES
            || context.budgets.spend_budget(Resource::TranscribedBytes, &speaker, cost).is_err()
        {
            return Ok(String::new());
        }

        let bytes = read_file(context, site, file.id).await?;
        let access = context
            .desk
            .reserve_model_call(site, ModelJob::Speech, ModelCaller::Assistant, batch.now)
            .await?;
        let client = self.client.for_site(site, OutboundPurpose::Models);
        let call = request_transcription(&client, &access, &file.media_type, &bytes, DEADLINE);
        let answer = measure_model_call(ModelJob::Speech, call).await;

        let subject = HealthSubject::of_model(site, ModelJob::Speech);
        let failure = answer.as_ref().err().map(ToString::to_string);
        context.store.report_attempt(&subject, failure, batch.now).await;
        match answer {
            Err(error @ (OutboundError::Status(..429) | OutboundError::UnusableAnswer)) => {
                Err(ApiError::InvalidState(error.to_string()))
            }
            other => other.map_err(|error| ApiError::unavailable(error.to_string())),
        }
    }
}
