//! Checks the SMTP server, if one is set. It sends no mail.

use super::finding::DoctorFinding;
use frontdesk_courier::{CourierSettings, check_smtp_server};

const CHECK: &str = "courier.smtp_url";

pub(super) async fn check_outgoing_mail(settings: &CourierSettings) -> Option<DoctorFinding> {
    Some(match check_smtp_server(settings).await? {
        Ok(()) => DoctorFinding::new_passed(CHECK, "the SMTP server accepts the connection"),
        Err(reason) => DoctorFinding::new_failed(
            CHECK,
            format!("{reason}: check courier.smtp_url, courier.smtp_ca_file and the network"),
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::doctor::finding::DoctorVerdict;

    #[tokio::test]
    async fn unreachable_smtp_server_fails_without_showing_its_password() {
        assert_eq!(check_outgoing_mail(&CourierSettings::default()).await, None);
        let smtp_url = "smtp://help:hunter2@127.0.0.1:1".into();
        let settings = CourierSettings { smtp_url, ..CourierSettings::default() };
        let finding = check_outgoing_mail(&settings).await.unwrap();
        assert_eq!(finding.verdict, DoctorVerdict::Fail);
        assert!(!finding.detail.contains("hunter2"), "{}", finding.detail);
    }
}
