//! Applies `limit_agents_to_own_queues`, which the owner of a conversation does not know. Each way
//! on which a client names a conversation to read must pass here.

use crate::deps::GatewayDeps;
use frontdesk_core::conversation::{CommandError, ConversationSummary};
use frontdesk_core::ids::{AgentId, ConversationId};
use frontdesk_core::principal::Principal;
use frontdesk_desk_core::site::queue_limit::{ReadableQueues, is_uninvolved_agent};
use frontdesk_rpc::ApiError;

/// `NotFound` if the reader may not know of the conversation.
pub(crate) async fn load_readable_summary(
    deps: &GatewayDeps,
    reader: &Principal,
    id: ConversationId,
) -> Result<ConversationSummary, ApiError> {
    let summary = deps.sessions.read_conversation_summary(id, Some(reader.clone())).await?;
    check_queue_limit(deps, reader, &summary).await?;
    Ok(summary)
}

pub(crate) async fn check_queue_limit(
    deps: &GatewayDeps,
    reader: &Principal,
    summary: &ConversationSummary,
) -> Result<(), ApiError> {
    // An agent's own chats must not depend on the desk.
    if !is_uninvolved_agent(reader, summary) {
        return Ok(());
    }
    let site = deps.load_site(&reader.site).await?;
    let account = deps.find_account(&reader.site, AgentId::from_uuid(reader.id)).await?;
    match account.map(|account| ReadableQueues::of_account(&site, &account)) {
        Some(queues) if queues.allow_reading(reader, summary) => Ok(()),
        _ => Err(CommandError::NotFound.into()),
    }
}
