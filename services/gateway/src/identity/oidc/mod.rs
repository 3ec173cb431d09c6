//! Signs staff in with an OpenID provider (authorization code flow with PKCE).
//!
//! There are three steps, and each may reach another gateway. The state between them is in a sealed
//! cookie of the browser. `begin_sign_in` sends the browser to the provider, `finish_sign_in`
//! exchanges the returned code for a verified person, and `redeem_sign_in_ticket` gives the token
//! to the page. No token and no code of ours ever appears in an address. No request can decide
//! where a browser is sent.
//!
//! This is our own client, because a library would add 49 packages.

mod admission;
pub(crate) mod fuzzing;
mod id_token;
mod provider;
mod provider_http;
mod rejection;
mod sealed_cookies;
mod settings_checks;
#[cfg(test)]
mod tests;

pub(crate) use rejection::{SignInProblem, SignInRejection};

use crate::settings::{OidcSettings, TokenKey};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::identity::oidc_identity::{AccountProof, OidcIdentity};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::sign_in::ProviderSignIn;
use id_token::ExpectedIdToken;
use provider::{OidcProvider, ProviderMetadata, provider_unavailable_rejection};
use provider_http::{ProviderEndpoint, ProviderHttpClient, percent_encode};
use ring::digest::{SHA256, digest};
use sealed_cookies::{CookieSealer, UsedIds};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::sync::Arc;
use tokio::sync::Semaphore;

/// The time that a person may spend at the provider.
pub(crate) const PENDING_SIGN_IN_LIFETIME: Millis = Millis::from_mins(10);
/// The time in which a page must fetch its token.
pub(crate) const TICKET_LIFETIME: Millis = Millis::from_secs(60);
/// The path to which the provider sends browsers back.
pub(crate) const CALLBACK_PATH: &str = "/auth/oidc/callback";
/// Sign-ins that may wait for the provider at the same time.
const MAX_PARALLEL_EXCHANGES: usize = 64;
/// The longest code that is accepted from a browser, in bytes.
const MAX_CODE_BYTES: usize = 4 * 1024;
const PENDING_SIGN_IN_PURPOSE: &str = "handshake";
const TICKET_PURPOSE: &str = "pass";

/// The cookie content while the person is at the provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct PendingSignIn {
    state: String,
    nonce: String,
    verifier: String,
    site: Option<SiteId>,
    proof: Option<AccountProof>,
    expires_at: Timestamp,
}

/// The cookie content until the page fetches its token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SignInTicket {
    id: String,
    pub(crate) site: SiteId,
    pub(crate) agent: AgentId,
    expires_at: Timestamp,
}

/// The parameters that a browser brings back from the provider.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct CallbackQuery {
    code: Option<String>,
    state: Option<String>,
    iss: Option<String>,
    error: Option<String>,
}

/// The provider's response to a code.
#[derive(Deserialize)]
struct ProviderTokens {
    id_token: Option<String>,
    access_token: Option<String>,
}

pub(crate) struct OidcClient {
    pub(crate) settings: OidcSettings,
    redirect_uri: String,
    pub(super) public_address: ProviderEndpoint,
    provider: OidcProvider,
    cookie_sealer: CookieSealer,
    used_ids: UsedIds,
    exchange_permits: Semaphore,
}

impl OidcClient {
    /// Replaces the keys that seal cookies.
    pub(crate) fn replace_sealing_keys(&self, keys: &[TokenKey]) {
        self.cookie_sealer.replace_keys(keys);
    }

    /// Sends no request yet. The error is one line about the invalid settings.
    pub(crate) fn new(settings: OidcSettings, keys: &[TokenKey]) -> Result<Self, String> {
        settings.validate()?;
        settings.load_client_secret()?;
        let public_address = ProviderEndpoint::parse_endpoint(&settings.public_address);
        let http = ProviderHttpClient::new(settings.ca.as_deref());
        Ok(Self {
            redirect_uri: format!("{}{CALLBACK_PATH}", settings.public_address),
            public_address: public_address.map_err(|error| error.to_string())?,
            provider: OidcProvider::new(settings.issuer.clone(), http?),
            cookie_sealer: CookieSealer::new(keys),
            used_ids: UsedIds::default(),
            exchange_permits: Semaphore::new(MAX_PARALLEL_EXCHANGES),
            settings,
        })
    }

    /// Returns the address to which the browser is sent, and the cookie it must keep.
    pub(crate) async fn begin_sign_in(
        &self,
        site: Option<SiteId>,
        proof: Option<AccountProof>,
        now: Timestamp,
    ) -> Result<(String, String), SignInRejection> {
        let metadata = self.provider.get_or_fetch_metadata().await?;
        let pending = PendingSignIn {
            state: random_id(),
            nonce: random_id(),
            verifier: random_id(),
            site,
            proof,
            expires_at: now + PENDING_SIGN_IN_LIFETIME,
        };

        let challenge = digest(&SHA256, pending.verifier.as_bytes());
        let url = metadata.authorization_endpoint.with_query(&[
            ("response_type", "code"),
            ("client_id", &self.settings.client_id),
            ("redirect_uri", &self.redirect_uri),
            ("scope", &self.settings.scopes.join(" ")),
            ("state", &pending.state),
            ("nonce", &pending.nonce),
            ("code_challenge", &URL_SAFE_NO_PAD.encode(challenge)),
            ("code_challenge_method", "S256"),
        ]);
        Ok((url, self.seal_cookie(PENDING_SIGN_IN_PURPOSE, &pending)?))
    }

