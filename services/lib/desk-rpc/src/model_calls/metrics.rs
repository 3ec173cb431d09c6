//! Counts and times the calls of models.

use frontdesk_desk_core::knowledge::models::ModelJob;
use frontdesk_runtime::outbound::OutboundError;
use frontdesk_telemetry::metric_catalog;
use tokio::time::Instant;

pub async fn measure_model_call<T>(
    job: ModelJob,
    call: impl Future<Output = Result<T, OutboundError>>,
) -> Result<T, OutboundError> {
    let started = Instant::now();
    let answer = call.await;

    let model = match job {
        ModelJob::Chat => "chat",
        ModelJob::Embeddings => "embeddings",
        ModelJob::Speech => "speech",
    };
    let outcome = match &answer {
        Ok(_) => "ok",
        Err(OutboundError::Status(_) | OutboundError::StatusWithReason(..)) => "rejected",
        Err(OutboundError::TimedOut) => "timed_out",
        Err(OutboundError::RejectedAddress | OutboundError::Unreachable(_)) => "unreachable",
        Err(OutboundError::UnusableAnswer) => "unusable",
    };
    metric_catalog::MODEL_CALLS.with_labels([model, outcome]).increment(1);
    metric_catalog::MODEL_CALL_SECONDS.with_labels([model]).record(started.elapsed());
    answer
}
