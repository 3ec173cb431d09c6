//! `GET /v1/images/{id}`: the logo or team picture of a site. Any page may show it.

use super::error::HttpError;
use crate::gateway_state::{CALL_DEADLINE, GatewayState, with_deadline};
use axum::extract::{Path, State};
use axum::http::{HeaderName, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use frontdesk_core::site_images::{ImageId, ImageKey, image_media_type};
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

/// Keeps the requests of visitors away from the desk. The oldest entry comes first.
#[derive(Default)]
pub(crate) struct ImageCache(Mutex<VecDeque<(ImageId, Instant, Bytes)>>);

impl ImageCache {
    fn find_image(&self, id: ImageId) -> Option<Bytes> {
        let mut images = self.0.lock();
        images.retain(|(_, loaded_at, _)| loaded_at.elapsed() < MAX_CACHED_IMAGE_AGE);
        images.iter().find(|(known, ..)| *known == id).map(|(.., content)| content.clone())
    }

    fn add_image(&self, id: ImageId, content: Bytes) {
        let mut images = self.0.lock();
        images.retain(|(known, ..)| *known != id);
        if images.len() >= MAX_CACHED_IMAGES {
            images.pop_front();
        }
        images.push_back((id, Instant::now(), content));
    }
}

pub(super) async fn serve_image(
    State(shared): State<Arc<GatewayState>>,
    Path(id): Path<String>,
) -> Result<Response, HttpError> {
    let not_found = || ApiError::NotFound("image".into());
    let id: ImageId = id.parse().map_err(|_| not_found())?;
    let content = match shared.images.find_image(id) {
        Some(content) => content,
        None => {
            let call = shared.deps.desk.find_image(ImageKey::Uploaded(id));
            let stored = with_deadline(CALL_DEADLINE, "desk", call).await?;
            let content = Bytes::from(stored.ok_or_else(not_found)?);
            shared.images.add_image(id, content.clone());
            content
        }
    };
    let headers = [
        (header::CONTENT_TYPE, image_media_type(&content).ok_or_else(not_found)?),
        (header::CACHE_CONTROL, "public, max-age=31536000, immutable"),
        (HeaderName::from_static("cross-origin-resource-policy"), "cross-origin"),
    ];
    Ok((headers, content).into_response())
}
