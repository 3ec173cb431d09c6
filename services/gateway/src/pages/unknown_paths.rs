//! Answers requests for addresses that do not exist: a redirect if only the last slash is missing,
//! a page for people, and JSON for scripts.
//!
//! All links are relative, because a proxy may serve the gateway below a path.

use crate::admission::http_error::HttpError;
use axum::extract::Request;
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Redirect, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_rpc::ApiError;
use ring::digest::{SHA256, digest};

const PAGE_FOLDERS: [&str; 6] = ["call", "demo", "docs", "help", "mailbox", "portal"];

const PAGE_STYLE: &str = ":root{color-scheme:light dark}\
    body{font:1rem/1.6 system-ui,sans-serif;max-width:30rem;margin:20vh auto;padding:0 1.5rem}";

pub(crate) async fn serve_unknown_path(uri: Uri) -> Response {
    let folder = uri.path().strip_prefix('/').filter(|name| PAGE_FOLDERS.contains(name));
    let Some(folder) = folder else {
        return HttpError::from(ApiError::NotFound("this path".into())).into_response();
    };
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    Redirect::temporary(&format!("{folder}/{query}")).into_response()
}

/// A middleware layer that replaces the status 404 with a page if a browser asks for a page.
pub(crate) async fn show_page_if_not_found(request: Request, next: Next) -> Response {
    let page_depth = accepts_html(request.headers())
        .then(|| request.uri().path().matches('/').count().saturating_sub(1));
    let response = next.run(request).await;
    // A help centre has its own page for this.
    let is_page = response.headers().contains_key(header::CONTENT_SECURITY_POLICY);
    match page_depth.filter(|_| !is_page) {
        Some(depth) if response.status() == StatusCode::NOT_FOUND => not_found_page(depth),
        _ => response,
    }
}

fn accepts_html(headers: &HeaderMap) -> bool {
    let accept = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok());
    accept.is_some_and(|types| types.starts_with("text/html"))
}

/// `depth` is the number of folders between the gateway's root and the requested address.
fn not_found_page(depth: usize) -> Response {
    // A hostile address must not make the page much longer than the request.
    let root = "../".repeat(depth.min(32));
    let page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\
         <title>Page not found · Frontdesk</title><style>{PAGE_STYLE}</style><main>\
         <h1>Page not found</h1><p>Frontdesk has no page at this address.</p>\
         <p><a href=\"./{root}\">Open the workspace</a></p></main></html>"
    );
    let style_hash = STANDARD.encode(digest(&SHA256, PAGE_STYLE.as_bytes()));
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{style_hash}'; base-uri 'none'; \
         frame-ancestors 'none'"
    );
    (StatusCode::NOT_FOUND, [(header::CONTENT_SECURITY_POLICY, policy)], Html(page)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn not_found_page_forbids_framing_and_another_base() {
        let page = not_found_page(0);

        let policy = page.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap();
        assert!(policy.ends_with("base-uri 'none'; frame-ancestors 'none'"), "{policy}");
    }
}