    /// Exchanges the returned code for a person verified by the provider. `origin` is the browser's
    /// network address.
    pub(crate) async fn finish_sign_in(
        &self,
        cookie: &str,
        callback: CallbackQuery,
        (now, origin): (Timestamp, &str),
    ) -> Result<ProviderSignIn, SignInRejection> {
        let expired = |reason: &'static str| SignInRejection::new(SignInProblem::Expired, reason);
        let pending: PendingSignIn = self
            .cookie_sealer
            .open_sealed_value(PENDING_SIGN_IN_PURPOSE, cookie)
            .ok_or_else(|| expired("this browser has not started a sign-in"))?;
        if now >= pending.expires_at {
            return Err(expired("the sign-in took longer than 10 minutes"));
        }
        if callback.state.as_ref() != Some(&pending.state) {
            return Err(expired("the state belongs to another sign-in"));
        }

        let metadata = self.provider.get_or_fetch_metadata().await?;
        let code = self.extract_authorization_code(callback, &metadata)?;
        let _permit = self.exchange_permits.try_acquire().map_err(|_| {
            SignInRejection::new(SignInProblem::Busy, "too many sign-ins at the same time")
        })?;
        let tokens = self.exchange_authorization_code(&metadata, &code, &pending.verifier).await?;
        let (subject, claims) =
            self.load_verified_claims(&metadata, &tokens, &pending.nonce, now).await?;
        let identity = OidcIdentity::new(&self.settings.issuer, &subject)
            .map_err(|error| SignInRejection::untrusted_answer(error.to_string()))?;
        let site = pending.site.as_ref();
        let person = admission::admit_person(
            &self.settings,
            (identity, &claims),
            site,
            pending.proof,
            (now, origin),
        )?;

        // Only now, because a stranger could otherwise fill the table and lock everybody out.
        if !self.used_ids.record_first_use(&pending.state, pending.expires_at, now) {
            return Err(expired("this sign-in was already completed"));
        }
        Ok(person)
    }

    /// Creates the cookie with which the page fetches its token.
    pub(crate) fn issue_sign_in_ticket(
        &self,
        account: &AgentAccount,
        now: Timestamp,
    ) -> Result<String, SignInRejection> {
        let site = account.site.clone();
        let agent = account.id;
        self.seal_cookie(
            TICKET_PURPOSE,
            &SignInTicket { id: random_id(), site, agent, expires_at: now + TICKET_LIFETIME },
        )
    }

    /// Accepts a ticket, but only once.
    pub(crate) fn redeem_sign_in_ticket(
        &self,
        cookie: &str,
        now: Timestamp,
    ) -> Result<SignInTicket, SignInRejection> {
        let expired = |reason: &'static str| SignInRejection::new(SignInProblem::Expired, reason);
        let ticket: Option<SignInTicket> =
            self.cookie_sealer.open_sealed_value(TICKET_PURPOSE, cookie);
        let ticket = ticket
            .filter(|ticket| now < ticket.expires_at)
            .ok_or_else(|| expired("the sign-in ticket is missing or has expired"))?;
        if !self.used_ids.record_first_use(&ticket.id, ticket.expires_at, now) {
            return Err(expired("the sign-in ticket was already used"));
        }
        Ok(ticket)
    }

    fn extract_authorization_code(
        &self,
        callback: CallbackQuery,
        metadata: &ProviderMetadata,
    ) -> Result<String, SignInRejection> {
        // Prevents that the response of one provider is passed off as another's (RFC 9207).
        match &callback.iss {
            Some(issuer) if *issuer != self.settings.issuer => {
                return Err(SignInRejection::untrusted_answer(
                    "the answer is from another provider",
                ));
            }
            None if metadata.answers_name_issuer => {
                return Err(SignInRejection::untrusted_answer(
                    "the answer does not name its issuer",
                ));
            }
            _ => {}
        }

        match (callback.error.as_deref(), callback.code) {
            (Some("temporarily_unavailable" | "server_error"), _) => Err(SignInRejection::new(
                SignInProblem::Unavailable,
                "the provider reports that it is unavailable",
            )),
            (Some(_), _) => Err(SignInRejection::new(
                SignInProblem::Denied,
                "the provider rejected the sign-in",
            )),
            (None, Some(code)) if !code.is_empty() && code.len() <= MAX_CODE_BYTES => Ok(code),
            (None, _) => Err(SignInRejection::untrusted_answer("the answer contains no code")),
        }
    }

