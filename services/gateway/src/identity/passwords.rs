//! Sets passwords of the staff: by a link, or with the old password. A link's token never leaves
//! the gateway except to its person; the desk gets only its hash.

use crate::admission::token_refusal::TokenRefusal;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::IdentityState;
use crate::identity::auth::{
    MAX_PASSWORD_BYTES, admit_password_check, check_password_allowed, issue_tokens_after_password,
    sign_in_with_password,
};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::identity::password_link::{LinkPurpose, LinkTokenHash};
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_core::mail::MailAddress;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{
    AgentAccount, ApiError, MAIL_CALL_DEADLINE, PasswordLinkUse, PasswordLinkWithAccount,
    SignInTimeAndAddress,
};
use ring::digest::{SHA256, digest};
use std::net::IpAddr;

pub(crate) async fn create_password_link(
    shared: &IdentityState,
    (site, author): (SiteId, AuditAuthor),
    request: &v1::CreatePasswordLinkRequest,
) -> Result<v1::CreatePasswordLinkResponse, ApiError> {
    let purpose = match request.purpose() {
        v1::PasswordLinkPurpose::Invitation => LinkPurpose::Invitation,
        v1::PasswordLinkPurpose::Reset => LinkPurpose::Reset,
        v1::PasswordLinkPurpose::Unspecified => {
            return Err(ApiError::InvalidArgument("purpose is missing or unknown".into()));
        }
    };
    let token = URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>());
    let (desk, hash) = (&shared.deps.desk, hash_link_token(&token));
    let call = desk.create_password_link(&site, &request.account, purpose, hash, author);
    let created = with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(v1::CreatePasswordLinkResponse { token, link: Some(link_to_proto(&created, shared.now())) })
}

pub(crate) async fn list_password_links(
    shared: &IdentityState,
    site: &SiteId,
) -> Result<v1::ListPasswordLinksResponse, ApiError> {
    let links =
        with_deadline(CALL_DEADLINE, "desk", shared.deps.desk.list_password_links(site)).await?;
    let links = links.iter().map(|link| link_to_proto(link, shared.now())).collect();
    Ok(v1::ListPasswordLinksResponse { links })
}

pub(crate) async fn describe_password_link(
    shared: &IdentityState,
    address: IpAddr,
    token: &str,
) -> Result<v1::ReadPasswordLinkResponse, ApiError> {
    shared.limiter.spend(Resource::SignInAttempts, &Requester::from_address(address), 1)?;
    let found = load_usable_link(shared, token).await?;
    let call = shared.deps.desk.find_site_config(&found.account.site);
    let site = with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(v1::ReadPasswordLinkResponse {
        link: Some(link_to_proto(&found, shared.now())),
        site_title: site.map(|site| site.title.clone()).unwrap_or_default(),
    })
}

pub(crate) async fn use_password_link(
    shared: &IdentityState,
    address: IpAddr,
    request: v1::UsePasswordLinkRequest,
) -> Result<v1::Token, ApiError> {
    check_new_password_fits_sign_in(&request.password)?;
    let _check_permit = admit_password_check(shared, address)?;
    // Nobody can guess a token, so a refusal need not delay the network's sign-ins.
    shared.login_throttle.forgive_attempt(address);
    let link_use = PasswordLinkUse {
        token_hash: load_usable_link(shared, &request.token).await?.link.token_hash,
        password: request.password,
        name: Some(request.name).filter(|name| !name.is_empty()),
        origin: SignInTimeAndAddress { at: shared.now(), client_address: address.to_string() },
    };
    let call = shared.deps.desk.use_password_link(link_use);
    issue_tokens_for_new_password(shared, &with_deadline(CALL_DEADLINE, "desk", call).await?)
}

