//! Finds out who sends an HTTP request.

use super::auth;
use super::page_origins::{CallingPage, check_page_origin};
use super::session_basis::ConversationScope;
use crate::admission::http_error::HttpError;
use crate::admission::peer_address::PeerAddress;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::IdentityState;
use axum::http::{HeaderMap, header};
use frontdesk_core::identity::sign_in_settings::ApiKeyScope;
use frontdesk_core::principal::Principal;
use frontdesk_rpc::ApiError;

/// The caller of a route that visitors may not use.
pub(crate) async fn authenticate_request(
    shared: &IdentityState,
    peer: PeerAddress,
    headers: &HeaderMap,
    scope: ApiKeyScope,
) -> Result<Principal, HttpError> {
    Ok(authenticate_participant(shared, peer, headers, scope).await?.0)
}

/// The caller, and the conversations for which the token is valid. Refuses web pages that may not
/// call for the caller's site.
pub(crate) async fn authenticate_participant(
    shared: &IdentityState,
    peer: PeerAddress,
    headers: &HeaderMap,
    scope: ApiKeyScope,
) -> Result<(Principal, ConversationScope), HttpError> {
    let value = headers.get(header::AUTHORIZATION).and_then(|v| v.to_str().ok());
    let (principal, credentials) =
        auth::authenticate_token(shared, peer, auth::parse_bearer_token(value)?, scope).await?;
    if let Some(page) = CallingPage::from_headers(headers) {
        let site = with_deadline(
            CALL_DEADLINE,
            "desk",
            shared.deps.desk.find_site_config(&principal.site),
        )
        .await?
        .ok_or_else(|| ApiError::NotFound("site".into()))?;
        check_page_origin(shared, &site, Some(&page))?;
    }
    Ok((principal, credentials.conversation_scope))
}
