//! Passes on that somebody is typing. A visitor's unsent text must reach the staff only if the site
//! has turned that on.

use super::{RequestExecution, StartedRequest, submit_and_answer_done, submit_command};
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::live::connection::ConnectedClient;
use frontdesk_core::conversation::{Command, MAX_TYPING_TEXT_BYTES};
use frontdesk_core::principal::UserRole;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(super) fn send_typing_hint(
    client: &Arc<ConnectedClient>,
    request: &v1::Typing,
) -> Result<RequestExecution, ApiError> {
    let typing = request.typing;
    if !typing || request.text.is_empty() || client.principal().role != UserRole::Visitor {
        let command = Command::Typing { typing, text: None };
        return submit_and_answer_done(client, &request.conversation_id, command);
    }
    let start = request.text.len().saturating_sub(MAX_TYPING_TEXT_BYTES);
    let text = Arc::<str>::from(&request.text[request.text.ceil_char_boundary(start)..]);
    let (client, id) = (client.clone(), request.conversation_id.parse()?);
    // In order, so that the text cannot arrive after the message that it became.
    Ok(RequestExecution::Ordered(Box::pin(async move {
        let text = site_shows_typing_text(&client).await.then_some(text);
        let outcome = submit_command(&client, id, Command::Typing { typing, text });
        StartedRequest::AnswerPending(Box::pin(async move {
            outcome.await.map(|_| Some(Frame::Done(v1::Done {})))
        }))
    })))
}

/// The site's configuration is cached, so this seldom leaves the process.
async fn site_shows_typing_text(client: &ConnectedClient) -> bool {
    let call = client.shared.deps.desk.find_site_config(&client.principal().site);
    let site = with_deadline(CALL_DEADLINE, "desk", call).await.ok().flatten();
    site.is_some_and(|site| site.widget.show_typing_text)
}
