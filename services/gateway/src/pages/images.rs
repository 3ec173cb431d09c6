//! The logo and team picture of a site, and the pictures of its agents. Any page may show them.

use super::state::PagesState;
use crate::admission::http_error::HttpError;
use axum::extract::{Path, State};
use axum::http::{HeaderName, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::sites::images::{ImageId, ImageKey, image_media_type};
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(crate) async fn serve_image(
    State(shared): State<Arc<PagesState>>,
    Path(id): Path<String>,
) -> Result<Response, HttpError> {
    let not_found = || ApiError::NotFound("image".into());
    let id: ImageId = id.parse().map_err(|_| not_found())?;
    let uploads = &shared.images.uploads;
    let content = match uploads.get(&id) {
        None => {
            let stored = load_image(&shared, ImageKey::Uploaded(id)).await?;
            stored.inspect(|content| uploads.put(id, content.clone()))
        }
        cached => cached,
    };

    let cache_control = "public, max-age=31536000, immutable";
    Ok(image_response(content.ok_or_else(not_found)?, cache_control))
}

/// Answers 204 without a picture, because browsers would log a 404 on every page of the site.
pub(crate) async fn serve_agent_picture(
    State(shared): State<Arc<PagesState>>,
    Path((site, agent)): Path<(String, String)>,
) -> Result<Response, HttpError> {
    let site: SiteId = site.parse()?;
    let agent: AgentId = agent.parse()?;
    let content = match shared.deps.find_account(&site, agent).await? {
        Some(account) if !account.disabled => {
            let load = load_image(&shared, ImageKey::AgentPicture(agent));
            shared.images.agent_pictures.get_or_load(agent, |_| Some(site), load).await?
        }
        _ => None,
    };
    Ok(image_response(content.unwrap_or_default(), "public, max-age=300"))
}

async fn load_image(shared: &PagesState, key: ImageKey) -> Result<Option<Bytes>, ApiError> {
    let stored = shared.deps.desk.find_image(key).await?;
    Ok(stored.map(Bytes::from))
}

fn image_response(content: Bytes, cache_control: &'static str) -> Response {
    let headers = [
        (header::CACHE_CONTROL, cache_control),
        (HeaderName::from_static("cross-origin-resource-policy"), "cross-origin"),
    ];
    match image_media_type(&content) {
        Some(media_type) => {
            (headers, [(header::CONTENT_TYPE, media_type)], content).into_response()
        }
        None => (StatusCode::NO_CONTENT, headers).into_response(),
    }
}
