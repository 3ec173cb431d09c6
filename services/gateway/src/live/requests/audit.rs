//! Records in the audit log what the staff does over a live connection.

use crate::identity::audit::{
    record_every_access_unless_own, record_principal_action_if_supervisor,
};
use crate::live::connection::ConnectedClient;
use frontdesk_core::audit::AuditAction;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::ConversationId;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::HashSet;

/// Maximum number of conversations that a connection remembers as recorded. Above this it forgets
/// all of them, and their next access is recorded again.
const MAX_RECORDED_ACCESSES: usize = 1_000;

/// The accesses of one connection that are already in the audit log.
#[derive(Default)]
pub(crate) struct RecordedAccesses(Mutex<HashSet<(AuditAction, ConversationId)>>);

/// See `record_principal_action_if_supervisor`.
pub(crate) async fn record_action_if_supervisor(
    client: &ConnectedClient,
    act: AuditAction,
    subject: impl ToString + Send,
    details: Value,
) -> Result<(), ApiError> {
    let shared = &client.shared;
    let caller = client.principal();
    record_principal_action_if_supervisor(shared, caller, client.peer, act, subject, details).await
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
        && record_every_access_unless_own(shared, reader, client.peer, act.clone(), summary).await?
    {
        let mut recorded = client.recorded_accesses().0.lock();
        if recorded.len() >= MAX_RECORDED_ACCESSES {
            recorded.clear();
        }
        recorded.insert((act, summary.id));
    }
    Ok(())
}
