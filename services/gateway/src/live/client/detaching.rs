//! Tells the owner of a conversation when its visitor or its last reader on this gateway has left.

use crate::deps::with_deadline;
use crate::live::state::LiveState;
use frontdesk_core::ids::ConversationId;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

/// Covers the wait for the attach lock and then the call to the owner.
const DETACH_DEADLINE: Duration = Duration::from_secs(5);

/// Detaches this gateway from a conversation, or reports that its visitor has left. Does nothing
/// when somebody follows again. The task ends with the owner's answer or at its time limit.
pub(crate) fn detach_or_report_visitor_left(shared: &Arc<LiveState>, id: ConversationId) {
    let Some(attach_lock) = shared.registry.attach_lock_if_visitor_absent(id) else {
        return;
    };

    let state = shared.clone();
    shared.tasks.spawn("gateway.detach", async move {
        let detaching = async {
            let _permit = acquire_attach_lock(&attach_lock).await?;
            let sessions = &state.deps.sessions;
            let gateway = &state.deps.node_id;
            if state.registry.attach_lock_if_unfollowed(id).is_some() {
                sessions.detach_gateway(gateway, id).await;
                state.registry.remove_unfollowed_conversation(id);
            } else if state.registry.attach_lock_if_visitor_absent(id).is_some() {
                sessions.notify_visitor_left(gateway, id).await;
            }
            Ok(())
        };

        // If the owner does not answer, it keeps publishing to this gateway, which drops the
        // deliveries. That is harmless.
        if let Err(error) = with_deadline(DETACH_DEADLINE, "sessions", detaching).await {
            tracing::debug!(
                conversation = %id,
                %error,
                "failed to detach from conversation, ignoring its further events"
            );
            state.registry.remove_unfollowed_conversation(id);
        }
    });
}

pub(crate) async fn acquire_attach_lock(
    attach_lock: &Semaphore,
) -> Result<tokio::sync::SemaphorePermit<'_>, ApiError> {
    attach_lock.acquire().await.map_err(|_| ApiError::Internal("the attach lock is closed".into()))
}
