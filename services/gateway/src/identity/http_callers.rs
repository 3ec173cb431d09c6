//! Finds out who sends an HTTP request.

use super::auth;
use super::page_origins::{CallingPage, check_page_origin, check_sign_in_origin};
use super::session_basis::ConversationScope;
use super::tokens::VerifiedToken;
use crate::admission::peer_address::PeerAddress;
use crate::identity::IdentityState;
use axum::http::{HeaderMap, header};
use frontdesk_core::identity::sign_in_settings::ApiKeyScope;
use frontdesk_core::principal::Principal;
use frontdesk_rpc::{ApiError, SentApiKey};

/// The caller, and the conversations for which the token is valid. An API key needs `scope`.
pub(crate) async fn authenticate_participant(
    shared: &IdentityState,
    peer: PeerAddress,
    headers: &HeaderMap,
    scope: ApiKeyScope,
) -> Result<(Principal, ConversationScope), ApiError> {
    let token = authenticate_request(shared, peer, headers).await?;
    token.basis.check_scope(scope)?;
    Ok((token.principal, token.basis.conversation_scope()))
}

/// Refuses web pages that may not call for the caller's site.
pub(crate) async fn authenticate_request(
    shared: &IdentityState,
    peer: PeerAddress,
    headers: &HeaderMap,
) -> Result<VerifiedToken, ApiError> {
    let value = headers.get(header::AUTHORIZATION).and_then(|v| v.to_str().ok());
    let (bearer, page) = (auth::parse_bearer_token(value)?, CallingPage::from_headers(headers));
    if let Some(key) = SentApiKey::parse(bearer) {
        check_sign_in_origin(shared, Some(key.site), page.as_ref()).await?;
    }
    let token = auth::authenticate_bearer(shared, peer, bearer).await?;
    if let Some(page) = page {
        let site = shared.deps.load_site(&token.principal.site).await?;
        check_page_origin(shared, &site, Some(&page))?;
    }
    Ok(token)
}
