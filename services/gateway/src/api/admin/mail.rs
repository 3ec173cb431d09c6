//! The supervisors' calls about outgoing mail. The courier sends the mails and limits them.

use super::supervisor_calls::CallingSupervisor;
use crate::api::ApiState;
use crate::deps::with_deadline;
use crate::identity::passwords::{load_usable_link, parse_mail_address};
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, MAIL_CALL_DEADLINE, PasswordLinkMail};

pub(super) async fn check_server(
    shared: &ApiState,
    _: &CallingSupervisor,
    _: v1::GetMailServerStatusRequest,
) -> Result<v1::GetMailServerStatusResponse, ApiError> {
    let call = shared.deps.courier.outgoing_mail.check_mail_server();
    with_deadline(MAIL_CALL_DEADLINE, "courier", call).await
}

pub(super) async fn send_test(
    shared: &ApiState,
    caller: &CallingSupervisor,
    request: v1::SendTestMailRequest,
) -> Result<v1::SendTestMailResponse, ApiError> {
    let (site, to) = (&caller.principal.site, parse_mail_address(&request.email)?);
    let call = shared.deps.courier.outgoing_mail.send_test_mail(site, to, &request.language);
    with_deadline(MAIL_CALL_DEADLINE, "courier", call).await?;
    Ok(v1::SendTestMailResponse {})
}

pub(super) async fn send_password_link(
    shared: &ApiState,
    caller: &CallingSupervisor,
    v1::MailPasswordLinkRequest { token, language }: v1::MailPasswordLinkRequest,
) -> Result<v1::MailPasswordLinkResponse, ApiError> {
    let (site, found) = (&caller.principal.site, load_usable_link(shared, &token).await?);
    if found.link.site != *site {
        return Err(ApiError::NotFound("link".into()));
    }
    let to = parse_mail_address(&found.account.email)?;
    let mail = PasswordLinkMail { to, purpose: found.link.purpose, token, language };
    let call = shared.deps.courier.outgoing_mail.mail_password_link(site, mail);
    with_deadline(MAIL_CALL_DEADLINE, "courier", call).await?;
    Ok(v1::MailPasswordLinkResponse {})
}
