//! Ties the token of an email's link to the address to which the email went.

use super::session_basis::SessionBasis;
use super::state::IdentityState;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_rpc::ApiError;
use ring::digest::{SHA256, digest};

/// The basis of a token for the conversation's present address. `None` if no link may open it.
pub(crate) fn current_link_basis(summary: &ConversationSummary) -> Option<SessionBasis> {
    let hash = digest(&SHA256, format!("{} {}", summary.id, summary.link_binding()?).as_bytes());
    let address_hash = *hash.as_ref().first_chunk()?;
    Some(SessionBasis::ConversationLink { conversation: summary.id, address_hash })
}

/// Tokens that rest on no link pass without a call.
pub(crate) async fn check_link_not_ended(
    shared: &IdentityState,
    basis: &SessionBasis,
) -> Result<(), ApiError> {
    let SessionBasis::ConversationLink { conversation, .. } = basis else { return Ok(()) };
    match shared
        .deps
        .sessions
        .read_conversation_summary(*conversation, SystemRight::LinkCheck.into())
        .await
    {
        Ok(summary) if current_link_basis(&summary).as_ref() == Some(basis) => Ok(()),
        Err(error) if error.is_retryable() => Err(error),
        _ => Err(ApiError::Unauthenticated("the link is no longer valid".into())),
    }
}
