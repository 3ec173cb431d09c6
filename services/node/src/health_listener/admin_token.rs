//! Checks the admin token, which gives control over the process. The token must never be logged,
//! and must be compared in constant time.
//!
//! Browsers may send the token as a password with any user name, but only for requests that change
//! nothing. A browser adds a stored password to every request, including those that other sites
//! trigger.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use std::fmt;
use std::hint::black_box;
use std::sync::Arc;

/// Shorter tokens could be guessed.
const MIN_ADMIN_TOKEN_BYTES: usize = 16;

/// `None` if no token is configured.
#[derive(Clone)]
pub(crate) struct AdminToken(Option<Arc<str>>);

#[derive(Debug, thiserror::Error)]
#[error("telemetry.admin_token is too short: use {MIN_ADMIN_TOKEN_BYTES} characters or more")]
pub(crate) struct AdminTokenTooShort;

impl AdminToken {
    /// An empty string means that no token is configured.
    pub(crate) fn new(token: &str) -> Result<Self, AdminTokenTooShort> {
        match token.len() {
            0 => Ok(Self(None)),
            1..MIN_ADMIN_TOKEN_BYTES => Err(AdminTokenTooShort),
            _ => Ok(Self(Some(token.into()))),
        }
    }
}

impl fmt::Debug for AdminToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.0.is_some() { "AdminToken(hidden)" } else { "AdminToken(none)" })
    }
}

/// Passes a request on only if it has the token.
pub(super) async fn require_admin_token(
    State(token): State<AdminToken>,
    headers: HeaderMap,
    request: Request,
    next: Next,
) -> Response {
    let Some(token) = &token.0 else {
        return (StatusCode::NOT_FOUND, "telemetry.admin_token is not set\n").into_response();
    };
    let is_read_only = [Method::GET, Method::HEAD].contains(request.method());
    if token_from_headers(&headers, is_read_only)
        .is_some_and(|sent_token| equals_in_constant_time(&sent_token, token.as_bytes()))
    {
        return next.run(request).await;
    }

    let message = "the admin token is missing or wrong\n";
    let mut rejected = (StatusCode::UNAUTHORIZED, message).into_response();
    for scheme in ["Bearer", "Basic realm=\"Frontdesk: the admin token as password\""] {
        rejected.headers_mut().append(header::WWW_AUTHENTICATE, HeaderValue::from_static(scheme));
    }
    rejected
}

/// The token that a request contains. With `allow_password`, it may also be sent as a password,
/// which is only for requests that change nothing.
fn token_from_headers(headers: &HeaderMap, allow_password: bool) -> Option<Vec<u8>> {
    let header_value = headers.get(header::AUTHORIZATION)?.as_bytes();
    if let Some(token) = header_value.strip_prefix(b"Bearer ") {
        return Some(token.to_vec());
    }
    let credentials =
        STANDARD.decode(header_value.strip_prefix(b"Basic ").filter(|_| allow_password)?).ok()?;
    let name = credentials.iter().position(|byte| *byte == b':')?;
    credentials.get(name + 1..).map(<[u8]>::to_vec)
}

/// Compares all bytes, so that the duration does not reveal how many are correct.
fn equals_in_constant_time(actual: &[u8], expected: &[u8]) -> bool {
    let differing = actual.iter().zip(expected).fold(0, |seen, (a, b)| black_box(seen | (a ^ b)));
    actual.len() == expected.len() && differing == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn admin_token_must_match_completely() {
        let right = b"0123456789abcdef";
        assert!(equals_in_constant_time(right, right));
        for wrong in [&b""[..], b"0123456789abcde", b"0123456789abcdeF", b"0123456789abcdef0"] {
            assert!(!equals_in_constant_time(wrong, right), "{wrong:?}");
        }
    }

    #[test]
    fn password_works_only_for_read_requests() {
        let token_in = |value: &str, allow_password| {
            let headers = [(header::AUTHORIZATION, value.parse().unwrap())];
            token_from_headers(&headers.into_iter().collect(), allow_password)
        };
        let basic = |pair: &str| format!("Basic {}", STANDARD.encode(pair));
        let token = Some(b"0123456789abc:ef".to_vec());
        for allow_password in [true, false] {
            assert_eq!(token_in("Bearer 0123456789abc:ef", allow_password), token);
            assert_eq!(token_in("Digest 0123456789abc:ef", allow_password), None);
        }
        for pair in ["admin:0123456789abc:ef", ":0123456789abc:ef"] {
            assert_eq!(token_in(&basic(pair), true), token, "{pair}");
            assert_eq!(token_in(&basic(pair), false), None, "{pair}");
        }
        assert_eq!(token_in(&basic("0123456789abcdef"), true), None, "no name, no colon");
        assert_eq!(token_in("Basic :::", true), None);
    }

    #[test]
    fn admin_token_is_long_or_absent_and_hidden() {
        assert!(AdminToken::new("short").is_err());
        assert!(AdminToken::new("").unwrap().0.is_none());
        let token = AdminToken::new("0123456789abcdef").unwrap();
        assert_eq!(format!("{token:?}"), "AdminToken(hidden)");
    }
}
