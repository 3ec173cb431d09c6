//! Verifies the requests of a webhook.

use crate::v1::WebhookPayload;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::HeaderMap;
use ring::hmac;
use std::time::{SystemTime, UNIX_EPOCH};

/// Limits replay attacks: an older request is rejected.
const MAX_AGE_SECONDS: u64 = 300;

/// The reason why a webhook request must be rejected.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// The secret is not `whsec_` followed by Base64.
    #[error("the secret is malformed")]
    MalformedSecret,
    /// `webhook-timestamp` is missing, or more than five minutes from this machine's time.
    #[error("the request is too old, or a clock is wrong")]
    Outdated,
    /// The request was changed, or was not signed with this secret.
    #[error("no signature matches")]
    WrongSignature,
    /// The signature matches, but the body is not a `WebhookPayload`.
    #[error("the body is malformed: {0}")]
    MalformedBody(#[from] serde_json::Error),
}

/// Checks the signature and the age of a request, and returns its content. `body` must be the bytes
/// as they arrived. A repeated request has the same header `webhook-id`.
pub fn verify_webhook(
    secret: &str,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<WebhookPayload, WebhookError> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    check_signature(secret, headers, body, now.as_secs())?;
    Ok(serde_json::from_slice(body)?)
}

fn check_signature(
    secret: &str,
    headers: &HeaderMap,
    body: &[u8],
    now: u64,
) -> Result<(), WebhookError> {
    let key = secret.strip_prefix("whsec_").and_then(|text| STANDARD.decode(text).ok());
    let key = key.filter(|key| !key.is_empty()).ok_or(WebhookError::MalformedSecret)?;
    let key = hmac::Key::new(hmac::HMAC_SHA256, &key);
    let header = |name: &str| headers.get(name).and_then(|v| v.to_str().ok()).unwrap_or_default();
    let id = header("webhook-id");
    let sent_at = header("webhook-timestamp");
    if !sent_at.parse().is_ok_and(|sent_at| now.abs_diff(sent_at) <= MAX_AGE_SECONDS) {
        return Err(WebhookError::Outdated);
    }
    let content = [format!("{id}.{sent_at}.").as_bytes(), body].concat();
    let is_signed = (header("webhook-signature").split(' '))
        .filter_map(|entry| STANDARD.decode(entry.strip_prefix("v1,")?).ok())
        .any(|signature| hmac::verify(&key, &content, &signature).is_ok());
    if is_signed { Ok(()) } else { Err(WebhookError::WrongSignature) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn example_of_standard_webhooks_is_accepted_only_fresh_and_unchanged() {
        let mut headers = HeaderMap::new();
        for (name, value) in [
            ("webhook-id", "msg_p5jXN8AQM9LWM0D4loKWxJek"),
            ("webhook-timestamp", "1614265330"),
            ("webhook-signature", "v1,AAAA v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="),
        ] {
            headers.insert(name, value.parse().unwrap());
        }

        let secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
        let check = |body: &str, now| check_signature(secret, &headers, body.as_bytes(), now);
        let body = r#"{"test": 2432232314}"#;
        let sent_at = 1_614_265_330;
        assert!(check(body, sent_at + 300).is_ok());
        assert!(matches!(check(body, sent_at + 301), Err(WebhookError::Outdated)));
        assert!(matches!(check("{}", sent_at), Err(WebhookError::WrongSignature)));
    }
}
