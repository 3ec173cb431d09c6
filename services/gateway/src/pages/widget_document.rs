//! `GET /v1/widget/{key}`: what the widget needs before it connects. Every page of a site loads it.
//!
//! Anybody can read it, so it must contain no secret. The gateway notes which origins ask, and
//! nothing about the visitors.

use super::state::PagesState;
use crate::admission::http_error::HttpError;
use crate::identity::auth::MAX_SITE_KEY_BYTES;
use crate::identity::page_origins::CallingPage;
use crate::pages::built_pages::has_matching_etag;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::identity::page_origins::PageOrigin;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(crate) async fn serve_widget_document(
    State(shared): State<Arc<PagesState>>,
    Path(key): Path<String>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let unknown_key = || ApiError::NotFound("a site with this key".into());
    if key.len() > MAX_SITE_KEY_BYTES {
        return Err(unknown_key().into());
    }

    let site = shared.deps.desk.find_site_by_widget_key(&key).await?.ok_or_else(unknown_key)?;
    shared.admit_site(&site)?;
    let page = CallingPage::from_headers(&headers).filter(|page| !page.is_served_by_gateway());
    if let Some(page) = &page {
        report_origin(&shared, &site.id, &page.origin);
    }

    let document = shared.widget_documents.find_or_encode(&site, shared.now())?;
    let answer_headers = [
        (header::CONTENT_TYPE, "application/json"),
        (header::ETAG, document.etag.as_str()),
        // A saved change must show on the next page.
        (header::CACHE_CONTROL, "no-cache"),
    ];
    Ok(match has_matching_etag(&headers, &document.etag) {
        true => (StatusCode::NOT_MODIFIED, answer_headers).into_response(),
        false => (answer_headers, document.json.clone()).into_response(),
    })
}

/// The page does not wait for the desk. A lost report is repeated with a later request.
fn report_origin(shared: &PagesState, site: &SiteId, origin: &PageOrigin) {
    if origin.is_opaque() || !shared.widget_documents.remember_origin_if_due(site, origin) {
        return;
    }
    let desk = shared.deps.desk.clone();
    let site = site.clone();
    let origin = origin.to_string();
    let now = shared.now();
    shared.tasks.spawn("gateway.report_origin", async move {
        if let Err(error) = desk.record_seen_origin(&site, &origin, now).await {
            tracing::debug!(%site, %origin, %error, "failed to record the origin of a page");
        }
    });
}
