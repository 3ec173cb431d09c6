//! The request to email a conversation's transcript. The courier sends the email, and limits how
//! many an address gets.

use super::conversation_editor::ConversationEditor;
use super::execution::{RequestAnswer, RequestExecution, RequestResult};
use super::submission::submit_command_envelope;
use crate::identity::visitor_blocks::check_visitor_not_blocked;
use crate::live::client::ConnectedClient;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{CommandEnvelope, Event};
use frontdesk_conversation_proto::event_from_proto;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::{Audience, Origin, UserRole};
use frontdesk_core::rejection;
use frontdesk_desk_core::access::audit::{AuditAction, recipient_domains};
use frontdesk_desk_core::channels::email::transcript::{
    decide_transcript_request, transcript_recipient,
};
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use serde_json::json;
use std::sync::Arc;

pub(super) fn request_transcript_email(
    client: &Arc<ConnectedClient>,
    request: v1::EmailTranscript,
) -> RequestResult {
    let client = client.clone();
    let id = request.conversation_id.parse()?;
    Ok(RequestExecution::ordered(async move {
        submit_transcript_request(&client, id, request.email.trim()).await
    }))
}

async fn submit_transcript_request(
    client: &ConnectedClient,
    id: ConversationId,
    email: &str,
) -> RequestAnswer {
    let shared = &client.shared;
    let principal = client.principal();
    if principal.role == UserRole::Visitor {
        shared.limiter.spend(Resource::EmailRequests, &client.requester, 1)?;
        check_visitor_not_blocked(shared, principal, id).await?;
    }

    // A caller who may not read the conversation gets the same answer as for every other request.
    let summary = client.load_conversation_summary(id).await?;
    let earlier = if summary.has_email_events { load_requests(client, id).await? } else { vec![] };

    // The address is personal data, so only the conversation's event has all of it.
    let own_address = summary.email_address.as_deref().unwrap_or_default();
    let is_other = !email.is_empty() && !email.eq_ignore_ascii_case(own_address);
    let mut details = json!({ "request": earlier.len() + 1, "to_other_address": is_other });
    if is_other && principal.role != UserRole::Visitor {
        details["to_domains"] = json!(recipient_domains(&[email]));
    }
    let editor = ConversationEditor::of_client(client);
    editor.audit_change(&summary, AuditAction::EMAIL_TRANSCRIPT, details).await?;

    let site = shared.deps.find_site(&principal.site).await?;
    if !site.is_some_and(|site| site.email.sends_email()) {
        return Err(ApiError::InvalidState(rejection::SITE_SENDS_NO_EMAIL.into()));
    }

    if let Some(command) = decide_transcript_request(&summary, &earlier, principal.role, email)? {
        // The visitor is never the author of an event that the visitor may not see.
        let origin = match principal.role {
            UserRole::Visitor => Origin::System,
            _ => Origin::Client(principal.clone()),
        };

        submit_command_envelope(client, CommandEnvelope { conversation: id, origin, command })
            .await?;
    }
    Ok(Some(Frame::Done(v1::Done {})))
}

async fn load_requests(
    client: &ConnectedClient,
    id: ConversationId,
) -> Result<Vec<Event>, ApiError> {
    let mut requests = Vec::new();
    let mut next_page = Some(Seq::ZERO);
    while let Some(after) = next_page {
        let page = client
            .shared
            .deps
            .sessions
            .scan_event_page(id, Audience::Internal, after, SystemRight::CheckedCaller)
            .await?;
        let events = page.events.into_iter().flat_map(|event| event_from_proto(event, Seq::ZERO));
        requests.extend(events.filter(|event| transcript_recipient(event).is_some()));
        next_page = page.next_page;
    }
    Ok(requests)
}
