//! Passes on that somebody is typing or looking. A visitor's unsent text must reach the staff only
//! if the site has turned that on.

use super::execution::{RequestExecution, RequestResult};
use super::submission::{submit_and_answer_done, submit_for_done};
use crate::live::client::ConnectedClient;
use frontdesk_conversation::{Command, MAX_TYPING_TEXT_BYTES};
use frontdesk_conversation_proto::participant_to_proto;
use frontdesk_conversation_rpc::api::sessions::HintReaders;
use frontdesk_core::principal::UserRole;
use frontdesk_proto::v1::{self, server_frame::Frame};
use prost::Message as _;
use std::sync::Arc;

pub(super) fn send_typing_hint(
    client: &Arc<ConnectedClient>,
    request: &v1::Typing,
) -> RequestResult {
    let typing = request.typing;
    if !typing || request.text.is_empty() || client.principal().role != UserRole::Visitor {
        let command = Command::Typing { typing, text: None };
        return submit_and_answer_done(client, &request.conversation_id, command);
    }
    let start = request.text.len().saturating_sub(MAX_TYPING_TEXT_BYTES);
    let text = Arc::<str>::from(&request.text[request.text.ceil_char_boundary(start)..]);
    let client = client.clone();
    let id = request.conversation_id.parse()?;
    // In order, so that the text cannot arrive after the message that it became.
    Ok(RequestExecution::ordered_start(async move {
        let text = site_shows_typing_text(&client).await.then_some(text);
        Ok(submit_for_done(&client, id, Command::Typing { typing, text }))
    }))
}

/// No process remembers who is looking: the conversation's owner only passes the hint on.
pub(super) fn send_viewing_hint(
    client: &Arc<ConnectedClient>,
    v1::Viewing { conversation_id, viewing }: v1::Viewing,
) -> RequestResult {
    let readers = HintReaders::ColleaguesOf(client.require_agent_or_supervisor()?);
    let client = client.clone();
    let id = conversation_id.parse()?;
    Ok(RequestExecution::Concurrent(Box::pin(async move {
        if !client.shared.registry.is_following(id, &client.reader) {
            client.load_conversation_summary(id).await?;
        }
        let by = Some(participant_to_proto(&client.principal().to_participant()));
        let push = v1::ViewingPush { conversation_id: id.to_string(), by, viewing };
        let frame = v1::ServerFrame { id: 0, frame: Some(Frame::Viewing(push)) };
        client.shared.deps.sessions.send_hint_to_gateways(
            id,
            readers,
            frame.encode_to_vec().into(),
        );
        Ok(Some(Frame::Done(v1::Done {})))
    })))
}

/// The site's configuration is cached, so this seldom leaves the process.
async fn site_shows_typing_text(client: &ConnectedClient) -> bool {
    let site = client.shared.deps.find_site(&client.principal().site).await.ok().flatten();
    site.is_some_and(|site| site.widget.show_typing_text)
}
