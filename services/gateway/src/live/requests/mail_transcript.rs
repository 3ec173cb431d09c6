//! The request to mail a conversation's transcript. The courier sends the mail, and limits how
//! many an address gets.

use super::{RequestAnswer, RequestExecution, StartedRequest, submit_command};
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::visitor_blocks::check_visitor_not_blocked;
use crate::live::connection::ConnectedClient;
use crate::live::requests::audit::record_action_unless_own;
use frontdesk_core::audit::AuditAction;
use frontdesk_core::conversation::Command;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::UserRole;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(super) fn request_transcript_mail(
    client: &Arc<ConnectedClient>,
    request: v1::MailTranscript,
) -> Result<RequestExecution, ApiError> {
    let (client, id) = (client.clone(), request.conversation_id.parse()?);
    Ok(RequestExecution::Ordered(Box::pin(async move {
        StartedRequest::with_answer(submit_transcript_request(&client, id, &request.email).await)
    })))
}

async fn submit_transcript_request(
    client: &ConnectedClient,
    id: ConversationId,
    email: &str,
) -> RequestAnswer {
    let (shared, principal) = (&client.shared, client.principal());
    if principal.role == UserRole::Visitor {
        shared.limiter.spend(Resource::MailRequests, &client.requester, 1)?;
        check_visitor_not_blocked(shared, principal).await?;
    }
    // A caller who may not read the conversation gets the same answer as for every other request.
    client.load_conversation_summary(id).await?;
    record_action_unless_own(client, AuditAction::MAIL_TRANSCRIPT, id, serde_json::json!({}))
        .await?;
    let call = shared.deps.desk.find_site_config(&principal.site);
    let site = with_deadline(CALL_DEADLINE, "desk", call).await?;
    if !site.is_some_and(|site| site.mail.sends_mail()) {
        return Err(ApiError::InvalidState("the site sends no mail".into()));
    }
    submit_command(client, id, Command::RequestTranscript { email: email.trim().into() }).await?;
    Ok(Some(Frame::Done(v1::Done {})))
}
