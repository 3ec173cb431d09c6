//! Schedules, sends and cancels the replies that wait for an Undo or for a later time.

use super::conversation_changes::{
    admit_change, check_repetition, message_id, parse_copies, submit_command, submit_with_files,
};
use super::conversations::state_with_customer_name;
use super::table::GatewayHandlers;
use crate::api::calls::Call;
use crate::identity::queue_limit::load_readable_summary;
use frontdesk_conversation::{Command, ReplyContent, SendTime};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::audit::{AuditAction, recipient_domains};
use frontdesk_desk_rpc::merged_groups::MergedGroup;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(super) fn add_handlers(GatewayHandlers { signed_in, .. }: &mut GatewayHandlers) {
    signed_in.add(schedule_reply);
    signed_in.add(send_scheduled_reply);
    signed_in.add(cancel_scheduled_reply);
}

async fn schedule_reply(
    call: Call,
    request: v1::ScheduleReplyRequest,
) -> Result<v1::Sent, ApiError> {
    let id = request.conversation_id.parse()?;
    let client_msg_id = message_id(&request.request_id)?;
    let time = parse_send_time(&request)?;
    let blind_copies = parse_copies(&call, "blind_copies", &request.blind_copies).await?;

    admit_change(&call, id).await?;
    if !blind_copies.is_empty() {
        let domains = recipient_domains(&request.blind_copies);
        let details = json!({ "blind_copies": blind_copies.len(), "to_domains": domains });
        call.as_editor().admit_change(id, AuditAction::SET_EMAIL_COPIES, details).await?;
    }

    let text = request.text.as_str().into();
    let resolves = request.resolve;
    let seen_seq =
        call.as_editor().check_reply(id, request.seen_seq, request.seen_merged_until).await?;
    let command = move |attachments| {
        let content = ReplyContent { client_msg_id, text, attachments, blind_copies, resolves };
        Command::ScheduleReply { content: Box::new(content), time, seen_seq }
    };
    let sent = submit_with_files(&call, id, &request.attachment_ids, command).await?;
    check_repetition(&call, &sent, Audience::Public, &request.text, &request.attachment_ids)
        .await
        .map(|()| sent)
}

fn parse_send_time(request: &v1::ScheduleReplyRequest) -> Result<SendTime, ApiError> {
    let Some(send_at) = &request.send_at else {
        return Ok(SendTime::After(Millis::from_secs(request.delay_seconds.into())));
    };
    let time = timestamp_from_proto(send_at).filter(|_| request.delay_seconds == 0);
    time.map(SendTime::At)
        .ok_or_else(|| ApiError::invalid_field("send_at", "must be a time, without delay_seconds"))
}

async fn send_scheduled_reply(
    call: Call,
    request: v1::SendScheduledReplyRequest,
) -> Result<v1::ConversationState, ApiError> {
    let id = request.conversation_id.parse()?;
    admit_change(&call, id).await?;
    submit_command(&call, id, Command::SendScheduledReply { seq: Seq::new(request.seq) }).await?;

    let summary = load_readable_summary(&call.deps, call.caller(), id).await?;
    Ok(state_with_customer_name(&call, summary).await)
}

async fn cancel_scheduled_reply(
    call: Call,
    request: v1::CancelScheduledReplyRequest,
) -> Result<v1::ConversationState, ApiError> {
    let id = request.conversation_id.parse()?;
    admit_change(&call, id).await?;
    submit_command(&call, id, Command::CancelScheduledReply { seq: Seq::new(request.seq) }).await?;

    let mut summary = load_readable_summary(&call.deps, call.caller(), id).await?;
    if request.undo_after_seq != 0 {
        let group = MergedGroup::load(&call.deps.sessions, call.caller(), summary).await?;
        group.undo_reply(Seq::new(request.undo_after_seq)).await?;
        summary = load_readable_summary(&call.deps, call.caller(), id).await?;
    }
    Ok(state_with_customer_name(&call, summary).await)
}
