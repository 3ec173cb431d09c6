//! The embedded web pages, with a policy that lets no foreign code run in them.

use crate::admission::http_error::{HttpError, json_response};
use crate::pages::PagesState;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use frontdesk_rpc::ApiError;
use std::future::{Ready, ready};
use std::sync::Arc;

/// Pages load resources only from the gateway and connect only to it.
const PAGE_CSP: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self' blob: data:; font-src 'self'; media-src 'self' blob: data:; \
    connect-src 'self'; frame-src 'self'; manifest-src 'self'; \
    base-uri 'none'; form-action 'none'; object-src 'none'";

/// The name of an app is that of its folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum EmbeddedWebApp {
    /// The widget, which is embedded in pages of other sites.
    Widget,
    Console,
    Supervisor,
    Admin,
    Portal,
    Demo,
}

impl EmbeddedWebApp {
    /// The sites that may frame these pages.
    fn frame_ancestors(self) -> &'static str {
        match self {
            // The widget is part of the page that embeds it and needs no frame.
            Self::Widget | Self::Console | Self::Supervisor | Self::Admin | Self::Portal => {
                "'none'"
            }
            Self::Demo => "'self'",
        }
    }
}

/// The target is relative, because a proxy may serve the gateway below a path.
pub(crate) async fn redirect_to_start_page(State(shared): State<Arc<PagesState>>) -> Redirect {
    Redirect::temporary(if shared.settings.demo.is_some() { "demo/" } else { "console/" })
}

/// The handler for the files of an app. A route without a path gets the app's start page.
pub(crate) fn serve_app(
    app: EmbeddedWebApp,
) -> impl Fn(Option<Path<String>>, HeaderMap) -> Ready<Response> + Clone + Send + Sync + 'static {
    move |path: Option<Path<String>>, headers: HeaderMap| ready(serve_web_file(app, path, &headers))
}

pub(crate) async fn serve_demo_file(
    State(shared): State<Arc<PagesState>>,
    path: Option<Path<String>>,
    headers: HeaderMap,
) -> Response {
    match &shared.settings.demo {
        Some(_) => serve_web_file(EmbeddedWebApp::Demo, path, &headers),
        None => page_not_found(),
    }
}

/// The configuration of the widget in the demo shop.
pub(crate) async fn serve_demo_config(State(shared): State<Arc<PagesState>>) -> Response {
    let Some(demo) = &shared.settings.demo else { return page_not_found() };
    let mut site_key = demo.site_key.clone();
    if site_key.is_empty() {
        match shared.deps.desk.list_site_configs().await.map(|sites| sites.into_iter().next()) {
            Ok(Some(site)) => site_key.clone_from(&site.widget_key),
            Ok(None) => return page_not_found(),
            Err(error) => return HttpError::from(error).into_response(),
        }
    }
    let has_mailbox = shared.settings.mailbox_key.is_some();
    let config = serde_json::json!({ "siteKey": site_key, "hasMailbox": has_mailbox });
    json_response(StatusCode::OK, &config)
}

fn page_not_found() -> Response {
    HttpError::from(ApiError::NotFound("this page".into())).into_response()
}

fn serve_web_file(
    section: EmbeddedWebApp,
    path: Option<Path<String>>,
    headers: &HeaderMap,
) -> Response {
    let path = path.map(|Path(path)| path).unwrap_or_default();
    let Some(page) = frontdesk_web::find_web_file(&format!("{section}/{path}")) else {
        return page_not_found();
    };
    let unchanged = has_matching_etag(headers, &page.etag);
    let body = if unchanged { Body::empty() } else { Body::from(page.bytes) };
    let mut response = Response::new(body);
    if unchanged {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
    }
    let out = response.headers_mut();
    let caching =
        if page.is_immutable { "public, max-age=31536000, immutable" } else { "no-cache" };
    let policy = format!("{PAGE_CSP}; frame-ancestors {}", section.frame_ancestors());
    let mut set = |name, value: &str| {
        if let Ok(value) = HeaderValue::from_str(value) {
            out.insert(name, value);
        }
    };
    set(header::CONTENT_TYPE, page.media_type);
    set(header::ETAG, &page.etag);
    set(header::CACHE_CONTROL, caching);
    set(header::CONTENT_SECURITY_POLICY, &policy);
    if section == EmbeddedWebApp::Widget {
        // Browsers load module scripts of other origins only with CORS headers.
        set(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*");
        set(header::HeaderName::from_static("cross-origin-resource-policy"), "cross-origin");
    }
    response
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
