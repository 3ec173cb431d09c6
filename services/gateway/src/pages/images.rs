//! The logo and team picture of a site, and the pictures of its agents. Any page may show them.

use crate::admission::http_error::HttpError;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::pages::PagesState;
use axum::extract::{Path, State};
use axum::http::{HeaderName, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::site::images::{ImageId, ImageKey, image_media_type};
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// At most 16 MiB.
const MAX_CACHED_IMAGES: usize = 64;
/// A removed image is served for at most this time.
const MAX_CACHED_IMAGE_AGE: Duration = Duration::from_secs(600);
/// Other gateways serve an agent's previous picture for at most this time.
const MAX_CACHED_PICTURE_AGE: Duration = Duration::from_secs(10);

/// Keeps the requests of visitors away from the desk. The oldest entry comes first.
#[derive(Default)]
pub(crate) struct ImageCache(Mutex<VecDeque<(ImageKey, Instant, Bytes)>>);

impl ImageCache {
    fn find_image(&self, id: ImageKey) -> Option<Bytes> {
        let mut images = self.0.lock();
        images.retain(|(key, loaded_at, _)| match key {
            ImageKey::Uploaded(_) => loaded_at.elapsed() < MAX_CACHED_IMAGE_AGE,
            ImageKey::AgentPicture(_) => loaded_at.elapsed() < MAX_CACHED_PICTURE_AGE,
        });
        images.iter().find(|(known, ..)| *known == id).map(|(.., content)| content.clone())
    }

    pub(crate) fn remove_image(&self, id: ImageKey) {
        self.0.lock().retain(|(known, ..)| *known != id);
    }

    fn add_image(&self, id: ImageKey, content: Bytes) {
        let mut images = self.0.lock();
        images.retain(|(known, ..)| *known != id);
        if images.len() >= MAX_CACHED_IMAGES {
            images.pop_front();
        }
        images.push_back((id, Instant::now(), content));
    }
}

pub(crate) async fn serve_image(
    State(shared): State<Arc<PagesState>>,
    Path(id): Path<String>,
) -> Result<Response, HttpError> {
    let not_found = || ApiError::NotFound("image".into());
    let id: ImageId = id.parse().map_err(|_| not_found())?;
    let content = load_image(&shared, ImageKey::Uploaded(id)).await?;
    let cache_control = "public, max-age=31536000, immutable";
    Ok(image_response(content.ok_or_else(not_found)?, cache_control))
}

/// Answers 204 without a picture, because browsers would log a 404 on every page of the site.
pub(crate) async fn serve_agent_picture(
    State(shared): State<Arc<PagesState>>,
    Path((site, agent)): Path<(String, String)>,
) -> Result<Response, HttpError> {
    let (site, agent): (SiteId, AgentId) = (site.parse()?, agent.parse()?);
    let content = match shared.deps.find_account(&site, agent).await? {
        Some(account) if !account.disabled => {
            load_image(&shared, ImageKey::AgentPicture(agent)).await?
        }
        _ => None,
    };
    Ok(image_response(content.unwrap_or_default(), "public, max-age=300"))
}

async fn load_image(shared: &PagesState, key: ImageKey) -> Result<Option<Bytes>, ApiError> {
    if let Some(content) = shared.images.find_image(key) {
        return Ok(Some(content));
    }
    let stored = with_deadline(CALL_DEADLINE, "desk", shared.deps.desk.find_image(key)).await?;
    Ok(stored.map(Bytes::from).inspect(|content| shared.images.add_image(key, content.clone())))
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
