//! Requests that only visitors may send.

use super::conversation_editor::ConversationEditor;
use super::conversation_opening::submit_reopening_command;
use super::conversation_start::{self, NewConversation};
use super::execution::{RequestAnswer, RequestExecution, RequestResult};
use super::keyed_start::start_or_find_by_key;
use super::submission::{submit_command_envelope, submit_for_done};
use crate::identity::visitor_blocks::check_visitor_not_blocked;
use crate::live::client::ConnectedClient;
use frontdesk_conversation::{Command, CommandEnvelope, ContactDetails, ConversationPhase};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::limits::start_throttle::ArrivalStep;
use frontdesk_core::principal::Origin;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::customers::visited_pages::clean_visited_pages;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use uuid::Uuid;

/// Starts a conversation and follows it from its beginning.
pub(super) fn start_conversation(
    client: &Arc<ConnectedClient>,
    request: v1::StartConversation,
) -> RequestResult {
    client.require_visitor()?;
    let new_conversation = NewConversation::from_request(client, request)?;
    if new_conversation.has_key() {
        let start = start_or_find_by_key(client.clone(), new_conversation);
        return Ok(RequestExecution::ordered(Box::pin(start)));
    }
    if let Err(rejection) =
        client.shared.overload.check_capacity(&client.principal().site, ArrivalStep::Start)
    {
        let answer = follow_if_running(client.clone(), new_conversation.id, rejection);
        return Ok(RequestExecution::ordered(answer));
    }

    conversation_start::count_start(client)?;
    let client = client.clone();
    Ok(RequestExecution::ordered(async move {
        client.missing_chat.forget();
        let id = new_conversation.id;
        let warnings =
            Box::pin(conversation_start::submit_start(&client, new_conversation)).await?;
        conversation_start::follow_started_conversation(&client, id, warnings).await
    }))
}

/// Answers a start that finds no room. Its chat may run already, if an earlier answer was lost.
async fn follow_if_running(
    client: Arc<ConnectedClient>,
    id: ConversationId,
    rejection: ApiError,
) -> RequestAnswer {
    if client.missing_chat.was_missing_lately(id) {
        return Err(rejection);
    }
    if let Err(error) = client.load_conversation_summary(id).await {
        if matches!(error, ApiError::NotFound(_)) {
            client.missing_chat.remember(id);
        }
        return Err(rejection);
    }
    super::common::ensure_following_and_return_state(&client, id).await
}

pub(super) fn rate_conversation(
    client: &Arc<ConnectedClient>,
    request: v1::RateConversation,
) -> RequestResult {
    client.require_visitor()?;
    let score = u8::try_from(request.score)
        .map_err(|_| ApiError::InvalidArgument("a score is 1 to 5".into()))?;
    let rate = Command::Rate { score, comment: request.comment.into() };
    let client = client.clone();
    let id = request.conversation_id.parse()?;
    Ok(RequestExecution::ordered(async move {
        // A resolved conversation takes a rating, and its comment reaches the staff.
        check_visitor_not_blocked(&client.shared, client.principal(), id).await?;
        submit_for_done(&client, id, rate).await
    }))
}

pub(super) fn record_page_view(
    client: &Arc<ConnectedClient>,
    request: v1::ViewPage,
) -> RequestResult {
    client.require_visitor()?;
    let client = client.clone();
    let conversation = request.conversation_id.parse()?;
    Ok(RequestExecution::ordered(async move {
        // The system is the author, so only this call rejects a stranger.
        client.load_conversation_summary(conversation).await?;
        let site = client.shared.deps.load_site(&client.principal().site).await?;
        if let Some(pages) = clean_visited_pages(&site, Uuid::now_v7(), &[request.page]) {
            let command = Command::RecordPages(pages);
            let envelope = CommandEnvelope { conversation, origin: Origin::System, command };
            submit_command_envelope(&client, envelope).await?;
        }
        Ok(Some(Frame::Done(v1::Done {})))
    }))
}

pub(super) fn provide_contact_details(
    client: &Arc<ConnectedClient>,
    request: v1::ProvideContact,
) -> RequestResult {
    client.require_visitor()?;
    let v1::ProvideContact { conversation_id, email, phone, text } = request;
    let [email, phone, text] = [email, phone, text].map(|given| given.trim().into());
    let contact = ContactDetails { email, phone, text };
    let client = client.clone();
    let id = conversation_id.parse()?;
    Ok(RequestExecution::ordered(async move {
        let summary = client.load_conversation_summary(id).await?;
        let old_address = summary.email_address.as_deref().filter(|_| !contact.email.is_empty());
        if old_address.is_some_and(|old| !old.eq_ignore_ascii_case(&contact.email)) {
            let details = serde_json::json!({ "is_replaced": true });
            let editor = ConversationEditor::of_client(&client);
            editor.audit_change(&summary, AuditAction::CHANGE_RECIPIENT, details).await?;
        }

        // Contact details reopen a resolved conversation, so the limits for reopening apply to it.
        let command = Command::ProvideContact(contact);
        if matches!(summary.phase, ConversationPhase::Resolved { .. }) {
            submit_reopening_command(&client, id, command).await?;
            return Ok(Some(Frame::Done(v1::Done {})));
        }
        submit_for_done(&client, id, command).await
    }))
}

pub(super) fn reopen_conversation(client: &Arc<ConnectedClient>, id: &str) -> RequestResult {
    client.require_visitor()?;
    let client = client.clone();
    let id = id.parse()?;
    Ok(RequestExecution::ordered(async move {
        submit_reopening_command(&client, id, Command::Reopen).await?;
        Ok(Some(Frame::Done(v1::Done {})))
    }))
}
