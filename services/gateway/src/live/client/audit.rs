//! Records in the audit log what the staff does over a live connection.

use super::ConnectedClient;
use crate::identity::audit::{
    ConversationAccess, record_conversation_access, record_conversation_read,
};
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_rpc::ApiError;
use serde_json::Value;

/// Maximum number of conversations that a connection remembers as recorded. Above this it forgets
/// all of them, and their next access is recorded again.
const MAX_RECORDED_ACCESSES: usize = 1_000;

/// `details` is a JSON object without data of the customer.
pub(crate) async fn record_action_if_supervisor(
    client: &ConnectedClient,
    action: AuditAction,
    conversation: ConversationId,
    details: Value,
) -> Result<(), ApiError> {
    let caller = client.principal();
    let is_uninvolved = caller.role.may_supervise();
    let access = ConversationAccess { action, conversation, details, is_uninvolved };
    record_conversation_access(&client.shared, caller, client.peer, access).await
}

/// Records that the client reads a conversation of somebody else, once per connection.
pub(crate) async fn record_access_once_unless_own(
    client: &ConnectedClient,
    act: AuditAction,
    summary: &ConversationSummary,
) -> Result<(), ApiError> {
    let shared = &client.shared;
    let reader = client.principal();
    let is_recorded = client.recorded_accesses().0.lock().contains(&(act.clone(), summary.id));
    if !is_recorded
        && record_conversation_read(shared, reader, client.peer, act.clone(), summary).await?
    {
        let mut recorded = client.recorded_accesses().0.lock();
        if recorded.len() >= MAX_RECORDED_ACCESSES {
            recorded.clear();
        }
        recorded.insert((act, summary.id));
    }
    Ok(())
}
