//! Tells the staff who can read a reply.

use super::table::GatewayHandlers;
use crate::api::calls::Call;
use crate::identity::queue_limit::load_readable_summary;
use frontdesk_conversation_proto::customer_address_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.signed_in.add(get_reply_readers);
}

async fn get_reply_readers(
    call: Call,
    request: v1::GetReplyReadersRequest,
) -> Result<v1::ReplyReaders, ApiError> {
    let id = request.conversation_id.parse()?;
    let summary = load_readable_summary(&call.deps, call.caller(), id).await?;
    Ok(v1::ReplyReaders {
        in_widget: summary.is_readable_in_widget(),
        addresses: summary.reply_addresses().map(customer_address_to_proto).collect(),
        copies: summary.email_copies.iter().map(ToString::to_string).collect(),
    })
}
