//! Signs the staff in. Each token of a person belongs to a sign-in that the desk lists and can end.

use super::state::IdentityState;
use super::token_issuing::{describe_token, principal_of_account};
use crate::admission::call_rejection::CallRejection;
use crate::admission::peer_address::PeerAddress;
use crate::identity::auth::{admit_password_check, check_password_allowed};
use crate::identity::browser_tokens::{is_known_browser, issue_browser_token};
use crate::identity::session_basis::SessionBasis;
use crate::identity::token_lifetimes::{staff_session_end, token_lifetime};
use crate::identity::tokens::TokenContent;
use axum::http::{HeaderMap, header};
use frontdesk_conversation::MAX_EMAIL_BYTES;
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::LoadTestPass;
use frontdesk_core::principal::UserRole;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::outgoing_email::SensitiveCall;
use frontdesk_desk_rpc::people::{MAX_PASSWORD_BYTES, PasswordOutcome, VerifiedAccount};
use frontdesk_desk_rpc::sign_in::{
    NewSignIn, PasswordSignIn, SignInTimeAndAddress, TwoFactorProof, TwoFactorRejection,
    TwoFactorStep,
};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;
use std::collections::BTreeMap;
use std::net::IpAddr;

const MAX_USER_AGENT_CHARS: usize = 200;

/// A client as the list of sign-ins shows it.
pub(crate) struct ClientDevice {
    address: IpAddr,
    user_agent: String,
}

impl ClientDevice {
    pub(crate) fn new(peer: PeerAddress, headers: &HeaderMap) -> Self {
        let name = headers.get(header::USER_AGENT).and_then(|value| value.to_str().ok());
        let user_agent = Shortened::to_chars(name.unwrap_or_default(), MAX_USER_AGENT_CHARS)
            .with_ellipsis()
            .into_owned();
        Self { address: peer.ip, user_agent }
    }
}

/// How a person has proved who they are.
#[derive(Clone, Copy)]
pub(crate) enum SignInProof {
    Provider,
    /// With two-factor authentication, if the account has one.
    Password,
    /// Like `Password`, but Frontdesk has generated it.
    GeneratedPassword,
    /// With the token of a session that began at this time. That session gets no longer.
    EarlierSession(Timestamp),
    /// With the operator's link, which was used at this time. The platform has checked the person, as
    /// a provider does.
    Platform(Timestamp),
}

/// Checks a password, and then two-factor authentication.
pub(crate) async fn verify_password(
    shared: &IdentityState,
    peer: PeerAddress,
    request: &v1::SignInRequest,
    step: TwoFactorStep,
) -> Result<VerifiedAccount, CallRejection> {
    if request.email.len() > MAX_EMAIL_BYTES
        || request.site.len() > SiteId::MAX_BYTES
        || request.password.is_empty()
        || request.password.len() > MAX_PASSWORD_BYTES
    {
        let problem = format!(
            "password must have 1 to {MAX_PASSWORD_BYTES} bytes, email at most {MAX_EMAIL_BYTES}, \
             and site at most {}",
            SiteId::MAX_BYTES
        );
        return Err(ApiError::InvalidArgument(problem).into());
    }

    let address = peer.ip;
    let mut requester = peer.anonymous_requester();
    // The simulated staff of a load test have no accounts at an OpenID provider.
    match peer.pass.map(LoadTestPass::site).filter(|site| site.as_str() == request.site) {
        Some(test_site) => requester = requester.with_site(test_site),
        None => check_password_allowed(shared, &request.email)?,
    }
    let _check_permit = admit_password_check(shared, &requester).inspect_err(|_| {
        metric_catalog::GATEWAY_SIGN_INS.with_labels(["limited"]).increment(1);
        shared.security_log.log_failed_sign_in(address, "password", "throttled");
    })?;
    let attempt = PasswordSignIn {
        site: request.site.clone(),
        email: request.email.clone(),
        password: request.password.clone(),
        is_known_browser: is_known_browser(shared, request, shared.now()).await,
        two_factor: TwoFactorProof::new(step, &request.code),
        origin: SignInTimeAndAddress { at: shared.now(), client_address: address.to_string() },
    };

    let call = async {
        if attempt.site.is_empty() {
            return shared.deps.desk.sign_in_without_site(attempt).await;
        }
        shared.deps.desk.sign_in_with_password(attempt).await
    };
    let result = call.await;
    if !matches!(result, Err(ApiError::Unauthenticated(_))) {
        shared.login_throttle.forgive_attempt(address);
    }

    let failure = describe_failure(&result);
    if let Some(reason) = failure {
        shared.security_log.log_failed_sign_in(address, "password", reason);
    }
    let label = if failure.is_some() { "rejected" } else { "ok" };
    metric_catalog::GATEWAY_SIGN_INS.with_labels([label]).increment(1);
    require_verified_account(result?)
}

/// A question for a code or a site is no failure.
fn describe_failure(result: &Result<PasswordOutcome, ApiError>) -> Option<&'static str> {
    match result {
        Ok(PasswordOutcome::TwoFactorNeeded(TwoFactorRejection::Wrong)) => Some("wrong_code"),
        Ok(PasswordOutcome::Expired) => Some("password_expired"),
        Ok(_) => None,
        Err(ApiError::Unauthenticated(_)) => Some("wrong_password"),
        Err(ApiError::RateLimited { .. }) => Some("throttled"),
        Err(_) => Some("not_checked"),
    }
}

