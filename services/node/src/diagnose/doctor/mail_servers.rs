//! Checks the SMTP server and the IMAP mailbox, if they are set. It sends and reads no email.

use super::finding::DoctorFinding;
use frontdesk_courier::{CourierSettings, check_smtp_server, examine_mailbox};

pub(super) async fn check_mail_servers(settings: &CourierSettings) -> Vec<DoctorFinding> {
    let describe = |()| "the SMTP server accepts the connection".to_owned();
    let smtp = check_smtp_server(settings)
        .await
        .map(|result| evaluate_server("smtp", result.map(describe)));
    let imap = examine_mailbox(settings).await.map(|result| evaluate_server("imap", result));
    smtp.into_iter().chain(imap).collect()
}

pub(super) fn report_missing_smtp_server(settings: &CourierSettings) -> Option<DoctorFinding> {
    let advice = "no mail server is set, so no email is sent: set courier.smtp_url";
    settings.smtp_url.is_empty().then(|| DoctorFinding::new_warning("email", advice))
}

fn evaluate_server(
    protocol: &str,
    result: Result<String, impl std::fmt::Display>,
) -> DoctorFinding {
    let check = format!("courier.{protocol}_url");
    match result {
        Ok(description) => DoctorFinding::new_passed(check, description),
        Err(reason) => DoctorFinding::new_failed(
            &check,
            format!("{reason}: check {check}, courier.{protocol}_ca_file and the network"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnose::doctor::finding::DoctorVerdict::Fail;

    #[tokio::test]
    async fn unreachable_servers_fail_without_showing_their_passwords() {
        let mut settings = CourierSettings::default();
        assert_eq!(check_mail_servers(&settings).await, []);
        settings.smtp_url = "smtp://help:hunter2@127.0.0.1:1".into();
        for scheme in ["imap", "pop3"] {
            settings.imap_url = format!("{scheme}://help:hunter2@127.0.0.1:1");
            let findings = check_mail_servers(&settings).await;
            assert_eq!((findings[0].verdict, findings[1].verdict), (Fail, Fail));
            assert!(!format!("{findings:?}").contains("hunter2"), "{findings:?}");
        }
    }
}