    async fn exchange_authorization_code(
        &self,
        metadata: &ProviderMetadata,
        code: &str,
        verifier: &str,
    ) -> Result<ProviderTokens, SignInRejection> {
        // The file is read each time, so a new secret needs no restart.
        let client_secret = (self.settings.load_client_secret())
            .map_err(|error| SignInRejection::new(SignInProblem::Unavailable, error))?;
        let client = &self.settings.client_id;
        let mut fields = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &self.redirect_uri),
            ("code_verifier", verifier),
        ];

        let mut authorization = None;
        match &client_secret {
            None => fields.push(("client_id", client)),
            Some(secret) if metadata.secret_in_form => {
                fields.extend([("client_id", client.as_str()), ("client_secret", secret)]);
            }
            Some(secret) => {
                let credentials = format!("{}:{}", percent_encode(client), percent_encode(secret));
                authorization = Some(format!("Basic {}", STANDARD.encode(credentials)));
            }
        }

        let answer =
            self.provider.http.post_form(&metadata.token_endpoint, authorization, &fields).await;
        answer.map_err(|error| match error {
            // The code was already used, has expired or is not ours, or our secret is wrong.
            provider_http::ProviderHttpError::Status(status @ 400..500) => {
                SignInRejection::untrusted_answer(format!(
                    "the provider rejected the code: {status}"
                ))
            }
            error => provider_unavailable_rejection("token", &error),
        })
    }

    /// The person of the ID token and its claims. Missing claims are read from the provider's
    /// userinfo endpoint.
    async fn load_verified_claims(
        &self,
        metadata: &ProviderMetadata,
        tokens: &ProviderTokens,
        nonce: &str,
        now: Timestamp,
    ) -> Result<(String, Map<String, Value>), SignInRejection> {
        let token = tokens.id_token.as_deref();
        let token = token
            .ok_or_else(|| SignInRejection::untrusted_answer("the answer contains no ID token"))?;
        let has_signing_key =
            |keys: &[jsonwebtoken::jwk::Jwk]| id_token::has_signing_key(token, keys);
        let keys = self.provider.get_or_fetch_keys(metadata, has_signing_key).await?;
        let access_token = tokens.access_token.as_deref();
        let expected = ExpectedIdToken {
            issuer: &self.settings.issuer,
            client_id: &self.settings.client_id,
            nonce,
            access_token,
        };
        let subject = id_token::verify_id_token(token, &keys, &expected, now)
            .map_err(|fault| SignInRejection::untrusted_answer(fault.to_string()))?;
        let mut claims = subject.claims;
        if !admission::has_required_claims(&self.settings, &claims)
            && let Some(endpoint) = &metadata.userinfo_endpoint
            && access_token.is_some()
        {
            let answer = self.provider.http.get_json(endpoint, access_token).await;
            let userinfo: Map<String, Value> =
                answer.map_err(|error| provider_unavailable_rejection("userinfo", &error))?;
            if userinfo.get("sub").and_then(Value::as_str) != Some(&subject.id) {
                return Err(SignInRejection::untrusted_answer(
                    "the userinfo answer is about another person",
                ));
            }
            for (name, value) in userinfo {
                claims.entry(name).or_insert(value);
            }
        }
        Ok((subject.id, claims))
    }

    fn seal_cookie(
        &self,
        purpose: &'static str,
        value: &impl Serialize,
    ) -> Result<String, SignInRejection> {
        let sealed = self.cookie_sealer.seal_value(purpose, value);
        sealed.ok_or_else(|| {
            SignInRejection::new(SignInProblem::Unavailable, "cannot encrypt the sign-in cookie")
        })
    }
}

/// The sealing keys are derived from the token keys, so this needs the settings of both.
pub(crate) fn create_oidc_client(
    settings: &crate::settings::GatewaySettings,
) -> Result<Option<Arc<OidcClient>>, String> {
    let oidc = settings.oidc.clone().map(|oidc| OidcClient::new(oidc, &settings.token_keys));
    Ok(oidc.transpose()?.map(Arc::new))
}

/// Checks that the provider is reachable, has the configured issuer, supports everything needed,
/// and publishes keys. Returns `None` without a provider. The error is one line.
pub async fn check_oidc_provider(
    settings: &crate::settings::GatewaySettings,
) -> Option<Result<(), String>> {
    let oidc = settings.oidc.clone()?;
    let check = async {
        let oidc = OidcClient::new(oidc, &settings.token_keys)?;
        let details = |rejection: SignInRejection| rejection.details.into_owned();
        let metadata = oidc.provider.get_or_fetch_metadata().await.map_err(details)?;
        let keys = oidc.provider.get_or_fetch_keys(&metadata, |keys| !keys.is_empty());
        match keys.await.map_err(details)?.is_empty() {
            true => Err("the provider publishes no keys".to_owned()),
            false => Ok(()),
        }
    };
    Some(check.await)
}

/// 256 random bits, encoded as text.
fn random_id() -> String {
    URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>())
}
