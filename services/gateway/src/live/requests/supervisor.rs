//! Supervisors' actions on conversations of other agents. Each is written to the audit log first,
//! and stops if that fails.

use super::common::ensure_following_and_return_state;
use super::conversation_editor::{ConversationChange, ConversationEditor};
use super::execution::{RequestExecution, RequestResult};
use super::submission::{submit_change, submit_for_done, submit_for_sent};
use crate::live::client::{ConnectedClient, audit};
use frontdesk_conversation::Command;
use frontdesk_core::ids::{AgentId, ClientMsgId, ConversationId};
use frontdesk_core::size_limits;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::{Value, json};
use std::sync::Arc;

/// For an action that exists only as a frame. Checks that the conversation exists at the
/// supervisor's site, and records the action in the audit log.
pub(super) async fn check_conversation_and_audit_action(
    client: &ConnectedClient,
    id: ConversationId,
    act: AuditAction,
    details: Value,
) -> Result<(), ApiError> {
    client.load_conversation_summary(id).await?;
    audit::record_action_if_supervisor(client, act, id, details).await
}

/// Sends a message that only staff can see.
pub(super) fn send_whisper(client: &Arc<ConnectedClient>, r: v1::SendWhisper) -> RequestResult {
    client.require_supervisor()?;
    let id: ConversationId = r.conversation_id.parse()?;
    let client_msg_id = ClientMsgId::from_client(&r.client_msg_id)?;
    let client = client.clone();
    Ok(RequestExecution::ordered_start(async move {
        check_conversation_and_audit_action(&client, id, AuditAction::WHISPER, json!({})).await?;
        let command =
            Command::Whisper { client_msg_id: client_msg_id.clone(), text: r.text.into() };
        Ok(submit_for_sent(&client, id, client_msg_id, command))
    }))
}

/// Takes the conversation over from its agent and follows it from its beginning.
pub(super) fn take_over_conversation(client: &Arc<ConnectedClient>, id: &str) -> RequestResult {
    let supervisor = client.require_supervisor()?;
    let id: ConversationId = id.parse()?;
    let client = client.clone();
    Ok(RequestExecution::ordered(async move {
        ConversationEditor::of_client(&client).assign_conversation(id, Some(supervisor)).await?;
        ensure_following_and_return_state(&client, id).await
    }))
}

/// Returns the conversation to its previous position in the queue.
pub(super) fn force_release_conversation(
    client: &Arc<ConnectedClient>,
    r: v1::ForceRelease,
) -> RequestResult {
    client.require_supervisor()?;
    let agent: Option<AgentId> =
        if r.agent_id.is_empty() { None } else { Some(r.agent_id.parse()?) };
    size_limits::REASON.check_text("reason", &r.reason)?;
    submit_change(client, &r.conversation_id, ConversationChange::unassign(agent, &r.reason))
}

/// Moves the conversation forward or back in its queue.
pub(super) fn set_conversation_priority(
    client: &Arc<ConnectedClient>,
    r: &v1::SetPriority,
) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let seen_seq = ConversationChange::parse_seen_seq(r.seen_seq);
    let command =
        Command::SetPriority { extra_priority_minutes: r.extra_priority_minutes, seen_seq };
    submit_change(client, &r.conversation_id, ConversationChange::update(vec![command]))
}

/// Submits the command only after the action was recorded. The answer is Done.
pub(super) fn submit_with_audit(
    client: &Arc<ConnectedClient>,
    id: ConversationId,
    act: AuditAction,
    details: Value,
    command: Command,
) -> RequestExecution {
    let client = client.clone();
    RequestExecution::ordered_start(async move {
        check_conversation_and_audit_action(&client, id, act, details).await?;
        Ok(submit_for_done(&client, id, command))
    })
}
