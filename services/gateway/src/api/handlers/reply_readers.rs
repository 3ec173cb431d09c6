//! Tells the staff who can read a reply, and asks the owner of a claimed address to verify it.

use super::conversation_changes::{admit_change, submit_command};
use super::conversation_links::find_widget_page;
use super::conversations::state_with_customer_name;
use super::table::GatewayHandlers;
use crate::api::calls::Call;
use crate::identity::queue_limit::load_readable_summary;
use frontdesk_core::conversation::{Command, ConversationSummary};
use frontdesk_desk_core::email::verification::decide_verification_request;
use frontdesk_proto::convert::customer_address_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.signed_in.add(get_reply_readers);
    handlers.signed_in.add(send_verification_email);
}

async fn get_reply_readers(
    call: Call,
    request: v1::GetReplyReadersRequest,
) -> Result<v1::ReplyReaders, ApiError> {
    let id = request.conversation_id.parse()?;
    let summary = load_readable_summary(&call.deps, call.caller(), id).await?;
    let can_verify_by_link = plan_verification(&call, &summary).await?.is_some();
    Ok(v1::ReplyReaders {
        in_widget: summary.is_readable_in_widget(),
        addresses: summary.reply_addresses().map(customer_address_to_proto).collect(),
        copies: summary.email_copies.iter().map(ToString::to_string).collect(),
        can_verify_by_link,
    })
}

async fn send_verification_email(
    call: Call,
    request: v1::SendVerificationEmailRequest,
) -> Result<v1::ConversationState, ApiError> {
    let id = request.conversation_id.parse()?;
    admit_change(&call, id).await?;
    let summary = load_readable_summary(&call.deps, call.caller(), id).await?;
    let Some(command) = plan_verification(&call, &summary).await? else {
        let reason = "the site sends no email, or no address was claimed on a page of its origins";
        return Err(ApiError::InvalidState(reason.into()));
    };

    submit_command(&call, id, command).await?;
    Ok(state_with_customer_name(&call, summary).await)
}

/// `None` if no link could verify the address.
async fn plan_verification(
    call: &Call,
    summary: &ConversationSummary,
) -> Result<Option<Command>, ApiError> {
    let site = call.deps.load_site(call.site()).await?;
    let request = decide_verification_request(summary).filter(|_| site.email.sends_email());
    let Some(request) = request else { return Ok(None) };
    Ok(find_widget_page(call, &site, summary.id).await?.map(|_| request))
}
