//! Submits the commands that open a conversation, within the visitor's limit of open conversations.
//! Every start and every reopening must go through here.

use super::submission::submit_command_envelope;
use crate::identity::visitor_blocks::check_visitor_not_blocked;
use crate::live::client::ConnectedClient;
use frontdesk_conversation::{CommandEnvelope, ConversationOpening};
use frontdesk_core::ids::VisitorId;
use frontdesk_core::limits::start_throttle::TimedRequest;
use frontdesk_rpc::ApiError;
use uuid::Uuid;

pub(super) async fn submit_opening_command(
    client: &ConnectedClient,
    envelope: CommandEnvelope,
) -> Result<(), ApiError> {
    // This wait is not measured, because a slow desk must not turn visitors away.
    check_visitor_not_blocked(&client.shared, client.principal(), envelope.conversation).await?;

    let opening = Box::pin(submit_within_open_limit(client, envelope));
    client.shared.overload.measure_request(TimedRequest::Start, opening).await
}

async fn submit_within_open_limit(
    client: &ConnectedClient,
    envelope: CommandEnvelope,
) -> Result<(), ApiError> {
    let sessions = &client.shared.deps.sessions;
    let visitor = client.principal();
    let opening = ConversationOpening {
        site: visitor.site.clone(),
        visitor: VisitorId::from_uuid(visitor.id),
        conversation: envelope.conversation,
        attempt: Uuid::now_v7(),
    };
    sessions.begin_conversation_opening(&opening).await?;

    let outcome = submit_command_envelope(client, envelope).await;
    // A command without a final answer may still be committed, so its opening must keep counting.
    if !outcome.as_ref().is_err_and(ApiError::is_retryable)
        && let Err(error) = sessions.end_conversation_opening(&opening).await
    {
        tracing::debug!(%error, "failed to end an opening, it counts until it expires");
    }
    outcome.map(drop)
}
