//! Records a survey's answer that comes through the link of a claimed address. The chat's visitor
//! may be another person, and must not learn it.

use super::submission::submit_command_envelope;
use crate::live::client::ConnectedClient;
use frontdesk_core::conversation::{Command, CommandEnvelope, CommandOutcome};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::Origin;
use frontdesk_core::rules::QuestionKind;
use frontdesk_rpc::ApiError;

/// `None` if the conversation has no other outside reader, and takes an ordinary answer.
pub(super) async fn try_private_answer(
    client: &ConnectedClient,
    conversation: ConversationId,
    kind: QuestionKind,
    number: u8,
) -> Result<Option<CommandOutcome>, ApiError> {
    if !client.basis.is_link_of_claim() {
        return Ok(None);
    }
    let summary = client.load_conversation_summary(conversation).await?;
    let is_in_messenger = summary.addresses.iter().any(|address| !address.is_email());
    if !(summary.is_readable_in_widget() || is_in_messenger) {
        return Ok(None);
    }

    // With the visitor as its author, a message of the same id would tell that it exists.
    let command = Command::for_private_answer(kind, number, summary.public_head_seq)?;

    let envelope = CommandEnvelope { conversation, origin: Origin::System, command };
    submit_command_envelope(client, envelope).await.map(Some)
}
