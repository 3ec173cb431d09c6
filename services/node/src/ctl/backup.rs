//! `frontdesk ctl backup` and `restore`: copies a data folder. These commands work on the folder
//! itself, whether its server runs or not, and contact no gateway.

use super::error::CtlError;
use crate::cli::{BackupArgs, OutputFormat, RestoreArgs};
use crate::ctl::printing::output::print_json;
use crate::keys::encryption::ENCRYPTION_KEY_FILE;
use crate::settings::{self, ERASURE_LOG_FOLDER};
use crate::shared::clock::now;
use crate::shared::plural::format_count;
use frontdesk_desk_store::erasure_log::ErasureLog;
use frontdesk_desk_store::sqlite::backup;
use frontdesk_desk_store::sqlite::backup::{
    BackupContentCounts, BackupError, BackupManifest, BackupTarget,
};
use frontdesk_runtime::WithPath as _;
use frontdesk_store::postgres::PostgresSettings;
use std::io;
use std::path::{Path, PathBuf};

/// A voter's data folder contains this folder, but no embedded store.
const VOTER_FOLDER: &str = "presence";
/// Exists only in the folder of a cluster that `frontdesk cluster up` started.
const CLUSTER_SETTINGS_FILE: &str = "cluster.toml";

/// Creates or checks a backup. `config` is the settings file, if given.
pub(super) async fn create_or_check_backup(
    args: BackupArgs,
    config: Option<PathBuf>,
    output: OutputFormat,
) -> Result<(), CtlError> {
    let BackupArgs { backup: backup_folder, data, check } = args;
    let folder = backup_folder.clone();
    if check {
        let manifest = run_blocking_backup_task(move || backup::check_backup(&folder)).await?;
        return print_backup_summary(output, "is complete", &backup_folder, &manifest);
    }
    reject_cluster_folder(config, &data, "to back it up, run", |url| {
        let dump = quote_for_shell(&backup_folder.display().to_string());
        format!("pg_dump --format=custom --exclude-table-data=shards --file={dump} {url}")
    })?;
    let create = move || backup::create_backup(&data, &folder, env!("CARGO_PKG_VERSION"), now());
    let manifest = run_blocking_backup_task(create).await?;
    print_backup_summary(output, "was created", &backup_folder, &manifest)
}

/// Restores a backup into a new data folder.
pub(super) async fn restore_backup(
    args: RestoreArgs,
    config: Option<PathBuf>,
    output: OutputFormat,
) -> Result<(), CtlError> {
    let RestoreArgs { backup: backup_folder, data, from_bucket } = args;
    reject_cluster_folder(
        config.clone(),
        &data,
        "to restore a dump into a new database, run",
        |url| {
            let dump = quote_for_shell(&backup_folder.display().to_string());
            format!("pg_restore --no-owner --dbname={url} {dump}")
        },
    )?;

    let settings = settings::load_settings_file(config.clone())?;
    let lasting_log = settings.open_lasting_erasure_log().map_err(CtlError::Usage)?;
    let erasure_log = lasting_log.or_else(|| find_erasure_log_near(&backup_folder));

    let folder = data.clone();
    let manifest = if from_bucket {
        restore_from_bucket(config, &backup_folder.to_string_lossy(), &data).await?
    } else {
        run_blocking_backup_task(move || backup::restore_backup(&backup_folder, &folder)).await?
    };
    print_backup_summary(output, "was restored", &data, &manifest)?;
    let key_file = data.join(ENCRYPTION_KEY_FILE);
    eprintln!("Copy your key to {}, unless you set encryption.secret.", key_file.display());
    eprintln!("Use your newest list of keys: an older one makes a revoked key valid again.");
    eprintln!(
        "Addresses that were corrected after the backup are back, and their links work again. \
         Ask your team to correct them again before it replies."
    );
    if let Err(error) = carry_over_erasures(erasure_log, &data).await {
        eprintln!(
            "Warning: cannot copy the erasure log, so erased data and removed access may be \
             back: {error}"
        );
    }
    Ok(())
}

/// By default it lies beside the backups, or in the data folder that contains them.
fn find_erasure_log_near(backup: &Path) -> Option<ErasureLog> {
    let backup = backup.canonicalize().ok()?;
    let target = backup.parent()?;
    let old_data = target.ancestors().find(|folder| was_data_folder(folder));
    let mut logs = [target].into_iter().chain(old_data).map(|path| path.join(ERASURE_LOG_FOLDER));
    logs.find(|folder| folder.is_dir()).map(ErasureLog::Folder)
}

/// The reason for a restore is often a lost database, so one of the other parts is enough.
fn was_data_folder(folder: &Path) -> bool {
    backup::is_data_folder(folder)
        || folder.join(VOTER_FOLDER).is_dir()
        || folder.join(ENCRYPTION_KEY_FILE).is_file()
}

