//! Rejects blocked visitors. A block ends the visitor's open conversations, and a resolved one
//! takes no message. Only requests that concern no open conversation must therefore ask the desk.

use crate::admission::AdmissionState;
use crate::deps::with_deadline;
use crate::identity::IdentityState;
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::limits::visitor_block::WriteAttempt;
use frontdesk_core::principal::Principal;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::CallGatherer;
use std::sync::Arc;
use std::time::Duration;

/// After this time the visitor counts as not blocked, because chats must start without a desk.
const BLOCK_CHECK_DEADLINE: Duration = Duration::from_secs(2);
/// A busy gateway asks for all its visitors together, at this interval.
const BLOCK_CHECK_INTERVAL: Duration = Duration::from_millis(50);

pub(super) type BlockChecks = CallGatherer<WriteAttempt, bool, ApiError>;

pub(super) fn start_block_checks(shared: Arc<AdmissionState>) -> BlockChecks {
    CallGatherer::start("gateway.block_checks", BLOCK_CHECK_INTERVAL, move |attempts| {
        let desk = shared.deps.desk.clone();
        let now = shared.now();
        async move {
            with_deadline(BLOCK_CHECK_DEADLINE, "desk", desk.are_visitors_blocked(attempts, now))
                .await
        }
    })
}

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
