//! Sets passwords and 2FA secrets, by a link or with the password. It also emails links, because
//! only the gateway knows who must sign in with an OpenID provider instead.

use super::routing::load_own_account;
use super::table::GatewayHandlers;
use crate::admission::call_rejection::CallRejection;
use crate::api::calls::{Call, PublicCall};
use crate::api::state::ApiState;
use crate::identity::auth::{account_accepts_token, admit_password_check, check_password_allowed};
use crate::identity::sign_in::{
    SignInProof, issue_tokens_after_password, report_changed_credentials, require_verified_account,
    verify_password,
};
use crate::pages::mailbox::parse_email_address;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_desk_rpc::convert::password_link_to_proto;
use frontdesk_desk_rpc::outgoing_email::PasswordLinkEmail;
use frontdesk_desk_rpc::people::{
    PasswordLinkUse, PasswordLinkWithAccount, PasswordOutcome, VerifiedAccount,
};
use frontdesk_desk_rpc::sign_in::{
    SignInTimeAndAddress, TwoFactorProof, TwoFactorRejection, TwoFactorStep,
};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(read_password_link);
    handlers.public.add(use_password_link);
    handlers.public.add(request_password_reset);
    handlers.signed_in.add(email_password_link);
    handlers.signed_in.add(change_own_password);
    handlers.signed_in.add(set_up_own_two_factor);
    handlers.signed_in.add(remove_own_two_factor);
}

async fn read_password_link(
    call: PublicCall,
    request: v1::ReadPasswordLinkRequest,
) -> Result<v1::ReadPasswordLinkResponse, ApiError> {
    call.limiter.spend(Resource::SignInAttempts, &Requester::from_address(call.peer.ip), 1)?;
    let found = load_usable_link(&call, &request.token).await?;
    let site = call.deps.find_site(&found.account.site).await?;
    let provider = call.oidc.as_ref().filter(|_| found.link.creator.is_some());
    Ok(v1::ReadPasswordLinkResponse {
        provider_label: provider.map(|oidc| oidc.settings.label.clone()).unwrap_or_default(),
        provider_only: check_password_allowed(&call, &found.account.email).is_err(),
        link: Some(password_link_to_proto(&found, call.now())),
        site_title: site.map(|site| site.title.clone()).unwrap_or_default(),
    })
}

async fn use_password_link(
    call: PublicCall,
    request: v1::UsePasswordLinkRequest,
) -> Result<v1::Token, CallRejection> {
    let address = call.peer.ip;
    let _check_permit = admit_password_check(&call, &call.peer.anonymous_requester())?;
    // Nobody can guess a token, so a rejection need not delay the network's sign-ins.
    call.login_throttle.forgive_attempt(address);
    let log_failure = |reason: &str| call.security_log.log_failed_sign_in(address, "link", reason);
    let found = load_usable_link(&call, &request.token).await;
    let found = found.inspect_err(|_| log_failure("unusable_link"))?;
    check_password_allowed(&call, &found.account.email)?;

    let link_use = PasswordLinkUse {
        token_hash: found.link.token_hash,
        password: request.password,
        name: Some(request.name).filter(|name| !name.is_empty()),
        two_factor: TwoFactorProof::new(TwoFactorStep::Check, &request.code),
        origin: SignInTimeAndAddress { at: call.now(), client_address: address.to_string() },
    };
    let asked = call.deps.desk.use_password_link(link_use);
    let outcome = asked.await?;
    if outcome == PasswordOutcome::TwoFactorNeeded(TwoFactorRejection::Wrong) {
        log_failure("wrong_code");
    }

    let verified = require_verified_account(outcome)?;
    report_changed_credentials(
        &call,
        &call.device,
        &verified.account,
        AuditAction::CHANGE_PASSWORD,
    )
    .await;
    issue_tokens_after_password(&call, &call.device, "", verified, SignInProof::Password).await
}

/// The answer is the same whether or not an account has the address.
async fn request_password_reset(
    call: PublicCall,
    request: v1::RequestPasswordResetRequest,
) -> Result<v1::RequestPasswordResetResponse, ApiError> {
    let address = call.peer.ip;
    let to = parse_email_address(&request.email)?;
    check_password_allowed(&call, to.as_str())?;
    call.limiter.spend(Resource::EmailRequests, &Requester::from_address(address), 1)?;
    let origin = SignInTimeAndAddress { at: call.now(), client_address: address.to_string() };
    let asked =
        call.deps.courier.outgoing_email.request_password_reset(to, &request.language, origin);
    asked.await?;
    Ok(v1::RequestPasswordResetResponse {})
}

