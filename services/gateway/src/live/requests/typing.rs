//! Passes on that somebody is typing. A visitor's unsent text must reach the staff only if the site
//! has turned that on.

use super::{RequestExecution, submit_and_answer_done, submit_for_done};
use crate::live::connection::ConnectedClient;
use frontdesk_core::conversation::{Command, MAX_TYPING_TEXT_BYTES};
use frontdesk_core::principal::UserRole;
use frontdesk_proto::v1;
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
    Ok(RequestExecution::ordered_start(async move {
        let text = site_shows_typing_text(&client).await.then_some(text);
        Ok(submit_for_done(&client, id, Command::Typing { typing, text }))
    }))
}

/// The site's configuration is cached, so this seldom leaves the process.
async fn site_shows_typing_text(client: &ConnectedClient) -> bool {
    let site = client.shared.deps.find_site(&client.principal().site).await.ok().flatten();
    site.is_some_and(|site| site.widget.show_typing_text)
}
