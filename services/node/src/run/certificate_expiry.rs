//! Warns in Health before a TLS certificate in this process's settings expires.
//!
//! Several processes of a cluster report under the same name, and only some of them may have the
//! renewed file yet. So no process ends a warning. It ends by itself when nobody repeats it.

use crate::settings::FrontdeskSettings;
use crate::shared::clock::now;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::team::expiry::Expiry;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_rpc::tls::{CertificateValidity, read_validities_in_file};
use frontdesk_runtime::{Job, Supervisor};
use std::path::PathBuf;
use std::time::Duration;

/// Shorter than the lifetime of `HealthKind::Certificate`.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Clone, Copy)]
enum CertificateUse {
    /// A chain expires with its earliest certificate.
    Chain,
    /// The latest authority counts, because the old one stays in the file during a rotation.
    Authorities,
}

#[derive(Clone)]
struct CertificateFile {
    setting: &'static str,
    path: PathBuf,
    used_as: CertificateUse,
}

pub(crate) fn watch_certificate_expiry(
    settings: &FrontdeskSettings,
    database: DeskDatabase,
    tasks: &Supervisor,
) {
    let files = list_certificate_files(settings);
    if !files.is_empty() {
        let check = move || report_expiries(files.clone(), database.clone());
        tasks.spawn_job(Job::every("process.certificate_expiry", CHECK_INTERVAL, check));
    }
}

fn list_certificate_files(settings: &FrontdeskSettings) -> Vec<CertificateFile> {
    use CertificateUse::{Authorities, Chain};
    let cluster = settings.cluster.tls.as_ref();
    let [file_bucket, backup_bucket] =
        [settings.attachments.s3.as_ref(), settings.backup.s3.as_ref()];
    let candidates = [
        ("gateway.tls", settings.gateway.tls.as_ref().map(|files| &files.cert), Chain),
        ("cluster.tls", cluster.map(|files| &files.cert), Chain),
        ("cluster.tls.ca", cluster.and_then(|files| files.ca.as_ref()), Authorities),
        ("postgres.client_cert", settings.postgres.client_cert.as_ref(), Chain),
        ("postgres.ca", settings.postgres.ca.as_ref(), Authorities),
        ("redis.client_cert", settings.redis.client_cert.as_ref(), Chain),
        ("redis.ca", settings.redis.ca.as_ref(), Authorities),
        ("attachments.s3.ca", file_bucket.and_then(|bucket| bucket.ca.as_ref()), Authorities),
        ("backup.s3.ca", backup_bucket.and_then(|bucket| bucket.ca.as_ref()), Authorities),
    ];

    let configured = candidates.into_iter().filter_map(|(setting, path, used_as)| {
        Some(CertificateFile { setting, path: path?.clone(), used_as })
    });
    configured.collect()
}

async fn report_expiries(files: Vec<CertificateFile>, database: DeskDatabase) {
    for file in files {
        // The roles share their settings, so a file may exist only on the machine of another role.
        let certificates = read_validities_in_file(&file.path).unwrap_or_default();
        if let Some(expiry) = find_due_expiry(&certificates, file.used_as, now()) {
            let name = file.setting.to_owned();
            let subject = HealthSubject { site: None, kind: HealthKind::Certificate, name };
            database.report_expiry(&subject, expiry, "", now()).await;
        }
    }
}

/// A certificate that lasts six days is always near its end, so it counts only when it is overdue.
fn find_due_expiry(
    certificates: &[CertificateValidity],
    used_as: CertificateUse,
    now: Timestamp,
) -> Option<Expiry> {
    // The placeholder that precedes the first ACME order was never valid.
    let issued = certificates.iter().filter(|one| one.valid_from < one.valid_until);
    let deciding = match used_as {
        CertificateUse::Chain => issued.min_by_key(|one| one.valid_until),
        CertificateUse::Authorities => issued.max_by_key(|one| one.valid_until),
    }?;

    let expiry = Expiry::of_lifetime(deciding.valid_from, deciding.valid_until);
    (expiry.notice_at <= now).then_some(expiry)
}

#[cfg(test)]
mod tests {
    use super::CertificateUse::{Authorities, Chain};
    use super::*;

    const DAY_MILLIS: u64 = 86_400_000;

    fn find_due_day(last_days: &[u64], used_as: CertificateUse, today: u64) -> Option<u64> {
        let certificates = Vec::from_iter(last_days.iter().map(|day| CertificateValidity {
            path: PathBuf::new(),
            subject: String::new(),
            names: Vec::new(),
            valid_from: Timestamp::ZERO,
            valid_until: Timestamp::from_millis(day * DAY_MILLIS),
        }));
        let now = Timestamp::from_millis(today * DAY_MILLIS);
        Some(find_due_expiry(&certificates, used_as, now)?.at.as_millis() / DAY_MILLIS)
    }

    #[test]
    fn warning_names_the_certificate_that_decides() {
        assert_eq!(find_due_day(&[90, 900], Chain, 70), None);
        assert_eq!(find_due_day(&[90, 900], Chain, 80), Some(90));
        assert_eq!(find_due_day(&[90, 900], Authorities, 80), None);
    }

    #[test]
    fn renewal_on_time_causes_no_warning() {
        assert_eq!(find_due_day(&[6], Chain, 4), None);
        assert_eq!(find_due_day(&[6], Chain, 5), Some(6));
        assert_eq!(find_due_day(&[0], Chain, 5), None);
    }
}
