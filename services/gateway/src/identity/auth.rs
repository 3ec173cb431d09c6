//! Admits visitors and checks callers, in the same way for HTTP and gRPC.

use super::state::IdentityState;
use super::token_issuing::{issue_token, principal_of_account, visitor_principal};
use crate::admission::call_rejection::CallRejection;
use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::PeerAddress;
use crate::identity::api_keys::{check_relay_not_revoked, is_api_key_revoked, verify_api_key};
use crate::identity::conversation_links::check_link_not_ended;
use crate::identity::customers::{SentJwt, check_anonymous_visitors_allowed, issue_customer_token};
use crate::identity::page_origins::CallingPage;
use crate::identity::proof_of_work::verify_proof;
use crate::identity::queue_limit::load_readable_queues;
use crate::identity::session_basis::SessionBasis;
use crate::identity::tokens::{TokenContent, TokenUse, VerifiedToken};
use frontdesk_core::ids::VisitorId;
use frontdesk_core::limits::start_throttle::ArrivalStep;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::identity::open_sign_ins::TokenOrigin;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_rpc::api_keys::has_key_prefix;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use uuid::Uuid;

/// An expired token can still identify its visitor for this long.
pub(crate) const EXPIRED_VISITOR_TOKEN_GRACE: Millis = Millis::from_mins(30 * 24 * 60);
pub(crate) const MAX_SITE_KEY_BYTES: usize = 200;

/// Issues a token for an anonymous visitor or a customer of a site.
pub(crate) async fn issue_visitor_token(
    shared: &IdentityState,
    peer: PeerAddress,
    config: &SiteConfig,
    page: Option<&CallingPage>,
    request: &v1::IssueVisitorTokenRequest,
) -> Result<v1::Token, CallRejection> {
    let site = &config.id;
    let now = shared.now();
    // An earlier token that fails verification is ignored. A visitor who comes back after a year is
    // a new visitor. A customer's token is ignored too, because only a new JWT may renew it.
    let earlier = shared
        .token_issuer
        .verify_with_grace(&request.previous_token, now, EXPIRED_VISITOR_TOKEN_GRACE)
        .ok()
        .filter(|v| v.principal.role == UserRole::Visitor && v.principal.site == *site)
        .filter(|v| v.basis.is_ordinary());
    if !request.identity_token.is_empty() {
        let anonymous = earlier.map(|earlier| VisitorId::from_uuid(earlier.principal.id));
        let jwt = SentJwt { text: &request.identity_token, page };
        return issue_customer_token(shared, peer, config, jwt, anonymous).await;
    }

    check_anonymous_visitors_allowed(config)
        .map_err(|error| CallRejection::with_reason("anonymous_not_allowed", error))?;
    let principal = match earlier {
        // A known visitor does not depend on the budget that a flood of new visitors uses up.
        Some(earlier) => {
            let requester = peer.signed_in_requester(&earlier.principal);
            shared.limiter.spend(Resource::Requests, &requester, 1)?;
            earlier.principal
        }
        None => {
            let id = admit_new_visitor(shared, peer, config, request.proof.as_ref())?;
            visitor_principal(site, id, "".into())
        }
    };
    let basis = &SessionBasis::Ordinary;
    Ok(issue_token(shared, TokenContent { principal: &principal, basis, generation: 0 })?)
}

/// Returns the id of the new visitor. A proof of work replaces the site's budget: otherwise many
/// networks could use the budget up by repeating one proof.
fn admit_new_visitor(
    shared: &IdentityState,
    peer: PeerAddress,
    site: &SiteConfig,
    proof: Option<&v1::ProofOfWork>,
) -> Result<Uuid, ApiError> {
    shared.overload.check_capacity(&site.id, ArrivalStep::Token)?;
    let network = peer.anonymous_requester();
    let (id, requester) = match site.proof_of_work_bits {
        Some(_) => (verify_proof(&shared.token_issuer, site, proof, shared.now())?, network),
        None => (Uuid::now_v7(), network.with_site(site.id.clone())),
    };
    shared.limiter.spend(Resource::VisitorTokens, &requester, 1)?;
    Ok(id)
}

/// Rejects addresses that must sign in with the OpenID provider.
pub(crate) fn check_password_allowed(shared: &IdentityState, email: &str) -> Result<(), ApiError> {
    match &shared.oidc {
        Some(oidc) if !oidc.settings.allows_password_sign_in(email) => Err(ApiError::Forbidden(
            format!("this account cannot use a password, sign in with {}", oidc.settings.label),
        )),
        _ => Ok(()),
    }
}

