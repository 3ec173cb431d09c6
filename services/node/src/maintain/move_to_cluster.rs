//! `frontdesk move-to-cluster`: copies the data of one machine, and hands over its keys. It must never
//! write to the data folder.

use crate::cli::{MoveToClusterArgs, SettingsArgs};
use crate::keys::{self, TokenKeysError};
use crate::settings::{FrontdeskSettings, SettingsError, load_settings, load_settings_file};
use crate::shared::desk_schemas::all_desk_schemas;
use frontdesk_core::ids::AuditId;
use frontdesk_desk_store::desk::{DeskDatabase, DeskStoreError, Row};
use frontdesk_desk_store::postgres::{
    DataMove, MoveError, MovedPart, check_move_targets, rehearse_desk_start,
};
use frontdesk_desk_store::sql;
use frontdesk_desk_store::sqlite::StoppedFolder;
use frontdesk_desk_store::sqlite::backup::is_data_folder;
use frontdesk_gateway::TokenKey;
use frontdesk_rpc::write_file_durably;
use frontdesk_runtime::WithPath as _;
use frontdesk_store::postgres::PostgresSettings;
use frontdesk_store::postgres::move_mark::{MoveStage, read_mark};
use frontdesk_store::postgres::pooler_check::connect_with_own_session;
use frontdesk_store::sqlite::SqliteOpenError;
use std::collections::BTreeSet;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

