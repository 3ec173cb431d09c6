//! Browser tokens prove that a client has signed in to an account before. Such a client is not
//! delayed by wrong passwords of strangers. A browser token must never replace a password.

use crate::tokens::{ClientTokenError, TokenIssuer};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::v1::SignInRequest;
use serde::{Deserialize, Serialize};

/// Differs from the audience of all other tokens, so that neither kind is accepted as the other.
const BROWSER_AUDIENCE: &str = "frontdesk-browser";
/// Each sign-in issues a new token.
const BROWSER_TOKEN_LIFETIME: Millis = Millis::from_mins(90 * 24 * 60);

#[derive(Serialize, Deserialize)]
struct BrowserClaims {
    aud: String,
    /// Seconds since the Unix epoch.
    exp: u64,
    sub: String,
}

/// Issues a browser token. The caller must have checked the password.
pub(crate) fn issue_browser_token(
    issuer: &TokenIssuer,
    sign_in: &SignInRequest,
    now: Timestamp,
) -> Result<String, ClientTokenError> {
    let exp = (now + BROWSER_TOKEN_LIFETIME).as_millis() / 1_000;
    let claims = BrowserClaims { aud: BROWSER_AUDIENCE.into(), exp, sub: account_name(sign_in) };
    Ok(issuer.sign_claims(&claims)?.0)
}

/// Whether the request has a valid browser token of the account that it names.
pub(crate) fn is_known_browser(
    issuer: &TokenIssuer,
    sign_in: &SignInRequest,
    now: Timestamp,
) -> bool {
    let verified = issuer.verify_signature(&sign_in.browser_token, BROWSER_AUDIENCE);
    verified.is_ok_and(|(claims, _): (BrowserClaims, _)| {
        claims.sub == account_name(sign_in) && now.as_millis() / 1_000 < claims.exp
    })
}

fn account_name(sign_in: &SignInRequest) -> String {
    format!("{}/{}", sign_in.site, sign_in.email.trim().to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::test_token_key;

    #[test]
    fn browser_token_is_valid_only_for_its_account_and_purpose() {
        let (issuer, now) = (TokenIssuer::new(&[test_token_key()]).unwrap(), Timestamp::ZERO);
        let mut sign_in =
            SignInRequest { site: "demo".into(), email: "a@b".into(), ..Default::default() };
        assert!(!is_known_browser(&issuer, &sign_in, now));
        sign_in.browser_token = issue_browser_token(&issuer, &sign_in, now).unwrap();
        assert!(is_known_browser(&issuer, &sign_in, now));
        assert!(!is_known_browser(&issuer, &sign_in, now + BROWSER_TOKEN_LIFETIME));
        assert!(issuer.verify(&sign_in.browser_token, now).is_err());
        sign_in.email = "other@b".into();
        assert!(!is_known_browser(&issuer, &sign_in, now));
    }
}
