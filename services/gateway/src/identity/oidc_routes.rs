//! Routes for signing in with an identity provider: `GET /auth/methods`, `GET /auth/oidc/start`,
//! `POST /auth/oidc/link`, `GET /auth/oidc/callback`, `POST /auth/oidc/token`.

use super::oidc_account_proof::verify_account_proof;
use crate::admission::http_error::{HttpError, json_response};
use crate::admission::peer_address::PeerAddress;
use crate::identity::auth::parse_bearer_token;
use crate::identity::oidc::{
    CallbackQuery, OidcClient, PENDING_SIGN_IN_LIFETIME, SignInProblem, SignInRejection,
    TICKET_LIFETIME,
};
use crate::identity::page_origins::{CallingPage, reject_embedded_request};
use crate::identity::sign_in::{ClientDevice, SignInProof, issue_staff_token};
use crate::identity::state::IdentityState;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Extension, Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{AppendHeaders, IntoResponse, Response};
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::identity::page_origins::PageOrigin;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::{LogLimit, metric_catalog};
use serde::Deserialize;
use std::net::IpAddr;
use std::sync::Arc;

/// Kept while the person is at the provider. `Lax`, because the browser returns from another site.
const PENDING_SIGN_IN_COOKIE: SignInCookieAttributes =
    SignInCookieAttributes { name: "frontdesk-sign-in", same_site: "Lax" };
/// Kept until the page has fetched its token.
const TICKET_COOKIE: SignInCookieAttributes =
    SignInCookieAttributes { name: "frontdesk-sign-in-ticket", same_site: "Strict" };

struct SignInCookieAttributes {
    name: &'static str,
    same_site: &'static str,
}

impl SignInCookieAttributes {
    /// The name of the cookie. With TLS it has a prefix that prevents other hosts of the domain
    /// from setting it.
    fn prefixed_cookie_name(&self, oidc: &OidcClient) -> String {
        let prefix = if oidc.public_address.is_tls() { "__Host-" } else { "" };
        format!("{prefix}{}", self.name)
    }

    /// The value of a `Set-Cookie` header.
    fn build_cookie(&self, oidc: &OidcClient, value: &str, lifetime: Millis) -> String {
        let name = self.prefixed_cookie_name(oidc);
        let seconds = lifetime.get() / 1_000;
        let secure = if oidc.public_address.is_tls() { "; Secure" } else { "" };
        let same_site = self.same_site;
        format!("{name}={value}; Path=/; Max-Age={seconds}; HttpOnly; SameSite={same_site}{secure}")
    }

    fn build_expired_cookie(&self, oidc: &OidcClient) -> String {
        self.build_cookie(oidc, "", Millis::ZERO)
    }

    fn read_cookie_value<'a>(&self, oidc: &OidcClient, headers: &'a HeaderMap) -> &'a str {
        find_cookie_value(headers, &self.prefixed_cookie_name(oidc))
    }
}

/// The value of a cookie; empty when it is missing.
pub(crate) fn find_cookie_value<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    let lines = headers.get_all(header::COOKIE).iter().filter_map(|line| line.to_str().ok());
    let mut pairs = lines.flat_map(|line| line.split(';')).filter_map(|c| c.split_once('='));
    pairs.find(|(key, _)| key.trim() == name).map_or("", |(_, value)| value.trim())
}

/// Lists the available ways to sign in.
pub(crate) async fn serve_sign_in_methods(State(shared): State<Arc<IdentityState>>) -> Response {
    let oidc = shared.oidc.as_deref();
    let password = oidc
        .and_then(|oidc| oidc.settings.password_sign_in_emails.as_ref())
        .is_none_or(|only| !only.is_empty());
    let provider = oidc.map(|oidc| {
        serde_json::json!({
            "label": oidc.settings.label,
            "start": format!("{}/auth/oidc/start", oidc.settings.public_address),
        })
    });
    json_response(StatusCode::OK, &serde_json::json!({ "password": password, "oidc": provider }))
}

/// The parameters with which a page starts a sign-in.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct SignInStartQuery {
    site: Option<SiteId>,
    /// The person confirms who they are, so a session at the provider must not be enough.
    #[serde(default)]
    again: bool,
}

