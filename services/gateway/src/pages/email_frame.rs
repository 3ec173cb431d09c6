//! The empty page into which the workspace puts the HTML of an email. Its policy is the second
//! defence after the sanitiser: no script runs, and remote pictures load only on request.

use axum::http::{Uri, header};
use axum::response::{Html, IntoResponse, Response};

pub(crate) const EMAIL_FRAME_PATH: &str = "/v1/emailFrame";

/// The workspace needs the same origin to fill and measure the page. So never allow scripts here.
const FRAME_CSP: &str = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; \
    form-action 'none'; frame-ancestors 'self'; \
    sandbox allow-same-origin allow-popups allow-popups-to-escape-sandbox";

pub(crate) async fn serve_email_frame(uri: Uri) -> Response {
    let remote = if uri.query() == Some("pictures=remote") { " https:" } else { "" };
    let headers = [
        (header::CONTENT_SECURITY_POLICY, format!("{FRAME_CSP}; img-src blob:{remote}")),
        (header::X_DNS_PREFETCH_CONTROL, "off".to_owned()),
    ];
    (headers, Html("<!doctype html><title>Email</title>")).into_response()
}