async fn email_password_link(
    call: Call,
    request: v1::EmailPasswordLinkRequest,
) -> Result<v1::EmailPasswordLinkResponse, ApiError> {
    let v1::EmailPasswordLinkRequest { token, language } = request;
    let site = call.site();
    let found = load_usable_link(&call, &token).await?;
    if found.link.site != *site {
        return Err(ApiError::NotFound("link".into()));
    }
    let to = parse_email_address(&found.account.email)?;
    let email = PasswordLinkEmail { to, purpose: found.link.purpose, token, language };
    call.deps.courier.outgoing_email.email_password_link(site, email).await?;
    Ok(v1::EmailPasswordLinkResponse {})
}

async fn change_own_password(
    call: Call,
    request: v1::ChangeOwnPasswordRequest,
) -> Result<v1::Token, CallRejection> {
    let is_unchanged =
        request.new_password.to_lowercase().contains(&request.old_password.to_lowercase());
    let mut verified =
        verify_own_password(&call, request.old_password, String::new(), TwoFactorStep::Skip)
            .await?;
    // The token stands in for two-factor authentication, and so far only a cached account has
    // accepted it.
    let token = &call.token;
    if !account_accepts_token(&verified.account, &token.principal, token.generation, &token.basis) {
        return Err(ApiError::Unauthenticated("the sign-in has ended".into()).into());
    }
    // Others have seen a generated password, so it must not become the lasting one.
    if verified.password_expires_at.take().is_some() && is_unchanged {
        let error = ApiError::InvalidArgument("choose a password of your own".into());
        return Err(CallRejection::with_reason("weak_password", error));
    }

    let asked =
        call.deps.desk.change_own_password(call.site(), &request.new_password, call.author.clone());
    verified.account = asked.await?;
    report_changed_credentials(
        &call,
        &call.device,
        &verified.account,
        AuditAction::CHANGE_PASSWORD,
    )
    .await;
    let proof = SignInProof::EarlierSession(call.token.signed_in_at);
    issue_tokens_after_password(&call, &call.device, "", verified, proof).await
}

async fn set_up_own_two_factor(
    call: Call,
    v1::SetUpOwnTwoFactorRequest { password, code }: v1::SetUpOwnTwoFactorRequest,
) -> Result<v1::Token, CallRejection> {
    let verified = verify_own_password(&call, password, code, TwoFactorStep::SetUp).await?;
    issue_tokens_after_password(&call, &call.device, "", verified, SignInProof::Password).await
}

async fn remove_own_two_factor(
    call: Call,
    request: v1::RemoveOwnTwoFactorRequest,
) -> Result<v1::TwoFactor, CallRejection> {
    let verified =
        verify_own_password(&call, request.password, request.code, TwoFactorStep::Remove).await?;
    report_changed_credentials(
        &call,
        &call.device,
        &verified.account,
        AuditAction::REMOVE_TWO_FACTOR,
    )
    .await;
    Ok(v1::TwoFactor::default())
}

/// The password is checked by a sign-in, so all its throttles apply.
async fn verify_own_password(
    call: &Call,
    password: String,
    code: String,
    step: TwoFactorStep,
) -> Result<VerifiedAccount, CallRejection> {
    let site = call.site().to_string();
    let email = load_own_account(call).await?.email.clone();
    let sign_in = v1::SignInRequest { site, email, password, code, ..Default::default() };
    verify_password(call, call.peer, &sign_in, step).await.map_err(|rejection| {
        match rejection.error {
            // That code would tell the client that its token has ended.
            ApiError::Unauthenticated(_) => {
                let error = ApiError::Forbidden("the password is wrong".into());
                CallRejection::with_reason("wrong_password", error)
            }
            _ => rejection,
        }
    })
}

async fn load_usable_link(
    shared: &ApiState,
    token: &str,
) -> Result<PasswordLinkWithAccount, ApiError> {
    shared.deps.desk.read_password_link(hash_secret(token), shared.now()).await
}