pub(crate) async fn serve_sign_in_start(
    State(shared): State<Arc<IdentityState>>,
    Extension(PeerAddress { ip: address, .. }): Extension<PeerAddress>,
    headers: HeaderMap,
    query: Result<Query<SignInStartQuery>, QueryRejection>,
) -> Result<Response, HttpError> {
    reject_embedded_request(&headers)?;
    let oidc = require_oidc_client(&shared)?;
    let Query(SignInStartQuery { site, again }) =
        query.map_err(|e| ApiError::InvalidArgument(e.body_text()))?;
    if spend_sign_in_step(&shared, address).is_err() {
        return Ok(redirect_rate_limited(oidc));
    }

    Ok(match oidc.begin_sign_in(site, None, shared.now()).await {
        Ok((url, pending)) => {
            let lifetime = PENDING_SIGN_IN_LIFETIME;
            let cookie = PENDING_SIGN_IN_COOKIE.build_cookie(oidc, &pending, lifetime);
            let prompt = if again { "&prompt=login" } else { "" };
            build_redirect(&format!("{url}{prompt}"), &[cookie])
        }
        Err(rejection) => redirect_rejected(oidc, &rejection, &[]),
    })
}

/// Starts a sign-in that may link an existing account. Its proof must not appear in an address.
pub(crate) async fn serve_link_start(
    State(shared): State<Arc<IdentityState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let oidc = require_oidc_client(&shared)?;
    require_own_page(oidc, &headers)?;
    spend_sign_in_step(&shared, peer.ip)?;

    let authorization = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    let bearer = parse_bearer_token(authorization)?;
    let (site, proof) = verify_account_proof(&shared, peer, bearer).await?;

    let begun = oidc.begin_sign_in(Some(site), Some(proof), shared.now()).await;
    let (url, pending) = begun.map_err(|rejection| {
        log_rejection(&rejection);
        ApiError::unavailable("the OpenID provider does not answer")
    })?;
    let cookie = PENDING_SIGN_IN_COOKIE.build_cookie(oidc, &pending, PENDING_SIGN_IN_LIFETIME);
    let answer = json_response(StatusCode::OK, &serde_json::json!({ "url": url }));
    Ok(([(header::SET_COOKIE, cookie)], answer).into_response())
}

pub(crate) async fn serve_provider_callback(
    State(shared): State<Arc<IdentityState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    query: Result<Query<CallbackQuery>, QueryRejection>,
) -> Result<Response, HttpError> {
    reject_embedded_request(&headers)?;
    let oidc = require_oidc_client(&shared)?;
    let cookie = PENDING_SIGN_IN_COOKIE.read_cookie_value(oidc, &headers);
    let returned = query.map(|Query(returned)| returned).unwrap_or_default();
    let address = peer.ip;
    if spend_sign_in_step(&shared, address).is_err()
        || shared.login_throttle.begin_attempt(address).is_err()
    {
        return Ok(redirect_rate_limited(oidc));
    }

    let signed_in = complete_sign_in(&shared, oidc, peer, (cookie, returned)).await;
    if !signed_in.as_ref().is_err_and(|rejection| rejection.problem.counts_as_failed_attempt()) {
        shared.login_throttle.forgive_attempt(address);
    }
    let outcome = if signed_in.is_ok() { "ok" } else { "rejected" };
    metric_catalog::GATEWAY_SIGN_INS.with_labels([outcome]).increment(1);

    let clear_cookie = PENDING_SIGN_IN_COOKIE.build_expired_cookie(oidc);
    Ok(match signed_in {
        Ok(ticket) => {
            let cookie = TICKET_COOKIE.build_cookie(oidc, &ticket, TICKET_LIFETIME);
            redirect_with_result(oidc, "ok", &[clear_cookie, cookie])
        }
        Err(rejection) => {
            shared.security_log.log_failed_sign_in(address, "provider", rejection.problem.into());
            redirect_rejected(oidc, &rejection, &[clear_cookie])
        }
    })
}

async fn complete_sign_in(
    shared: &IdentityState,
    oidc: &OidcClient,
    peer: PeerAddress,
    (cookie, callback): (&str, CallbackQuery),
) -> Result<String, SignInRejection> {
    let origin = peer.ip.to_string();
    let verified_person = oidc.finish_sign_in(cookie, callback, (shared.now(), &origin)).await?;
    let account = shared.deps.desk.sign_in_with_provider(verified_person).await?;
    oidc.issue_sign_in_ticket(&account, shared.now())
}

