//! Approves or denies an action of the assistant that a customer has confirmed.

use super::conversation_changes::submit_command;
use super::table::GatewayHandlers;
use crate::api::calls::Call;
use frontdesk_conversation::Command;
use frontdesk_core::ids::Seq;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(super) fn add_handlers(GatewayHandlers { signed_in, .. }: &mut GatewayHandlers) {
    signed_in.add(decide_action);
}

async fn decide_action(
    call: Call,
    request: v1::DecideActionRequest,
) -> Result<v1::DecideActionResponse, ApiError> {
    let id = request.conversation_id.parse()?;
    let details = json!({ "approve": request.approve });
    call.as_editor().admit_change(id, call.audit_action()?, details).await?;

    let command =
        Command::DecideAction { ask_seq: Seq::new(request.ask_seq), is_approved: request.approve };
    submit_command(&call, id, command).await?;
    Ok(v1::DecideActionResponse {})
}
