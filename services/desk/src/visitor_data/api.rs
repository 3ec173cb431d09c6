//! The call that erases a visitor's data. The gateway streams the export.

use crate::api::{Call, Handlers};
use crate::error::DeskError;
use frontdesk_proto::v1;
use frontdesk_rpc::resolve_visitor_selector;

pub(crate) fn add_handlers(handlers: &mut Handlers) {
    handlers.add(erase_visitor);
}

async fn erase_visitor(
    call: Call,
    request: v1::EraseVisitorRequest,
) -> Result<v1::EraseVisitorResponse, DeskError> {
    let visitor = resolve_visitor_selector(call.site(), &request.visitor);
    let author = (!request.dry_run).then(|| call.author.clone());
    Ok(call.visitor_data.erase_or_count_visitor_data(call.site(), &visitor, author).await?)
}