/// The names of the files are the keys that the chart expects in its secrets.
const ENCRYPTION_SECRET_FILE: &str = "secret";
const TOKEN_KEYS_FILE: &str = "keys";
const MARK_POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, thiserror::Error)]
pub(crate) enum MoveToClusterError {
    #[error(transparent)]
    Settings(#[from] SettingsError),
    #[error(transparent)]
    Move(#[from] MoveError),
    #[error(transparent)]
    Desk(#[from] DeskStoreError),
    #[error(transparent)]
    TokenKeys(#[from] TokenKeysError),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("{0} is not a data folder, or this user cannot read it: name the folder with --data")]
    NoDataFolder(PathBuf),
    #[error("a server is running in {0}: stop it, and keep it from starting again")]
    ServerRuns(PathBuf),
    #[error("the data folder comes from a backup: run the server in it for a minute, then move")]
    UnfinishedRestore,
    #[error(
        "{count} of the uploaded files are missing or have the wrong size, such as {example}: take \
         them from a backup, or pass --allow-damaged-files"
    )]
    DamagedFiles { count: usize, example: PathBuf },
    #[error("the cluster's settings lack postgres.url: set it to an empty database")]
    NoDatabase,
    #[error("the server's {0} is missing or wrong: name the server's settings with --config")]
    MissingKey(&'static str),
    #[error(
        "the cluster's settings have another {0}: remove it, and give the cluster the one that \
         this command writes to --keys"
    )]
    OtherKey(&'static str),
    #[error("cannot write {path} ({source}): choose another folder with --keys")]
    WriteKey { path: PathBuf, source: io::Error },
    #[error("stopped before the move was complete")]
    Stopped,
}

/// Blocks the main thread at times, which has nothing else to do.
pub(crate) async fn run_move(args: &MoveToClusterArgs) -> Result<(), MoveToClusterError> {
    let machine = load_settings(&SettingsArgs {
        config: args.config.clone(),
        data: args.data.clone(),
        ..SettingsArgs::default()
    })?;
    let cluster = load_settings_file(Some(args.to.clone()))?;
    if !cluster.given_keys.contains("postgres.url") {
        return Err(MoveToClusterError::NoDatabase);
    }
    if args.wait {
        // The first process of a container ignores a signal that it does not handle.
        let mut terminate = signal(SignalKind::terminate())?;
        return tokio::select! {
            result = wait_for_complete_move(&cluster.postgres) => result.map_err(Into::into),
            _ = terminate.recv() => Err(MoveToClusterError::Stopped),
        };
    }
    if !is_data_folder(&machine.data) {
        return Err(MoveToClusterError::NoDataFolder(machine.data));
    }

    let source = (!args.dry_run).then(|| open_source(&machine.data)).transpose()?;
    let keys = ServerKeys::read(&machine)?;
    keys.reject_other_keys(&cluster)?;
    reject_folder_within(&args.keys, &machine.data)?;
    let Some(source) = source else { return Ok(rehearse_move(&cluster).await?) };
    if !args.allow_damaged_files {
        reject_damaged_files(&source)?;
    }

    let bucket = cluster.attachments.s3.as_ref();
    let Some(data_move) = DataMove::begin(&source, &cluster.postgres, bucket).await? else {
        keys.write_files(&args.keys)?;
        println!("This move is already complete. The keys are in {}.", args.keys.display());
        return Ok(());
    };
    println!("Moving to {}.\n", data_move.describe_targets().await?);
    println!("{:<36}{:>12}{:>12}", "PART", "CHECKED", "COPIED NOW");
    let desk = data_move.copy_desk(&print_part).await?;
    require_logged_erasures(&machine, &desk).await?;
    if !desk.with_encryption_secret(&keys.encryption_secret).has_active_key().await? {
        return Err(MoveToClusterError::MissingKey("encryption key"));
    }
    keys.write_files(&args.keys)?;
    data_move.finish(&print_part).await?;

    println!("\nThe move is complete. Start the cluster with the keys in {}.", args.keys.display());
    println!("Do not start this server again: it would send the same emails and webhooks.");
    Ok(())
}

/// It only reads, because a move needs a database without tables.
async fn wait_for_complete_move(postgres: &PostgresSettings) -> Result<(), MoveError> {
    let connection = connect_with_own_session(postgres).await?;

    println!("Waiting until the move into this database is complete.");
    while read_mark(&connection).await?.is_none_or(|(_, stage)| stage != MoveStage::Complete) {
        tokio::time::sleep(MARK_POLL_INTERVAL).await;
    }
    println!("The move is complete.");
    Ok(())
}

async fn rehearse_move(cluster: &FrontdeskSettings) -> Result<(), MoveError> {
    check_move_targets(&cluster.postgres, cluster.attachments.s3.as_ref()).await?;
    rehearse_desk_start(&cluster.postgres, &all_desk_schemas()).await?;
    println!("The target is reachable and empty. This was a dry run, so nothing was copied.");
    Ok(())
}

fn print_part(MovedPart { name, count, copied }: MovedPart) {
    if count > 0 {
        println!("{name:<36}{count:>12}{copied:>12}");
    }
}

fn open_source(data: &Path) -> Result<StoppedFolder, MoveToClusterError> {
    StoppedFolder::open(data, &all_desk_schemas()).map_err(|error| match error {
        SqliteOpenError::InUse { path } => MoveToClusterError::ServerRuns(path),
        SqliteOpenError::Folder { source, .. } if source.kind() == io::ErrorKind::NotFound => {
            MoveToClusterError::UnfinishedRestore
        }
        error => MoveError::from(error).into(),
    })
}

fn reject_damaged_files(source: &StoppedFolder) -> Result<(), MoveToClusterError> {
    let damaged = source.list_damaged_files().map_err(MoveError::from)?;
    let Some(example) = damaged.first().cloned() else { return Ok(()) };
    Err(MoveToClusterError::DamagedFiles { count: damaged.len(), example })
}

fn reject_folder_within(folder: &Path, data: &Path) -> Result<(), MoveToClusterError> {
    let path = std::path::absolute(folder).with_path(folder)?;
    let data = fs::canonicalize(data).with_path(data)?;
    let existing_part = path.ancestors().find_map(|part| fs::canonicalize(part).ok());
    if existing_part.is_some_and(|part| part.starts_with(data)) {
        let source = io::Error::other("it is in the data folder");
        return Err(MoveToClusterError::WriteKey { path, source });
    }
    Ok(())
}

/// The cluster fills its own erasure log from the rows, so it would miss an entry without a row.
async fn require_logged_erasures(
    machine: &FrontdeskSettings,
    desk: &DeskDatabase,
) -> Result<(), MoveToClusterError> {
    let log = machine.complete_desk_settings().erasure_log.open_log();
    let Some(log) = log.map_err(SettingsError::Invalid)? else { return Ok(()) };
    let entries = log.list_entries().await.map_err(|error| {
        io::Error::other(format!("cannot read the erasure log {}: {error}", log.location()))
    })?;

    let rows: Vec<AuditId> =
        desk.fetch_all(sql!("SELECT id FROM logged_erasures"), Row::read).await?;
    let is_complete = entries.is_subset(&BTreeSet::from_iter(rows));
    if is_complete { Ok(()) } else { Err(MoveToClusterError::UnfinishedRestore) }
}

struct ServerKeys {
    encryption_secret: String,
    token_keys: Vec<TokenKey>,
}

impl ServerKeys {
    fn read(machine: &FrontdeskSettings) -> Result<Self, MoveToClusterError> {
        let secret = machine.encryption.find_secret(&machine.data)?;
        let encryption_secret = secret.ok_or(MoveToClusterError::MissingKey("encryption key"))?;

        let mut gateway = machine.gateway.clone();
        keys::load_configured_token_keys(&mut gateway)?;
        if gateway.token_keys.is_empty() {
            let secret = keys::find_token_key(&machine.data)?;
            let secret = secret.ok_or(MoveToClusterError::MissingKey("token key"))?;
            gateway.token_keys.push(keys::build_folder_token_key(&secret));
        }
        Ok(Self { encryption_secret, token_keys: gateway.token_keys })
    }

    /// Skips key files that exist only on the cluster's machines.
    fn reject_other_keys(&self, cluster: &FrontdeskSettings) -> Result<(), MoveToClusterError> {
        if let Ok(secret) = cluster.encryption.required_secret()
            && !self.encryption_secret.lines().all(|key| secret.contains(key.trim()))
        {
            return Err(MoveToClusterError::OtherKey("encryption key"));
        }

        let mut gateway = cluster.gateway.clone();
        if keys::load_configured_token_keys(&mut gateway).is_ok()
            && !gateway.token_keys.is_empty()
            && !self.token_keys.iter().all(|key| gateway.token_keys.contains(key))
        {
            return Err(MoveToClusterError::OtherKey("token key"));
        }
        Ok(())
    }

    fn write_files(&self, folder: &Path) -> Result<(), MoveToClusterError> {
        let token_keys = toml::Value::try_from(&self.token_keys).map_err(SettingsError::from)?;
        for (name, text) in [
            (ENCRYPTION_SECRET_FILE, format!("{}\n", self.encryption_secret)),
            (TOKEN_KEYS_FILE, format!("{token_keys}\n")),
        ] {
            write_key_file(folder, name, &text).map_err(|source| MoveToClusterError::WriteKey {
                path: folder.join(name),
                source,
            })?;
        }
        Ok(())
    }
}

fn write_key_file(folder: &Path, name: &str, text: &str) -> io::Result<()> {
    let path = folder.join(name);
    if fs::read(&path).is_ok_and(|stored| stored != text.as_bytes()) {
        return Err(io::Error::other("it has another key"));
    }
    DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    write_file_durably(&path, text.as_bytes())
}
