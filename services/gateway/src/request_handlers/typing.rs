//! Passes on that somebody is typing.

use super::{RequestExecution, submit_and_answer_done};
use crate::connection::ConnectedClient;
use frontdesk_core::conversation::Command;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(super) fn send_typing_hint(
    client: &Arc<ConnectedClient>,
    request: &v1::Typing,
) -> Result<RequestExecution, ApiError> {
    let command = Command::Typing { typing: request.typing, text: None };
    submit_and_answer_done(client, &request.conversation_id, command)
}
