//! Adds the conversations in which an agent is a guest to the agent's own.

use crate::deps::with_deadline;
use crate::live::client::ConnectedClient;
use frontdesk_conversation::ConversationSummary;
use std::cmp::Reverse;
use std::time::Duration;

/// Maximum number of conversations that are listed for an agent as a guest.
const MAX_GUEST_CONVERSATIONS: usize = 50;

/// The time limit for adding them to a list. The agent's own conversations are more urgent.
const GUEST_LIST_DEADLINE: Duration = Duration::from_secs(1);

/// Adds the conversations in which an agent is a guest, as far as they can be read, and sorts the
/// list again.
pub(super) async fn add_guest_conversations(
    client: &ConnectedClient,
    list: &mut Vec<ConversationSummary>,
) {
    let Some(agent) = client.principal().agent_id() else { return };
    let call = client.shared.deps.routing.list_guest_conversations(&client.principal().site, agent);
    let guest_conversations = match with_deadline(GUEST_LIST_DEADLINE, "routing", call).await {
        Ok(conversation_ids) => conversation_ids,
        Err(error) => {
            tracing::debug!(
                %agent,
                %error,
                "failed to list conversations with the agent as a guest, leaving them out"
            );
            return;
        }
    };

    for id in guest_conversations.into_iter().take(MAX_GUEST_CONVERSATIONS) {
        if list.iter().any(|summary| summary.id == id) {
            continue;
        }
        // Conversations that cannot be read now appear in a later list.
        list.extend(client.load_conversation_summary(id).await);
    }
    list.sort_by_key(|summary| Reverse(summary.last_event_at));
}
