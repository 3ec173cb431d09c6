//! Default security headers of all responses. Browsers must not guess types, frame pages, cache
//! responses or send referrers, unless a route allows it. Also sets which calls pages of other
//! sites may make.

use axum::http::{HeaderName, HeaderValue, Method, header};
use std::time::Duration;
use tower_http::cors::{Any, CorsLayer};
use tower_http::set_header::SetResponseHeaderLayer;

/// The policy for responses that are not pages: nothing runs or loads. Every policy names
/// `base-uri` and `frame-ancestors`, because `default-src` covers neither.
const NO_PAGE_CSP: &str = "default-src 'none'; base-uri 'none'; frame-ancestors 'none'";
/// One year. Sent only when the gateway itself serves TLS. Behind a proxy, the host name may be the
/// shop's, so only the proxy can know whether all its subdomains have HTTPS.
const HSTS: (HeaderName, &str) =
    (header::STRICT_TRANSPORT_SECURITY, "max-age=31536000; includeSubDomains");
/// How long browsers may cache the answer to a preflight request.
const PREFLIGHT_CACHE_TIME: Duration = Duration::from_secs(600);

const DEFAULT_HEADERS: [(HeaderName, &str); 5] = [
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::REFERRER_POLICY, "no-referrer"),
    (header::CONTENT_SECURITY_POLICY, NO_PAGE_CSP),
    (header::CACHE_CONTROL, "no-store"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
];

/// Each layer adds one header if the response does not have it.
pub(crate) fn default_header_layers(
    tls: bool,
) -> impl Iterator<Item = SetResponseHeaderLayer<HeaderValue>> {
    DEFAULT_HEADERS.into_iter().chain(tls.then_some(HSTS)).map(|(name, value)| {
        SetResponseHeaderLayer::if_not_present(name, HeaderValue::from_static(value))
    })
}

/// Any page may call and read the response, because no call uses cookies. Each handler rejects
/// pages that the site does not allow, and a rejected page can read the reason.
pub(crate) fn cors_layer() -> CorsLayer {
    let allowed = [
        "authorization",
        "content-type",
        "x-file-name",
        "x-grpc-web",
        "x-user-agent",
        "grpc-timeout",
    ];

    let exposed = [
        "retry-after",
        "content-disposition",
        "grpc-status",
        "grpc-message",
        "grpc-status-details-bin",
    ];

    CorsLayer::new()
        .allow_origin(Any)
        .allow_methods([Method::GET, Method::POST])
        .allow_headers(allowed.map(HeaderName::from_static))
        .expose_headers(exposed.map(HeaderName::from_static))
        .max_age(PREFLIGHT_CACHE_TIME)
}
