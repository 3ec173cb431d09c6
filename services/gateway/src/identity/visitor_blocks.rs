//! Refuses blocked visitors. A block ends the visitor's open conversations, and a resolved one
//! takes no message. Only requests that concern no open conversation must therefore ask the desk.

use crate::deps::with_deadline;
use crate::identity::IdentityState;
use frontdesk_core::ids::VisitorId;
use frontdesk_core::principal::Principal;
use frontdesk_rpc::ApiError;
use std::time::Duration;

/// After this time the visitor counts as not blocked, because chats must start without a desk.
const BLOCK_CHECK_DEADLINE: Duration = Duration::from_secs(2);

/// Refuses a blocked visitor.
pub(crate) async fn check_visitor_not_blocked(
    shared: &IdentityState,
    visitor: &Principal,
) -> Result<(), ApiError> {
    let id = VisitorId::from_uuid(visitor.id);
    let call = shared.deps.desk.is_visitor_blocked(&visitor.site, id, shared.now());
    match with_deadline(BLOCK_CHECK_DEADLINE, "desk", call).await {
        Ok(true) => return Err(ApiError::VisitorBlocked),
        Ok(false) => {}
        Err(error) => tracing::debug!(%error, "failed to look for a block, admitting the visitor"),
    }
    Ok(())
}
