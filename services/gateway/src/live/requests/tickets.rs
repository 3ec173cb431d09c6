//! Snoozing, waking and fields.

use super::conversation_editor::ConversationChange;
use super::execution::RequestResult;
use super::submission::submit_change;
use crate::live::client::ConnectedClient;
use frontdesk_conversation::Command;
use frontdesk_conversation_proto::{field_values_from_proto, snooze_request_from_proto};
use frontdesk_proto::convert::ConvertError;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(super) fn snooze_conversation(
    client: &Arc<ConnectedClient>,
    r: &v1::SnoozeConversation,
) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let request = snooze_request_from_proto(r).map_err(invalid_argument)?;
    let change = ConversationChange::snooze(request).seen_merged_until(r.seen_merged_until);
    submit_change(client, &r.conversation_id, change)
}

pub(super) fn wake_conversation(client: &Arc<ConnectedClient>, id: &str) -> RequestResult {
    client.require_agent_or_supervisor()?;
    submit_change(client, id, ConversationChange::wake())
}

pub(super) fn set_fields(client: &Arc<ConnectedClient>, r: v1::SetFields) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let values = field_values_from_proto(r.values).map_err(invalid_argument)?;
    let seen_seq = ConversationChange::parse_seen_seq(r.seen_seq);
    let command = Command::SetFields { values, seen_seq };
    submit_change(client, &r.conversation_id, ConversationChange::update(vec![command]))
}

fn invalid_argument(error: ConvertError) -> ApiError {
    ApiError::InvalidArgument(error.to_string())
}
