//! Checks a server that runs on one machine, by its data folder.

use super::encryption::check_stored_secrets;
use super::finding::DoctorFinding;
use super::{health, keys_and_certificates, mail_servers, openid_provider};
use crate::maintain::recover::open_desk_database;
use crate::run::single_server::acme::CERTIFICATE_LINK;
use crate::scheduled_backups::{backup_name, is_backup_target};
use crate::settings::FrontdeskSettings;
use crate::shared::clock::now;
use crate::shared::plural::format_count;
use frontdesk_desk_core::team::health::{DiskLossRisk, HealthEntry};
use frontdesk_rpc::tls::read_validities_in_file;
use frontdesk_store::sqlite::DataFolder;
use std::path::Path;

const LOW_DISK_MIB: u64 = 1024;
/// The journal's log alone may need this much.
const FULL_DISK_MIB: u64 = 64;

pub(super) async fn check_one_machine(settings: &FrontdeskSettings) -> Vec<DoctorFinding> {
    let database = open_desk_database(settings).await;
    let mut findings = match &database {
        Err(error) => vec![DoctorFinding::new_failed("data", error.to_string())],
        Ok(database) => vec![
            check_server_runs(&settings.data),
            check_free_space(&settings.data),
            check_stored_secrets(database, settings).await,
            match (settings.backup.open_target(), database.list_health_of_all_sites().await) {
                (Err(error), _) => DoctorFinding::new_failed("backup", error),
                (_, Err(error)) => DoctorFinding::new_failed("backup", error.to_string()),
                (_, Ok(entries)) => evaluate_backups(&entries),
            },
        ],
    };
    if let Ok(database) = database {
        findings.extend(health::check_health_entries(&database).await);
    }

    findings.extend(keys_and_certificates::check_gateway_certificate(settings));
    findings.extend(check_acme_certificate(&settings.data));
    findings.extend(openid_provider::check_openid_provider(&settings.gateway).await);
    findings.extend(mail_servers::check_mail_servers(&settings.courier).await);
    findings
}

fn check_acme_certificate(data: &Path) -> Option<DoctorFinding> {
    let own = read_validities_in_file(&data.join(CERTIFICATE_LINK)).ok()?.into_iter().next()?;
    let domain = own.names.join(", ");
    let left = own.valid_until.since(now()).get();
    let days = format_count(left / 86_400_000, "more day");
    let advice = "look for acme.order_failed in the server's log";
    Some(if left == 0 {
        DoctorFinding::new_failed("certificate", format!("{domain} has no valid one: {advice}"))
    } else if left < own.valid_until.since(own.valid_from).get() / 4 {
        DoctorFinding::new_warning("certificate", format!("{domain}: only {days}: {advice}"))
    } else {
        DoctorFinding::new_passed("certificate", format!("{domain}: valid for {days}"))
    })
}

fn check_server_runs(data: &Path) -> DoctorFinding {
    if DataFolder::is_locked(data) {
        DoctorFinding::new_passed("server", format!("runs on {}", data.display()))
    } else {
        DoctorFinding::new_failed("server", "does not run: start it, and read its log if it stops")
    }
}

fn check_free_space(data: &Path) -> DoctorFinding {
    let advice = |mib| format!("only {mib} MiB are free: free some space, or enlarge the disk");
    match rustix::fs::statvfs(data).map(|disk| (disk.f_bavail * disk.f_frsize) >> 20) {
        Ok(mib @ LOW_DISK_MIB..) => {
            DoctorFinding::new_passed("disk", format!("{mib} MiB are free"))
        }
        Ok(mib @ FULL_DISK_MIB..) => DoctorFinding::new_warning("disk", advice(mib)),
        Ok(mib) => DoctorFinding::new_failed("disk", advice(mib)),
        Err(error) => DoctorFinding::new_failed("disk", error.to_string()),
    }
}

fn evaluate_backups(entries: &[HealthEntry]) -> DoctorFinding {
    let Some(entry) = entries.iter().find(|entry| is_backup_target(&entry.subject)) else {
        let advice =
            "no scheduled backup has run: check backup.enabled, and backup.folder or backup.s3";
        return DoctorFinding::new_warning("backup", advice);
    };
    let Some(success) = entry.last_success else {
        return DoctorFinding::new_failed("backup", entry.words.clone());
    };

    let age = format_count(now().since(success.at).get() / 3_600_000, "hour");
    let last = format!("{} in {} is {age} old", backup_name(success.at), entry.subject.name);
    if entry.is_broken() {
        DoctorFinding::new_failed("backup", format!("{}; {last}", entry.words))
    } else if success.next_due_at < now() {
        DoctorFinding::new_warning("backup", format!("{last}: check that the server runs"))
    } else if entries.iter().any(|entry| DiskLossRisk::of_subject(&entry.subject).is_some()) {
        let detail = format!("{last}, but a lost disk would leave no usable backup");
        DoctorFinding::new_warning("backup", detail)
    } else {
        DoctorFinding::new_passed("backup", last)
    }
}
