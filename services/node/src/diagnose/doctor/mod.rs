//! `frontdesk doctor`: checks the settings and parts of a server or a cluster, and prints problems
//! with their remedies. It changes nothing, except for a test object in the file store that it
//! removes again.

mod encryption;
mod erasure_log;
mod file_store;
mod finding;
mod health;
mod keys_and_certificates;
mod mail_servers;
mod one_machine;
mod openid_provider;
mod postgres_and_redis;
mod postgres_pools;
mod presence_group;
mod processes;
mod secret_files;
mod start_rehearsal;

use crate::cli::{DoctorArgs, OutputFormat};
use crate::ctl::{CtlError, VoterGroupConnection, print_json};
use crate::settings::{self, FrontdeskSettings, SettingsError};
use crate::shared::plural::format_count;
use crate::shared::process_role::ProcessRole;
use finding::{DoctorFinding, DoctorVerdict};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_presence_core::NodeRole;
use std::cmp::Reverse;
use std::path::Path;

#[derive(Debug, thiserror::Error)]
pub(crate) enum DoctorError {
    #[error(transparent)]
    Settings(#[from] SettingsError),
    #[error(transparent)]
    Ctl(#[from] CtlError),
    #[error("cannot print as JSON: {0}")]
    Json(#[from] serde_json::Error),
    #[error("{} failed", format_count(.0, "check"))]
    ChecksFailed(usize),
}

/// Runs all checks and prints the findings, the most serious first. Returns an error if any check fails.
pub(crate) async fn run_doctor(args: &DoctorArgs) -> Result<(), DoctorError> {
    let settings = settings::load_settings(&args.settings)?;
    let mut findings = run_all_checks(args.settings.config.as_deref(), settings, args.role).await?;
    // Equally serious findings keep the order of the checks, in which causes come before effects.
    findings.sort_by_key(|finding| Reverse(finding.verdict));
    match args.output {
        OutputFormat::Json => print_json(&findings)?,
        OutputFormat::Text => finding::print_findings(&findings),
    }
    match findings.iter().filter(|finding| finding.verdict == DoctorVerdict::Fail).count() {
        0 => Ok(()),
        failed_count => Err(DoctorError::ChecksFailed(failed_count)),
    }
}

async fn run_all_checks(
    settings_file: Option<&Path>,
    settings: FrontdeskSettings,
    role: Option<ProcessRole>,
) -> Result<Vec<DoctorFinding>, DoctorError> {
    let mut findings = vec![start_rehearsal::check_start_settings(&settings, role).await];
    if role.is_none_or(|role| role.includes(ProcessRole::Courier)) {
        findings.extend(mail_servers::report_missing_smtp_server(&settings.courier));
    }
    if !settings.is_cluster() {
        findings.extend(one_machine::check_one_machine(&settings).await);
        findings.push(erasure_log::check_erasure_log(&settings).await);
        findings.extend(secret_files::check_secret_file_permissions(settings_file, &settings));
        return Ok(findings);
    }

    findings.extend(keys_and_certificates::check_keys_and_certificates(&settings));
    if role.is_none_or(|role| role.includes(ProcessRole::Gateway)) {
        findings.push(keys_and_certificates::check_configured_token_keys(&settings));
    }

    let uses_postgres = role.is_none_or(ProcessRole::uses_postgres);
    let uses_redis = role.is_none_or(ProcessRole::uses_redis);
    findings.extend(secret_files::check_secret_file_permissions(settings_file, &settings));
    if uses_redis {
        findings.push(encryption::check_redis_encryption(&settings.redis));
    }
    findings.extend(file_store::check_file_store(settings.attachments.s3.as_ref()).await);
    findings.push(erasure_log::check_erasure_log(&settings).await);

    let connection = VoterGroupConnection::open_connection(settings)?;
    let ((postgres, examination), redis, (group, view)) = tokio::join!(
        check_if(uses_postgres, postgres_and_redis::check_postgres(&connection.settings.postgres)),
        check_if(uses_redis, postgres_and_redis::check_redis(&connection.settings.redis)),
        presence_group::check_presence_group(&connection),
    );
    findings.extend(postgres);
    if let Some(examination) = &examination {
        let postgres = &connection.settings.postgres;
        let members = view.iter().flat_map(|view| view.nodes());
        let members: Vec<_> = members.map(|member| member.roles.clone()).collect();
        findings.push(start_rehearsal::check_postgres_start(&connection, role).await);
        findings.push(postgres_pools::check_journal_pools(postgres, examination, &members).await);
        findings.extend(postgres_and_redis::check_desk_postgres(postgres, &members).await);
    }

    // A desk has created the tables, so opening the database changes nothing.
    if examination.as_ref().is_some_and(|found| found.pending_migrations == Ok(0))
        && view.as_ref().is_some_and(|view| view.nodes_with_role(NodeRole::Desk).count() > 0)
        && let Ok(database) = DeskDatabase::open_postgres(&connection.settings.postgres, &[]).await
    {
        findings.push(encryption::check_stored_secrets(&database, &connection.settings).await);
        findings.extend(health::check_health_entries(&database).await);
    }

    // This comes before the group, because it explains why processes have not joined.
    if examination.is_some() && view.is_some() {
        findings.push(start_rehearsal::check_database_owner(&connection, role).await);
    }
    findings.extend(redis);
    findings.extend(group);

    findings.extend(processes::check_processes(&connection, view.as_ref()).await);
    findings.extend(openid_provider::check_openid_provider(&connection.settings.gateway).await);
    findings.extend(mail_servers::check_mail_servers(&connection.settings.courier).await);
    connection.close_connection().await;
    Ok(findings)
}

async fn check_if<T: Default>(is_wanted: bool, check: impl Future<Output = T>) -> T {
    if is_wanted { check.await } else { T::default() }
}
