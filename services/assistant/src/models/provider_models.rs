//! Asks a provider which models it has, because any name that we ship would be retired one day.

use super::Models;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::models::ModelAccess;
use frontdesk_desk_rpc::model_calls::requests::{read_model_answer, start_model_list_request};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::{OutboundClient, OutboundError};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::time::Duration;

/// A marketplace describes hundreds of models, each with a few kilobytes.
const MAX_LIST_BYTES: usize = 4 << 20;
const MAX_NAMES: usize = 1_000;
const MAX_NAME_BYTES: usize = 500;
const LIST_DEADLINE: Duration = Duration::from_secs(15);

#[derive(Deserialize)]
struct ProviderModelList {
    data: Vec<ProviderModel>,
}

#[derive(Deserialize)]
struct ProviderModel {
    id: String,
}

impl Models {
    /// A failure stays out of Health, because the site may not use this provider at all.
    pub async fn list_provider_models(
        &self,
        site: &SiteId,
        provider: &ModelAccess,
    ) -> Result<Vec<String>, ApiError> {
        let client = self.client_of_site(site);
        let names =
            tokio::time::timeout(LIST_DEADLINE, request_model_names(&client, provider)).await;
        let names = names.unwrap_or(Err(OutboundError::TimedOut));
        names.map_err(|error| ApiError::Conflict(error.to_problem().into()))
    }
}

async fn request_model_names(
    client: &OutboundClient,
    provider: &ModelAccess,
) -> Result<Vec<String>, OutboundError> {
    let request = start_model_list_request(client, provider)?;
    let body = read_model_answer(client, provider, request, MAX_LIST_BYTES).await?;
    let list: ProviderModelList =
        serde_json::from_slice(&body).map_err(|_| OutboundError::UnusableAnswer)?;

    let names = list.data.into_iter().map(|model| model.id);
    let usable = names.filter(|name| (1..=MAX_NAME_BYTES).contains(&name.len())).take(MAX_NAMES);
    Ok(Vec::from_iter(BTreeSet::from_iter(usable)))
}