/// Copies the log to the place that a server uses if its settings name no other.
async fn carry_over_erasures(log: Option<ErasureLog>, data: &Path) -> io::Result<()> {
    let Some(log) = log else {
        eprintln!(
            "Warning: no erasure log was found, so erased data and removed access may be \
             back. Unless your settings name a place for it, copy the folder {ERASURE_LOG_FOLDER} \
             from the old data folder to {} before you start, if it exists.",
            data.display()
        );
        return Ok(());
    };

    let copy = ErasureLog::Folder(data.join(ERASURE_LOG_FOLDER));
    let entries = log.list_entries().await.with_path(log.location())?;
    for &id in &entries {
        let content = log.read_entry(id).await.with_path(log.location())?;
        copy.write_entry(id, content).await.with_path(copy.location())?;
    }
    let count = format_count(entries.len(), "entry");
    eprintln!("{} has {count}. The next start repeats those after the backup.", log.location());
    Ok(())
}

async fn restore_from_bucket(
    config: Option<PathBuf>,
    name: &str,
    data: &Path,
) -> Result<BackupManifest, CtlError> {
    let target = settings::load_settings_file(config)?.backup.open_target();
    let Some(target @ BackupTarget::Bucket(bucket)) = &target.map_err(CtlError::Usage)? else {
        return Err(CtlError::Usage(
            "backup.s3 is not set: name the settings with --config".into(),
        ));
    };
    if !target.has_manifest(name).await? {
        let names = target.list_names().await?;
        return Err(CtlError::Usage(format!(
            "{name} is no complete backup; the bucket has: {}",
            names.join(", ")
        )));
    }
    Ok(backup::restore_from_bucket(bucket, name, data).await?)
}

/// Refuses to work on a cluster, whose data is in PostgreSQL. The error names PostgreSQL's own
/// program for the task, with the URL from the settings but without its password.
fn reject_cluster_folder(
    config: Option<PathBuf>,
    data: &Path,
    task: &str,
    postgres_command: impl FnOnce(&str) -> String,
) -> Result<(), CtlError> {
    let config =
        config.or_else(|| Some(data.join(CLUSTER_SETTINGS_FILE)).filter(|file| file.is_file()));
    let postgres = match config {
        Some(config) => {
            let settings = settings::load_settings_file(Some(config))?;
            settings.is_cluster().then_some(settings.postgres)
        }
        None => None,
    };

    // One machine that has lost its databases still has the copy of its token key.
    let is_one_machine =
        backup::is_data_folder(data) || data.join(backup::ENCRYPTED_TOKEN_KEY_FILE).exists();
    let is_voter = data.join(VOTER_FOLDER).is_dir() && !is_one_machine;
    if postgres.is_none() && !is_voter {
        return Ok(());
    }

    if postgres.as_ref().and_then(PostgresSettings::separate_desk_settings).is_some() {
        return Err(CtlError::Cluster(
            "this cluster keeps its data in two PostgreSQL databases: see \"Back up two \
             databases\" in the handbook"
                .into(),
        ));
    }

    let url = postgres.as_ref().and_then(PostgresSettings::url_without_password);
    let url = url.map_or_else(|| "\"$URL\"".to_owned(), |url| quote_for_shell(&url));
    Err(CtlError::Cluster(format!(
        "a cluster keeps its data in PostgreSQL: {task} `{}` (it reads the password from \
         PGPASSWORD, or asks for it); see \"Back up and restore\" in the handbook",
        postgres_command(&url)
    )))
}

/// Quotes a word for the shell.
fn quote_for_shell(word: &str) -> String {
    format!("'{}'", word.replace('\'', "'\\''"))
}

async fn run_blocking_backup_task<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, BackupError> + Send + 'static,
) -> Result<T, CtlError> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => Ok(result?),
        Err(panicked) => std::panic::resume_unwind(panicked.into_panic()),
    }
}

fn print_backup_summary(
    output: OutputFormat,
    outcome: &str,
    folder: &Path,
    manifest: &BackupManifest,
) -> Result<(), CtlError> {
    if output == OutputFormat::Json {
        return Ok(print_json(manifest)?);
    }

    let BackupContentCounts { conversations, events, sites, accounts, attachments, audit_entries } =
        &manifest.contents;
    println!(
        "{} {outcome}: {} with {}, {}, {}, {}, {}; created by Frontdesk {}.",
        folder.display(),
        format_count(conversations, "conversation"),
        format_count(events, "event"),
        format_count(attachments, "file"),
        format_count(sites, "site"),
        format_count(accounts, "account"),
        format_count(audit_entries, "audit entry"),
        manifest.frontdesk_version,
    );
    Ok(())
}
