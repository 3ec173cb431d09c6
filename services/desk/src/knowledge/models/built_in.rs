//! A site's switch for the embedding model that the assistant runs itself.

use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use frontdesk_desk_core::knowledge::models::{BuiltInModelState, ModelJob};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_proto::v1::{self, BuiltInModelPhase as Phase};
use serde_json::json;

pub(super) fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(get_built_in_model);
    handlers.add(set_built_in_model);
}

async fn get_built_in_model(
    call: ApiCall,
    _: v1::GetBuiltInModelRequest,
) -> Result<v1::GetBuiltInModelResponse, DeskError> {
    let site = call.desk.store.find_site(call.site()).await?.ok_or(DeskError::NotFound("site"))?;
    let settings = site.value.models;
    let status = call.assistant.read_built_in_model().await?;

    let mut answer = v1::GetBuiltInModelResponse {
        name: status.name,
        is_set_by_operator: status.is_set_by_operator,
        ..Default::default()
    };
    let phase = match status.state {
        _ if settings.embeddings.is_some() => Phase::Replaced,
        _ if !settings.uses_built_in_model && !status.is_set_by_operator => Phase::Off,
        BuiltInModelState::Off | BuiltInModelState::Loading => Phase::Loading,
        BuiltInModelState::Ready => Phase::Ready,
        BuiltInModelState::Downloading { bytes, total_bytes } => {
            answer.downloaded_percent = (100 * bytes / total_bytes.max(1)) as u32;
            Phase::Downloading
        }
        BuiltInModelState::Failed { reason } => {
            answer.failure = reason;
            Phase::Failed
        }
    };
    answer.phase = phase.into();
    Ok(answer)
}

async fn set_built_in_model(
    call: ApiCall,
    request: v1::SetBuiltInModelRequest,
) -> Result<v1::SetBuiltInModelResponse, DeskError> {
    let change = call.desk.change_site_outside_document(call.site(), |config| {
        config.models.uses_built_in_model = request.enabled;
        Ok(((), call.audit_entry(call.site(), json!({ "enabled": request.enabled }))?))
    });
    change.await?;

    let subject = HealthSubject::of_model(call.site(), ModelJob::Embeddings);
    call.desk.store.remove_health_entry(&subject).await?;
    let _also_every_minute = call.assistant.check_built_in_model().await;
    Ok(v1::SetBuiltInModelResponse {})
}
