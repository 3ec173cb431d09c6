//! The call for statistics.

use crate::api::{Call, Handlers};
use crate::error::DeskError;
use frontdesk_proto::v1;

pub(crate) fn add_handlers(handlers: &mut Handlers) {
    handlers.add(get_statistics);
}

async fn get_statistics(
    call: Call,
    request: v1::GetStatisticsRequest,
) -> Result<v1::GetStatisticsResponse, DeskError> {
    Ok(call.statistics.compute_report(call.site(), &request).await?)
}
