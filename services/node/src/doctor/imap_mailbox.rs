//! Checks the IMAP mailbox, if one is set. It reads no mail.

use super::finding::DoctorFinding;
use frontdesk_courier::{CourierSettings, examine_mailbox};

const CHECK: &str = "courier.imap_url";

pub(super) async fn check_incoming_mail(settings: &CourierSettings) -> Option<DoctorFinding> {
    Some(match examine_mailbox(settings).await? {
        Ok(description) => DoctorFinding::new_passed(CHECK, description),
        Err(reason) => DoctorFinding::new_failed(
            CHECK,
            format!("{reason}: check courier.imap_url, courier.imap_ca_file and the network"),
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::doctor::finding::DoctorVerdict;

    #[tokio::test]
    async fn unreachable_mailbox_fails_without_showing_its_password() {
        assert_eq!(check_incoming_mail(&CourierSettings::default()).await, None);
        for url in ["imap://help:hunter2@127.0.0.1:1", "pop3://help:hunter2@127.0.0.1:1"] {
            let settings = CourierSettings { imap_url: url.into(), ..CourierSettings::default() };
            let finding = check_incoming_mail(&settings).await.unwrap();
            assert_eq!(finding.verdict, DoctorVerdict::Fail);
            assert!(!finding.detail.contains("hunter2"), "{}", finding.detail);
        }
    }
}
