//! The embedded web pages, with a policy that lets no foreign code run in them.

use super::state::PagesState;
use crate::admission::http_error::{HttpError, json_response};
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_rpc::ApiError;
use ring::signature::Ed25519KeyPair;
use serde_json::json;
use std::sync::Arc;

/// Pages load resources only from the gateway and connect only to it.
pub(super) const PAGE_CSP: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self' blob: data:; font-src 'self'; media-src 'self' blob: data:; \
    connect-src 'self'; frame-src 'self'; manifest-src 'self'; worker-src 'self'; \
    base-uri 'none'; form-action 'none'; object-src 'none'";

pub(crate) async fn serve_demo_file(
    State(shared): State<Arc<PagesState>>,
    uri: Uri,
    headers: HeaderMap,
) -> Response {
    match &shared.settings.demo {
        Some(_) => serve_web_file(uri, headers).await,
        None => page_not_found(),
    }
}

/// The configuration of the demo shop's widget, and of the sample app.
pub(crate) async fn serve_demo_config(State(shared): State<Arc<PagesState>>) -> Response {
    let Some(demo) = &shared.settings.demo else { return page_not_found() };
    let mut site_key = demo.site_key.clone();
    if site_key.is_empty() {
        let sites = shared.deps.desk.list_site_configs().await;
        match sites.map(|sites| sites.into_iter().find(|site| !site.id.is_platform())) {
            Ok(Some(site)) => site_key.clone_from(&site.widget_key),
            Ok(None) => return page_not_found(),
            Err(error) => return HttpError::from(error).into_response(),
        }
    }
    let has_mailbox = shared.settings.mailbox_key.is_some();
    let sign = |id, name, email| sign_demo_customer(&shared, id, name, email).unwrap_or_default();
    let config = json!({
        "siteKey": site_key,
        "hasMailbox": has_mailbox,
        "customerJwt": sign("demo-robin", "Robin Hale", "robin.hale@post.example"),
        "buyerJwt": sign("demo-noor", "Noor Haddad", "noor.haddad@post.example"),
    });
    json_response(StatusCode::OK, &config)
}

/// Anybody gets this JWT, so no claim may come from the request.
fn sign_demo_customer(shared: &PagesState, id: &str, name: &str, email: &str) -> Option<String> {
    let key = Ed25519KeyPair::from_seed_unchecked(&shared.settings.demo_shop_seed?).ok()?;
    let claims = json!({
        "sub": id,
        "name": name,
        "email": email,
        "email_verified": true,
        "exp": shared.now().as_millis() / 1_000 + 3_600,
    });
    let parts = [json!({ "alg": "EdDSA" }), claims];
    let signed = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    Some(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(key.sign(signed.as_bytes()))))
}

pub(super) fn page_not_found() -> Response {
    HttpError::from(ApiError::NotFound("this page".into())).into_response()
}

/// A file has the same path in the build as in its address.
pub(crate) async fn serve_web_file(uri: Uri, headers: HeaderMap) -> Response {
    let path = uri.path().trim_start_matches('/');
    let Some(page) = frontdesk_web::find_web_file(path) else {
        return page_not_found();
    };

    let unchanged = has_matching_etag(&headers, &page.etag);
    let gzipped_bytes = page.gzipped_bytes.filter(|_| accepts_gzip(&headers));
    let is_gzipped = gzipped_bytes.is_some();
    let body =
        if unchanged { Body::empty() } else { Body::from(gzipped_bytes.unwrap_or(page.bytes)) };
    let mut response = Response::new(body);
    if unchanged {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
    }

    let out = response.headers_mut();
    let caching =
        if page.is_immutable { "public, max-age=31536000, immutable" } else { "no-cache" };
    let frame_ancestors = if path.starts_with("demo/") { "'self'" } else { "'none'" };
    // The picture of a card that the shop has sent lies on the shop's own server.
    let policy = format!("{PAGE_CSP}; frame-ancestors {frame_ancestors}")
        .replace("img-src", "img-src https:");
    let mut set = |name, value: &str| {
        if let Ok(value) = HeaderValue::from_str(value) {
            out.insert(name, value);
        }
    };
    set(header::CONTENT_TYPE, page.media_type);

    // The tag is weak, because both encodings share it.
    set(header::ETAG, &format!("W/{}", page.etag));
    set(header::VARY, "accept-encoding");
    if is_gzipped && !unchanged {
        set(header::CONTENT_ENCODING, "gzip");
    }
    set(header::CACHE_CONTROL, caching);
    set(header::CONTENT_SECURITY_POLICY, &policy);

    if path.starts_with("widget/") {
        // Browsers load module scripts of other origins only with CORS headers.
        set(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*");
        set(header::HeaderName::from_static("cross-origin-resource-policy"), "cross-origin");
    }
    response
}

fn accepts_gzip(headers: &HeaderMap) -> bool {
    let encodings = headers.get(header::ACCEPT_ENCODING).and_then(|value| value.to_str().ok());
    encodings.unwrap_or_default().split(',').any(|encoding| {
        let (name, weight) = encoding.split_once(';').unwrap_or((encoding, "q=1"));
        name.trim() == "gzip" && weight.contains(|digit: char| matches!(digit, '1'..='9'))
    })
}

/// Whether the caller already has the content with this tag.
pub(crate) fn has_matching_etag(headers: &HeaderMap, etag: &str) -> bool {
    let known_etags = headers.get(header::IF_NONE_MATCH).and_then(|v| v.to_str().ok());
    known_etags.is_some_and(|k| k == "*" || k.split(',').any(|t| etag_matches(t, etag)))
}

fn etag_matches(known_etag: &str, etag: &str) -> bool {
    let known_etag = known_etag.trim();
    known_etag.strip_prefix("W/").unwrap_or(known_etag) == etag
}
