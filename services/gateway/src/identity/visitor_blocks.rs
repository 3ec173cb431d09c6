//! Rejects blocked visitors. A block ends the visitor's open conversations, and a resolved one
//! takes no message. Only requests that concern no open conversation must therefore ask the desk.

use super::block_checks::BLOCK_CHECK_DEADLINE;
use super::state::IdentityState;
use crate::deps::with_deadline;
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::limits::visitor_block::WriteAttempt;
use frontdesk_core::principal::Principal;
use frontdesk_rpc::ApiError;

/// Rejects a blocked visitor.
pub(crate) async fn check_visitor_not_blocked(
    shared: &IdentityState,
    visitor: &Principal,
    conversation: ConversationId,
) -> Result<(), ApiError> {
    let id = VisitorId::from_uuid(visitor.id);
    let attempt = WriteAttempt::of_visitor(&visitor.site, id, Some(conversation));
    let call = async { shared.block_checks.call(attempt).await.transpose() };
    match with_deadline(BLOCK_CHECK_DEADLINE, "desk", call).await {
        Ok(Some(true)) => return Err(ApiError::VisitorBlocked),
        Ok(_) => {}
        Err(error) => tracing::debug!(%error, "failed to look for a block, admitting the visitor"),
    }
    Ok(())
}