/// Issues the token to the page after the sign-in. The ticket is in a cookie that pages of
/// other sites cannot send.
pub(crate) async fn serve_staff_token(
    State(shared): State<Arc<IdentityState>>,
    Extension(PeerAddress { ip: address, .. }): Extension<PeerAddress>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let oidc = require_oidc_client(&shared)?;
    require_own_page(oidc, &headers)?;

    // Checked only now: a request that another page caused must not count for this address.
    let limited = |retry_after| ApiError::RateLimited { retry_after };
    spend_sign_in_step(&shared, address)?;
    shared.login_throttle.begin_attempt(address).map_err(limited)?;
    let expired = |r: SignInRejection| ApiError::Unauthenticated(r.details.into_owned());
    let ticket = oidc
        .redeem_sign_in_ticket(TICKET_COOKIE.read_cookie_value(oidc, &headers), shared.now())
        .map_err(expired)?;
    shared.login_throttle.forgive_attempt(address);

    let account = shared.deps.find_account(&ticket.site, ticket.agent).await?;
    let account = account
        .filter(|account| !account.disabled)
        .ok_or_else(|| ApiError::Unauthenticated("the account is disabled".into()))?;
    let device = ClientDevice::new(PeerAddress::from_ip(address), &headers);
    let token = issue_staff_token(&shared, &device, &account, SignInProof::Provider).await?;
    let cookie = [(header::SET_COOKIE, TICKET_COOKIE.build_expired_cookie(oidc))];
    Ok((cookie, json_response(StatusCode::OK, &token)).into_response())
}

fn require_own_page(oidc: &OidcClient, headers: &HeaderMap) -> Result<(), ApiError> {
    if let Some(page) = CallingPage::from_headers(headers)
        && !page.is_served_by_gateway()
        && page.origin != PageOrigin::from_header(&oidc.public_address.origin())
    {
        return Err(ApiError::Forbidden("only pages of this gateway may sign people in".into()));
    }
    Ok(())
}

fn spend_sign_in_step(shared: &IdentityState, address: IpAddr) -> Result<(), ApiError> {
    Ok(shared.limiter.spend(Resource::ProviderSignInSteps, &Requester::from_address(address), 1)?)
}

fn require_oidc_client(shared: &IdentityState) -> Result<&OidcClient, ApiError> {
    shared
        .oidc
        .as_deref()
        .ok_or_else(|| ApiError::NotFound("this gateway has no OpenID provider".into()))
}

/// Sends a browser back because its address has made too many attempts.
fn redirect_rate_limited(oidc: &OidcClient) -> Response {
    metric_catalog::GATEWAY_SIGN_INS.with_labels(["limited"]).increment(1);
    redirect_with_result(oidc, SignInProblem::Busy.into(), &[])
}

fn redirect_rejected(
    oidc: &OidcClient,
    rejection: &SignInRejection,
    cookies: &[String],
) -> Response {
    log_rejection(rejection);
    redirect_with_result(oidc, rejection.problem.into(), cookies)
}

fn log_rejection(rejection: &SignInRejection) {
    static LINES: LogLimit = LogLimit::new();

    // Anybody can cause a rejection, and must not fill the log with them.
    if LINES.admit_line().is_none() {
        return;
    }

    let problem: &str = rejection.problem.into();
    let reason = &rejection.details;
    if matches!(rejection.problem, SignInProblem::UntrustedAnswer | SignInProblem::Unavailable) {
        tracing::warn!(
            event = "sign_in.provider_failed",
            problem,
            %reason,
            "sign-in through the OpenID provider failed"
        );
    } else {
        tracing::info!(problem, %reason, "sign-in through the OpenID provider was rejected");
    }
}

/// Sends a browser back to the workspace, with the result as one word.
fn redirect_with_result(oidc: &OidcClient, result: &str, cookies: &[String]) -> Response {
    build_redirect(&format!("{}/#sign-in={result}", oidc.settings.public_address), cookies)
}

fn build_redirect(url: &str, cookies: &[String]) -> Response {
    let headers = [
        (header::LOCATION, url),
        (header::CACHE_CONTROL, "no-store"),
        (header::REFERRER_POLICY, "no-referrer"),
    ];
    let cookies = AppendHeaders(cookies.iter().map(|cookie| (header::SET_COOKIE, cookie.as_str())));
    (StatusCode::SEE_OTHER, headers, cookies, ()).into_response()
}