pub(crate) fn require_verified_account(
    outcome: PasswordOutcome,
) -> Result<VerifiedAccount, CallRejection> {
    match outcome {
        PasswordOutcome::SignedIn(verified) => Ok(*verified),
        PasswordOutcome::TwoFactorNeeded(rejection) => Err(explain_two_factor(rejection)),
        PasswordOutcome::Expired => {
            let advice = "this generated password has expired; ask for a link to choose a new one";
            Err(CallRejection::with_reason("password_expired", ApiError::Forbidden(advice.into())))
        }
        PasswordOutcome::SiteRequired(sites) => {
            let error =
                ApiError::InvalidState("the account exists in several sites, name one".into());
            let details =
                sites.into_iter().map(|(site, title)| (site.to_string(), title)).collect();
            Err(CallRejection { error, reason: Some("site_required"), details })
        }
    }
}

fn explain_two_factor(rejection: TwoFactorRejection) -> CallRejection {
    let mut details = BTreeMap::new();
    let (reason, advice) = match rejection {
        TwoFactorRejection::Missing => {
            ("two_factor_missing", "give a code of your authenticator app, or a recovery code")
        }
        TwoFactorRejection::Wrong => {
            ("two_factor_wrong", "the code is wrong or used, try the next one")
        }
        TwoFactorRejection::Unreadable => (
            "two_factor_unreadable",
            "the server cannot decrypt your 2FA secret; use a recovery code, or ask the \
             operator to restore the encryption key or to run `frontdesk recover secrets`",
        ),
        TwoFactorRejection::Setup { secret, uri } => {
            details.extend([("secret".into(), secret), ("uri".into(), uri)]);
            (
                "two_factor_setup",
                "set up two-factor authentication first, by signing in with a browser",
            )
        }
    };
    CallRejection { error: ApiError::Forbidden(advice.into()), reason: Some(reason), details }
}

/// Issues a staff token, and a browser token for sign-ins that name `site`, which may be empty. The
/// person must have proved or set the password.
pub(crate) async fn issue_tokens_after_password(
    shared: &IdentityState,
    device: &ClientDevice,
    site: &str,
    VerifiedAccount { account, recovery_codes, password_expires_at }: VerifiedAccount,
    proof: SignInProof,
) -> Result<v1::Token, CallRejection> {
    if account.disabled {
        return Err(ApiError::Unauthenticated("site, email or password is wrong".into()).into());
    }
    let next =
        v1::SignInRequest { site: site.into(), email: account.email.clone(), ..Default::default() };
    let browser_token = issue_browser_token(&shared.token_issuer, &next, &account, shared.now())?;
    // Only the set-up of 2FA returns recovery codes, and it can be a step of any sign-in.
    if !recovery_codes.is_empty() {
        report_changed_credentials(shared, device, &account, AuditAction::SET_UP_TWO_FACTOR).await;
    }

    let proof = password_expires_at.map_or(proof, |_| SignInProof::GeneratedPassword);
    let token = issue_staff_token(shared, device, &account, proof).await?;
    let password_expires_at = password_expires_at.map(timestamp_to_proto);
    Ok(v1::Token { browser_token, recovery_codes, password_expires_at, ..token })
}

/// An intruder keeps an administrator's account by changing its password or its 2FA, so all
/// administrators hear of that. Does nothing for other roles.
pub(crate) async fn report_changed_credentials(
    shared: &IdentityState,
    device: &ClientDevice,
    account: &AgentAccount,
    action: AuditAction,
) {
    if account.role != UserRole::Administrator {
        return;
    }

    let author = AuditAuthor {
        at: shared.now(),
        id: account.id,
        name: account.profile.name.clone(),
        role: account.role,
        network_address: device.address.to_string().into(),
    };
    let notice = SensitiveCall { author, action, subject: String::new() };
    notice.report_to_administrators(&*shared.deps.courier.outgoing_email, &account.site).await;
}

/// Adds a sign-in and issues its first token. The caller must have verified the person before.
pub(crate) async fn issue_staff_token(
    shared: &IdentityState,
    device: &ClientDevice,
    account: &AgentAccount,
    proof: SignInProof,
) -> Result<v1::Token, ApiError> {
    let site = shared.find_open_site(&account.site).await?;
    site.ok_or_else(|| ApiError::Unauthenticated("the site does not exist".into()))?;

    let now = shared.now();
    let generation = account.token_generation;
    let signed_in_at = match proof {
        SignInProof::EarlierSession(start) | SignInProof::Platform(start) => start,
        SignInProof::Provider | SignInProof::Password | SignInProof::GeneratedPassword => now,
    };
    let expires_at = staff_session_end(&shared.settings, signed_in_at);
    let added = shared.deps.desk.add_sign_in(NewSignIn {
        site: account.site.clone(),
        account: account.id,
        token_generation: generation,
        with_provider: matches!(proof, SignInProof::Provider | SignInProof::Platform(_)),
        origin: SignInTimeAndAddress { at: now, client_address: device.address.to_string() },
        user_agent: device.user_agent.clone(),
        expires_at,
    });

    let sign_in = added.await?;
    let basis = &match proof {
        SignInProof::GeneratedPassword => SessionBasis::GeneratedPassword(sign_in),
        SignInProof::Platform(_) => SessionBasis::PlatformSignIn(sign_in),
        _ => SessionBasis::SignIn(sign_in),
    };
    let principal = &principal_of_account(account);
    // Each arriving colleague makes up for one mistyped password, or a large office is locked out.
    let requester = PeerAddress::from_ip(device.address).signed_in_requester(principal);
    if shared.limiter.count_as_active(&requester) {
        shared.login_throttle.forgive_attempt(device.address);
    }

    let grant = TokenContent { principal, basis, generation };
    let lifetime = token_lifetime(&shared.settings, account.role).min(expires_at.since(now));
    let issued = shared.token_issuer.issue_in_session(grant, signed_in_at, now, lifetime)?;
    Ok(describe_token(issued, grant, now))
}
