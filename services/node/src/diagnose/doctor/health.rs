//! Repeats the problems that the running server shows on the page Health of its sites.

use super::finding::DoctorFinding;
use crate::shared::clock::now;
use crate::shared::plural::format_count;
use frontdesk_desk_core::team::health::{DiskLossRisk, HealthEntry};
use frontdesk_desk_store::desk::DeskDatabase;

/// They are warnings, because one site's broken webhook must not fail the check of a deployment.
pub(super) async fn check_health_entries(database: &DeskDatabase) -> Vec<DoctorFinding> {
    let stored = match database.list_health_of_all_sites().await {
        Ok(entries) => entries,
        Err(error) => return vec![DoctorFinding::new_failed("health", error.to_string())],
    };

    let risks = stored.iter().filter_map(|entry| DiskLossRisk::of_subject(&entry.subject));
    let mut findings = Vec::from_iter(risks.map(describe_risk));

    let current = stored.into_iter().filter_map(|entry| entry.into_current(now()));
    let entries = Vec::from_iter(current.filter(HealthEntry::needs_attention));
    if entries.is_empty() {
        findings.push(DoctorFinding::new_passed("health", "no site reports a broken connection"));
    }
    findings.extend(entries.iter().map(describe_entry));
    findings
}

fn describe_risk(risk: DiskLossRisk) -> DoctorFinding {
    DoctorFinding::new_warning("lost disk", frontdesk_desk::disk_loss_advice(risk))
}

fn describe_entry(entry: &HealthEntry) -> DoctorFinding {
    let HealthEntry { subject, since, .. } = entry;
    let words = entry.describe_problem();
    let site = subject.site.as_ref().map_or("all sites", |site| site.as_str());
    let age = format_count(now().since(*since).get() / 60_000, "minute");
    let advice = frontdesk_desk::health_advice(subject.kind);

    let detail = format!("{} of {site}, for {age}: {words}. {advice}", subject.title());
    DoctorFinding::new_warning("health", detail)
}
