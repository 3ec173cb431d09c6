//! Gets vectors from a site's endpoint, or else from the built-in model.

use super::Models;
use crate::built_in::{BuiltInModel, EmbeddingWork, LoadedModel};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::models::{ModelAccess, ModelCaller, ModelJob};
use frontdesk_desk_rpc::model_calls::requests::{read_model_answer, start_model_request};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_runtime::outbound::OutboundClient;
use frontdesk_runtime::outbound::OutboundError::{self, UnusableAnswer};
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;

const TEXTS_IN_A_REQUEST: usize = 64;
const EMBEDDINGS_TIMEOUT: Duration = Duration::from_secs(25);
/// 64 vectors of 4,096 numbers, with 32 bytes for each number.
const MAX_EMBEDDINGS_BYTES: usize = 8 << 20;

/// It keeps the built-in model in memory, so a cache should hold only its id.
#[derive(Clone)]
pub struct EmbeddingModel {
    id: String,
    built_in: Option<Arc<LoadedModel>>,
}

impl EmbeddingModel {
    /// Only vectors of models with the same id can be compared.
    pub fn id(&self) -> &str {
        &self.id
    }

    pub fn is_built_in(&self) -> bool {
        self.built_in.is_some()
    }
}

impl Models {
    pub fn with_built_in_model(self, model: BuiltInModel) -> Self {
        Self { built_in: Some(model), ..self }
    }

    pub(crate) fn built_in_model(&self) -> Result<&BuiltInModel, ApiError> {
        self.built_in.as_ref().ok_or_else(|| ApiError::NotFound("built-in model".into()))
    }

    /// Also `None` while the built-in model loads, and while no desk answers.
    pub async fn embedding_model(&self, site: &SiteId) -> Option<EmbeddingModel> {
        let config = self.desk.find_site_config(site).await.ok()??;
        if let Some(endpoint) = &config.models.embeddings {
            let id = format!("{} at {}", endpoint.model, endpoint.url);
            return Some(EmbeddingModel { id, built_in: None });
        }

        let loaded = self.built_in.as_ref()?.find_for(&config.models)?;
        Some(EmbeddingModel { id: loaded.id().into(), built_in: Some(loaded) })
    }

    /// One vector of length 1 for each text. Only an endpoint uses the site's budget.
    pub async fn embed(
        &self,
        site: &SiteId,
        model: &EmbeddingModel,
        work: EmbeddingWork,
        texts: &[String],
    ) -> Result<Vec<Vec<f32>>, ApiError> {
        if let Some(loaded) = &model.built_in {
            return loaded.embed(work, texts).await.map_err(|error| {
                tracing::warn!(event = "assistant.embedding_failed", %site, %error, "failed to embed texts, matching by letters");
                ApiError::Conflict(UnusableAnswer.to_problem().into())
            });
        }

        let vectors = self.embed_at_endpoint(site, ModelCaller::Assistant, texts).await?;
        // The caller would store the vectors of a new endpoint under the id of the old one.
        if self.embedding_model(site).await.is_none_or(|current| current.id != model.id) {
            return Err(ApiError::InvalidState("the embedding model has changed".into()));
        }
        Ok(vectors)
    }

    pub(super) async fn embed_at_endpoint(
        &self,
        site: &SiteId,
        caller: ModelCaller,
        texts: &[String],
    ) -> Result<Vec<Vec<f32>>, ApiError> {
        let job = ModelJob::Embeddings;
        let client = self.client_of_site(site);
        let mut vectors = Vec::new();
        for texts in texts.chunks(TEXTS_IN_A_REQUEST) {
            let access = self.desk.reserve_model_call(site, job, caller, SystemClock.now()).await?;
            let call = request_embeddings(&client, &access, texts);
            vectors.extend(self.call_and_report(site, job, call).await?);
        }
        Ok(vectors)
    }
}

#[derive(Deserialize)]
struct EmbeddingsAnswer {
    data: Vec<IndexedEmbedding>,
}

#[derive(Deserialize)]
struct IndexedEmbedding {
    #[serde(default)]
    index: usize,
    embedding: Vec<f32>,
}

/// Makes one request.
async fn request_embeddings(
    client: &OutboundClient,
    access: &ModelAccess,
    texts: &[String],
) -> Result<Vec<Vec<f32>>, OutboundError> {
    let body = json!({ "model": access.model, "input": texts });
    let request = start_model_request(client, access, "embeddings")?
        .header("content-type", "application/json")
        .body(body.to_string());
    let bytes = read_model_answer(
        client,
        access,
        request.timeout(EMBEDDINGS_TIMEOUT),
        MAX_EMBEDDINGS_BYTES,
    )
    .await?;
    let EmbeddingsAnswer { mut data } =
        serde_json::from_slice(&bytes).map_err(|_| UnusableAnswer)?;
    data.sort_by_key(|item| item.index);
    let normalize = |IndexedEmbedding { embedding, .. }: &IndexedEmbedding| {
        let length = embedding.iter().map(|x| x * x).sum::<f32>().sqrt();
        let is_usable = length.is_normal() && embedding.len() == data[0].embedding.len();
        is_usable.then(|| embedding.iter().map(|x| x / length).collect::<Vec<_>>())
    };
    let vectors: Option<Vec<_>> = data.iter().map(normalize).collect();
    vectors.filter(|vectors| vectors.len() == texts.len()).ok_or(UnusableAnswer)
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_desk_fakes::ScriptedModel;

    #[tokio::test]
    async fn embeddings_are_normalized_and_need_an_allowed_address() {
        let endpoint = ScriptedModel::start().await;
        let client = OutboundClient::new(Vec::new(), None).unwrap().for_operator();
        let access = endpoint.access("words");
        let texts = ["a b".into(), "c".into()];
        let vectors = request_embeddings(&client, &access, &texts).await.unwrap();
        assert!((vectors[0].iter().map(|x| x * x).sum::<f32>() - 1.0).abs() < 1e-5);
        let public_only = OutboundClient::new(Vec::new(), None).unwrap();
        let rejection = request_embeddings(&public_only, &access, &texts).await;
        assert_eq!(rejection, Err(OutboundError::RejectedAddress));
    }
}
