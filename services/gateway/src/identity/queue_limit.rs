//! Loads the limits that a caller carries to the owners of conversations and to the lists. The
//! gateway does not apply them itself.

use crate::deps::GatewayDeps;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Principal, ReadableQueues};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_rpc::ApiError;

/// The value of `Principal::queues`.
pub(crate) async fn load_readable_queues(
    deps: &GatewayDeps,
    account: &AgentAccount,
) -> Result<ReadableQueues, ApiError> {
    // No setting limits these accounts further, so their calls need not depend on the site.
    if !account.role.reads_like_agent() || account.profile.queues.is_empty() {
        return Ok(ReadableQueues::widest_for(account.role));
    }
    let site = deps.load_site(&account.site).await?;
    Ok(account.readable_queues(&site))
}

/// `NotFound` if the reader may not know of the conversation.
pub(crate) async fn load_readable_summary(
    deps: &GatewayDeps,
    reader: &Principal,
    id: ConversationId,
) -> Result<ConversationSummary, ApiError> {
    deps.sessions.read_conversation_summary(id, reader.into()).await
}
