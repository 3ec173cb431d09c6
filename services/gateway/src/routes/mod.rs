//! Assembles the HTTP routes of all layers.

pub(crate) mod fuzzing;
#[cfg(test)]
mod tests;

use crate::admission::response_headers::default_header_layers;
use crate::admission::route_list::RouteList;
use crate::api::ApiState;
use crate::pages::unknown_paths;
use crate::{admission, api, identity, live, pages};
use axum::Router;
use axum::extract::Request;
use axum::handler::Handler as _;
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::{from_fn, map_request};
use std::sync::Arc;

/// The longest name of the DNS, and a port.
const MAX_HOST_BYTES: usize = 260;

fn routes_of_all_layers(shared: &Arc<ApiState>) -> RouteList {
    api::routes(shared.clone())
        .merge(pages::routes(shared.pages.clone()))
        .merge(live::routes(shared.transports.clone()))
        .merge(identity::routes(shared.identity.clone()))
        .merge(admission::routes(shared.admission.clone()))
}

pub(crate) fn build_http_router(shared: &Arc<ApiState>) -> Router {
    let router = routes_of_all_layers(shared)
        .router
        .fallback_service(pages::help::serve_old_path.with_state(shared.pages.clone()))
        .layer(from_fn(unknown_paths::show_page_if_not_found))
        .layer(map_request(reject_impossible_host))
        .layer(map_request(copy_authority_to_host_header));
    default_header_layers(shared.settings.tls.is_some()).fold(router, Router::layer)
}

/// An answer may repeat the host many times, as a sitemap does.
async fn reject_impossible_host(request: Request) -> Result<Request, StatusCode> {
    let host = request.headers().get(header::HOST).map(HeaderValue::as_bytes).unwrap_or_default();
    let is_possible = host.len() <= MAX_HOST_BYTES
        && host.iter().all(|byte| byte.is_ascii_alphanumeric() || b"-._:[]%".contains(byte));
    if is_possible { Ok(request) } else { Err(StatusCode::BAD_REQUEST) }
}

/// HTTP/2 sends the host in the request's address. This copies it into the `Host` header.
pub(crate) async fn copy_authority_to_host_header(mut request: Request) -> Request {
    let host = request.uri().authority().map(|host| HeaderValue::from_str(host.as_str()));
    if let Some(Ok(host)) = host {
        request.headers_mut().entry(header::HOST).or_insert(host);
    }
    request
}