/// The answer is the same whether or not an account has the address.
pub(crate) async fn request_password_reset(
    shared: &IdentityState,
    address: IpAddr,
    request: &v1::RequestPasswordResetRequest,
) -> Result<(), ApiError> {
    let to = parse_mail_address(&request.email)?;
    check_password_allowed(shared, to.as_str())?;
    shared.limiter.spend(Resource::MailRequests, &Requester::from_address(address), 1)?;
    let origin = SignInTimeAndAddress { at: shared.now(), client_address: address.to_string() };
    let call =
        shared.deps.courier.outgoing_mail.request_password_reset(to, &request.language, origin);
    with_deadline(MAIL_CALL_DEADLINE, "courier", call).await
}

/// The old password is checked by a sign-in, so all its throttles apply.
pub(crate) async fn change_own_password(
    shared: &IdentityState,
    address: IpAddr,
    (account, author): (&AgentAccount, AuditAuthor),
    request: v1::ChangeOwnPasswordRequest,
) -> Result<v1::Token, TokenRefusal> {
    check_new_password_fits_sign_in(&request.new_password)?;
    let sign_in = v1::SignInRequest {
        site: account.site.to_string(),
        email: account.email.clone(),
        password: request.old_password,
        ..Default::default()
    };
    sign_in_with_password(shared, address, &sign_in).await.map_err(|refusal| {
        match refusal.error {
            // That code would tell the client that its token has ended.
            ApiError::Unauthenticated(_) => {
                let error = ApiError::Forbidden("the old password is wrong".into());
                TokenRefusal::with_reason("wrong_password", error)
            }
            _ => refusal,
        }
    })?;
    let call = shared.deps.desk.change_own_password(&account.site, &request.new_password, author);
    Ok(issue_tokens_for_new_password(shared, &with_deadline(CALL_DEADLINE, "desk", call).await?)?)
}

/// The browser token is for the sign-in form, which names no site.
fn issue_tokens_for_new_password(
    shared: &IdentityState,
    account: &AgentAccount,
) -> Result<v1::Token, ApiError> {
    let next_sign_in = v1::SignInRequest { email: account.email.clone(), ..Default::default() };
    issue_tokens_after_password(shared, &next_sign_in, account)
}

fn check_new_password_fits_sign_in(password: &str) -> Result<(), ApiError> {
    if password.len() > MAX_PASSWORD_BYTES {
        let problem = format!("the password is longer than {MAX_PASSWORD_BYTES} bytes");
        return Err(ApiError::InvalidArgument(problem));
    }
    Ok(())
}

pub(crate) async fn load_usable_link(
    shared: &IdentityState,
    token: &str,
) -> Result<PasswordLinkWithAccount, ApiError> {
    let call = shared.deps.desk.read_password_link(hash_link_token(token), shared.now());
    let found = with_deadline(CALL_DEADLINE, "desk", call).await?;
    check_password_allowed(shared, &found.account.email)?;
    Ok(found)
}

fn hash_link_token(token: &str) -> LinkTokenHash {
    let mut hash = LinkTokenHash::default();
    hash.copy_from_slice(digest(&SHA256, token.as_bytes()).as_ref());
    hash
}

fn link_to_proto(
    PasswordLinkWithAccount { link, account }: &PasswordLinkWithAccount,
    now: Timestamp,
) -> v1::PasswordLink {
    let purpose = match link.purpose {
        LinkPurpose::Invitation => v1::PasswordLinkPurpose::Invitation,
        LinkPurpose::Reset => v1::PasswordLinkPurpose::Reset,
    };
    v1::PasswordLink {
        email: account.email.clone(),
        name: account.profile.name.to_string(),
        purpose: purpose.into(),
        expires_at: Some(timestamp_to_proto(link.expires_at)),
        usable: link.is_usable(account, now),
    }
}

pub(crate) fn parse_mail_address(text: &str) -> Result<MailAddress, ApiError> {
    let parsed = text.trim().parse::<MailAddress>();
    parsed.map_err(|reason| ApiError::InvalidArgument(reason.to_string()))
}
