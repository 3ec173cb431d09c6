//! Browser tokens prove that a client has signed in to an account before. Such a client is not
//! delayed by wrong passwords of strangers. A browser token must never replace a password.

use super::state::IdentityState;
use crate::identity::tokens::TokenIssuer;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_proto::v1::SignInRequest;
use frontdesk_rpc::ApiError;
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
    site: SiteId,
    account: AgentId,
    /// A new password and signing out everywhere both start a new generation of the account.
    generation: u32,
}

/// Issues a browser token. The caller must have checked the password.
pub(crate) fn issue_browser_token(
    issuer: &TokenIssuer,
    sign_in: &SignInRequest,
    account: &AgentAccount,
    now: Timestamp,
) -> Result<String, ApiError> {
    let exp = (now + BROWSER_TOKEN_LIFETIME).as_millis() / 1_000;
    let claims = BrowserClaims {
        aud: BROWSER_AUDIENCE.into(),
        exp,
        sub: account_name(sign_in),
        site: account.site.clone(),
        account: account.id,
        generation: account.token_generation,
    };
    Ok(issuer.sign_claims(&claims)?.0)
}

/// Whether the request has a valid browser token of the account that it names.
pub(crate) async fn is_known_browser(
    shared: &IdentityState,
    sign_in: &SignInRequest,
    now: Timestamp,
) -> bool {
    let verified = shared.token_issuer.verify_signature(&sign_in.browser_token, BROWSER_AUDIENCE);
    let Ok((claims, _)): Result<(BrowserClaims, _), _> = verified else { return false };
    if claims.sub != account_name(sign_in) || now.as_millis() / 1_000 >= claims.exp {
        return false;
    }
    // If the desk does not answer, the sign-in that follows reports it.
    let account = shared.deps.find_account(&claims.site, claims.account).await.ok().flatten();
    account.is_some_and(|account| account.token_generation <= claims.generation)
}

fn account_name(sign_in: &SignInRequest) -> String {
    format!("{}/{}", sign_in.site, sign_in.email.trim().to_ascii_lowercase())
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(browser_claims: BrowserClaims);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{GatewayFixture, demo_site};
    use frontdesk_desk_rpc::desk::stand_in::Desk as _;
    use frontdesk_fakes::test_agent_id;

    #[tokio::test]
    async fn browser_token_is_valid_only_for_its_account_generation_and_purpose() {
        let fixture = GatewayFixture::start().await;
        let shared = &fixture.gateway.shared;
        let now = Timestamp::ZERO;
        let account = fixture.desk.find_agent_account(&demo_site(), test_agent_id()).await;
        let account = account.unwrap().unwrap();
        let mut sign_in =
            SignInRequest { site: "demo".into(), email: "a@b".into(), ..Default::default() };
        assert!(!is_known_browser(shared, &sign_in, now).await);

        sign_in.browser_token =
            issue_browser_token(&shared.token_issuer, &sign_in, &account, now).unwrap();
        assert!(is_known_browser(shared, &sign_in, now).await);
        assert!(!is_known_browser(shared, &sign_in, now + BROWSER_TOKEN_LIFETIME).await);
        assert!(shared.token_issuer.verify(&sign_in.browser_token, now).is_err());
        let other = SignInRequest { email: "other@b".into(), ..sign_in.clone() };
        assert!(!is_known_browser(shared, &other, now).await);
        fixture.desk.change_accounts(|account| account.token_generation = 1);
        assert!(!is_known_browser(shared, &sign_in, now).await);
    }
}
