//! Finds out who sends an HTTP request.

use super::auth;
use super::page_origins::{CallingPage, check_page_origin, check_sign_in_origin};
use super::session_basis::ConversationScope;
use super::state::IdentityState;
use super::tokens::{TokenUse, VerifiedToken};
use crate::admission::peer_address::PeerAddress;
use axum::http::{HeaderMap, header};
use frontdesk_core::principal::{Principal, ReadableQueues, UserRole};
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyScope;
use frontdesk_desk_rpc::api_keys::SentApiKey;
use frontdesk_rpc::ApiError;

/// Somebody who asks for a conversation's files or transcript.
pub(crate) struct ConversationCaller {
    pub(crate) principal: Principal,
    /// The conversations for which the token is valid.
    pub(crate) scope: ConversationScope,
    /// Has the budgets of the relay, if one has vouched for the caller.
    pub(crate) peer: PeerAddress,
}

/// An API key needs `scope`.
pub(crate) async fn authenticate_participant(
    shared: &IdentityState,
    peer: PeerAddress,
    headers: &HeaderMap,
    scope: ApiKeyScope,
) -> Result<ConversationCaller, ApiError> {
    let mut token = authenticate_request(shared, peer, headers).await?;
    if let Err(error) = apply_key_scope(&mut token, scope) {
        shared.security_log.log_rejection(peer.ip, Some(&token.principal), "file", &error);
        return Err(error);
    }
    Ok(ConversationCaller {
        scope: token.basis.conversation_scope(),
        peer: peer.with_relay(token.basis.relay_bot()),
        principal: token.principal,
    })
}

/// Checks a key's scope. A site-wide scope gives the key a supervisor's role for this one request.
pub(crate) fn apply_key_scope(
    token: &mut VerifiedToken,
    needed: ApiKeyScope,
) -> Result<(), ApiError> {
    let has_scope = |scope| token.basis.check_scope(scope).is_ok();
    if token.basis.api_key_id().is_some() && needed.site_wide_scope().is_some_and(has_scope) {
        (token.principal.role, token.principal.is_bot) = (UserRole::Supervisor, true);
        token.principal.queues = ReadableQueues::All;
        return Ok(());
    }
    token.basis.check_scope(needed)
}

pub(crate) async fn authenticate_request(
    shared: &IdentityState,
    peer: PeerAddress,
    headers: &HeaderMap,
) -> Result<VerifiedToken, ApiError> {
    authenticate_request_for(shared, peer, headers, TokenUse::Ordinary).await
}

/// Rejects web pages that may not call for the caller's site.
pub(crate) async fn authenticate_request_for(
    shared: &IdentityState,
    peer: PeerAddress,
    headers: &HeaderMap,
    token_use: TokenUse,
) -> Result<VerifiedToken, ApiError> {
    let value = headers.get(header::AUTHORIZATION).and_then(|v| v.to_str().ok());
    let bearer = auth::parse_bearer_token(value)?;
    let page = CallingPage::from_headers(headers);
    if let Some(key) = SentApiKey::parse(bearer) {
        check_sign_in_origin(shared, Some(key.site), page.as_ref()).await?;
    }
    let token = auth::authenticate_bearer(shared, peer, bearer, token_use).await?;
    if let Some(page) = page {
        let site = shared.deps.load_site(&token.principal.site).await?;
        check_page_origin(shared, &site, Some(&page))?;
    }
    Ok(token)
}
