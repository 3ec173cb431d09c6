//! Requests that only visitors may send.

use super::conversation_opening::submit_opening_command;
use super::conversation_start::{self, NewConversation};
use super::{RequestExecution, StartedRequest, submit_and_answer_done};
use crate::connection::ConnectedClient;
use frontdesk_core::conversation::{Command, ContactDetails};
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::Origin;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::{ApiError, CommandEnvelope};
use std::sync::Arc;

const CHAT_START_RESOURCES: [Resource; 2] = [Resource::HourlyChatStarts, Resource::ChatStarts];

/// Starts a conversation and follows it from its beginning.
pub(super) fn start_conversation(
    client: &Arc<ConnectedClient>,
    request: v1::StartConversation,
) -> Result<RequestExecution, ApiError> {
    client.require_visitor()?;
    let new_conversation = NewConversation::from_request(client, request)?;
    client.shared.limiter.spend_both(CHAT_START_RESOURCES, &client.requester, 1)?;
    let client = client.clone();
    Ok(RequestExecution::Ordered(Box::pin(async move {
        StartedRequest::with_answer(
            conversation_start::start_and_follow_conversation(&client, new_conversation).await,
        )
    })))
}

pub(super) fn rate_conversation(
    client: &Arc<ConnectedClient>,
    request: v1::RateConversation,
) -> Result<RequestExecution, ApiError> {
    client.require_visitor()?;
    let score = u8::try_from(request.score)
        .map_err(|_| ApiError::InvalidArgument("a score is 1 to 5".into()))?;
    let rate = Command::Rate { score, comment: request.comment.into() };
    submit_and_answer_done(client, &request.conversation_id, rate)
}

pub(super) fn provide_contact_details(
    client: &Arc<ConnectedClient>,
    request: v1::ProvideContact,
) -> Result<RequestExecution, ApiError> {
    client.require_visitor()?;
    let v1::ProvideContact { conversation_id, email, phone, text } = request;
    let [email, phone, text] = [email, phone, text].map(|given| given.trim().into());
    submit_and_answer_done(
        client,
        &conversation_id,
        Command::ProvideContact(ContactDetails { email, phone, text }),
    )
}

pub(super) fn reopen_conversation(
    client: &Arc<ConnectedClient>,
    id: &str,
) -> Result<RequestExecution, ApiError> {
    client.require_visitor()?;
    client.shared.limiter.spend_both(CHAT_START_RESOURCES, &client.requester, 1)?;
    let origin = Origin::Client(client.principal().clone());
    let envelope = CommandEnvelope { conversation: id.parse()?, origin, command: Command::Reopen };
    let client = client.clone();
    Ok(RequestExecution::Ordered(Box::pin(async move {
        let reopened = submit_opening_command(&client, envelope).await;
        StartedRequest::with_answer(reopened.map(|()| Some(Frame::Done(v1::Done {}))))
    })))
}