/// Applies all limits of the network before the check takes a place that other networks share. The
/// attempt counts as failed until it is forgiven.
pub(crate) fn admit_password_check(
    shared: &IdentityState,
    requester: &Requester,
) -> Result<LimitPermit, ApiError> {
    let address = requester.address();
    shared.limiter.spend(Resource::SignInAttempts, requester, 1)?;
    let throttled = |retry_after| ApiError::RateLimited { retry_after };
    shared.login_throttle.begin_attempt(address).map_err(throttled)?;
    let permit = shared.limiter.hold(Resource::PasswordChecks, requester, 1);
    Ok(permit.inspect_err(|_| shared.login_throttle.forgive_attempt(address))?)
}

/// Checks a token or an API key. Rejects disabled accounts and revoked keys. Counts the call as one
/// request of the caller.
pub(crate) async fn authenticate_bearer(
    shared: &IdentityState,
    peer: PeerAddress,
    bearer: &str,
    token_use: TokenUse,
) -> Result<VerifiedToken, ApiError> {
    let log_rejection = |caller, error: &ApiError| {
        shared.security_log.log_rejection(peer.ip, caller, "call", error)
    };
    let verified = verify_bearer(shared, peer, bearer).await;
    let token = verified.inspect_err(|error| log_rejection(None, error))?;

    // This comes last, so that a token whose password was replaced hears that it has ended.
    let allowed = token_use.check_basis(&token.basis).map_err(ApiError::from);
    allowed.inspect_err(|error| log_rejection(Some(&token.principal), error))?;
    Ok(token)
}

async fn verify_bearer(
    shared: &IdentityState,
    peer: PeerAddress,
    bearer: &str,
) -> Result<VerifiedToken, ApiError> {
    let mut token = if has_key_prefix(bearer) {
        verify_api_key(shared, peer.ip, bearer).await?
    } else {
        shared.token_issuer.verify_with_grace(bearer, shared.now(), Millis::ZERO)?
    };
    peer.check_pass_covers_site(&token.principal.site)?;
    // A token keeps the name from the time of the sign-in, and knows a bot only by its key.
    token.principal = check_not_revoked(shared, &token).await?;
    // Only now, so that a revoked token cannot use up the budget of its owner.
    let requester = peer.with_relay(token.basis.relay_bot()).signed_in_requester(&token.principal);
    shared.limiter.spend(Resource::Requests, &requester, 1)?;
    Ok(token)
}

/// Returns the caller as their account describes them now, with their limits.
pub(crate) async fn check_not_revoked(
    shared: &IdentityState,
    VerifiedToken { principal, generation, basis, .. }: &VerifiedToken,
) -> Result<Principal, ApiError> {
    check_link_not_ended(shared, basis).await?;
    check_relay_not_revoked(shared, &principal.site, basis).await?;
    match shared.deps.find_site(&principal.site).await {
        Ok(Some(site)) => shared.admit_site(&site)?,
        Ok(None) => return Err(ApiError::Unauthenticated("the site does not exist".into())),
        // Callers go on while no desk answers.
        Err(_) => {}
    }

    let Some(agent) = principal.agent_id() else { return Ok(principal.clone()) };
    let account = shared
        .deps
        .find_account(&principal.site, agent)
        .await?
        .filter(|account| account_accepts_token(account, principal, *generation, basis))
        .ok_or_else(|| ApiError::Unauthenticated("the account has been signed out".into()))?;
    if is_api_key_revoked(shared, &principal.site, basis).await? {
        return Err(ApiError::Unauthenticated("the API key is revoked or expired".into()));
    }
    let queues = load_readable_queues(&shared.deps, &account).await?;
    Ok(Principal { queues, ..principal_of_account(&account) })
}

/// Whether the account still accepts a token of this generation. A bot's token ends when the
/// account becomes a person's.
pub(crate) fn account_accepts_token(
    account: &AgentAccount,
    principal: &Principal,
    generation: u32,
    basis: &SessionBasis,
) -> bool {
    account.accepts_token(TokenOrigin { generation, sign_in: basis.sign_in_id() })
        && (account.role == principal.role || principal.is_site_wide_key())
        && (account.profile.bot || !principal.is_bot)
}

/// Extracts the token from an `Authorization` value.
pub(crate) fn parse_bearer_token(value: Option<&str>) -> Result<&str, ApiError> {
    let (scheme, token) = value.and_then(|v| v.split_once(' ')).unwrap_or_default();
    if scheme.eq_ignore_ascii_case("bearer") && !token.is_empty() {
        Ok(token.trim())
    } else {
        Err(ApiError::Unauthenticated("the header `authorization: Bearer TOKEN` is missing".into()))
    }
}
