//! Checks whether mail can be sent. The courier sends the mails and limits them.

use crate::api::{Call, Handlers};
use crate::error::DeskError;
use frontdesk_core::mail::MailAddress;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

pub(crate) fn add_handlers(handlers: &mut Handlers) {
    handlers.add(get_mail_server_status);
    handlers.add(send_test_mail);
}

async fn get_mail_server_status(
    call: Call,
    _: v1::GetMailServerStatusRequest,
) -> Result<v1::GetMailServerStatusResponse, DeskError> {
    Ok(call.courier.outgoing_mail.check_mail_server().await?)
}

async fn send_test_mail(
    call: Call,
    request: v1::SendTestMailRequest,
) -> Result<v1::SendTestMailResponse, DeskError> {
    let to = request.email.trim().parse::<MailAddress>();
    let to = to.map_err(|reason| ApiError::invalid_field("email", reason))?;
    call.courier.outgoing_mail.send_test_mail(call.site(), to, &request.language).await?;
    Ok(v1::SendTestMailResponse {})
}
