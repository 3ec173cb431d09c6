//! The call that erases a customer's data. The gateway streams the export.

use crate::api::{Call, Handlers};
use crate::error::DeskError;
use frontdesk_proto::v1;

pub(crate) fn add_handlers(handlers: &mut Handlers) {
    handlers.add(erase_customer);
}

async fn erase_customer(
    call: Call,
    request: v1::EraseCustomerRequest,
) -> Result<v1::EraseCustomerResponse, DeskError> {
    let author = (!request.dry_run).then(|| call.author.clone());
    call.visitor_data.erase_or_count_customer(call.site(), &request.customer_id, author).await
}
