//! Runs PostgreSQL and Redis from the machine's installed programs. Their files are in the
//! cluster's folder, and they have their own password.

use super::cluster_files::ClusterFiles;
use super::error::LocalClusterError;
use super::layout::ClusterLayout;
use super::supervised_process::ProcessSpec;
use crate::shared::desk_schemas::all_desk_schemas;
use frontdesk_core::format::DataFormat;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_runtime::WithPath as _;
use frontdesk_store::postgres::PostgresSettings;
use frontdesk_store::postgres::local_server::{
    LocalLogin, LocalPostgres, find_postgres_binary, find_postgres_user,
};
use rustix::process::Signal;
use std::path::PathBuf;
use std::time::Duration;
use std::{fs, io};
use tokio::time::sleep;

/// Pause between two attempts to reach the database.
const DATABASE_RETRY_DELAY: Duration = Duration::from_millis(200);

fn local_postgres(layout: &ClusterLayout, files: &ClusterFiles) -> LocalPostgres {
    LocalPostgres { data_folder: files.folder.join("postgres"), address: layout.postgres }
}

/// Creates the files of both servers if there are none.
pub(super) async fn create_database_files(
    layout: &ClusterLayout,
    files: &ClusterFiles,
) -> Result<(), LocalClusterError> {
    let redis_folder = files.folder.join("redis");
    fs::create_dir_all(&redis_folder).with_path(&redis_folder)?;

    let postgres = local_postgres(layout, files);
    let password = files.password.clone();
    let created = tokio::task::spawn_blocking(move || {
        postgres.create_files(LocalLogin::Password { user: "frontdesk", password: &password })
    });
    created.await.map_err(io::Error::other)?.map_err(|source| match source.kind() {
        io::ErrorKind::NotFound => LocalClusterError::Program {
            program: "initdb",
            package: "PostgreSQL 15 or later",
            source,
        },
        _ => LocalClusterError::Settings(format!(
            "cannot create the database in {}: {source}",
            files.folder.display()
        )),
    })
}

pub(super) fn postgres_spec(layout: &ClusterLayout, files: &ClusterFiles) -> ProcessSpec {
    ProcessSpec {
        name: "postgres".into(),
        kind: "postgres",
        start_rank: 0,
        program: find_postgres_binary("postgres"),
        args: local_postgres(layout, files).server_arguments(),
        user_and_group: find_postgres_user(),
        log: files.log_path("postgres"),
        process: None,
        namespace: layout.namespace_at_address(layout.postgres),
        // PostgreSQL's "fast" shutdown closes connections but loses no data.
        stop_signal: Signal::INT,
    }
}

pub(super) fn redis_spec(layout: &ClusterLayout, files: &ClusterFiles) -> ProcessSpec {
    let mut args = Vec::new();
    let mut set = |key: &str, value: String| args.extend([format!("--{key}"), value]);
    set("port", layout.redis.port().to_string());
    set("bind", layout.redis.ip().to_string());
    set("dir", files.folder.join("redis").display().to_string());
    set("save", String::new());
    set("appendonly", "no".into());
    set("requirepass", files.password.clone());

    ProcessSpec {
        name: "redis".into(),
        kind: "redis",
        start_rank: 0,
        program: PathBuf::from("redis-server"),
        args,
        user_and_group: None,
        log: files.log_path("redis"),
        process: None,
        namespace: layout.namespace_at_address(layout.redis),
        stop_signal: Signal::TERM,
    }
}

/// Opens the desk's tables as soon as the database answers.
pub(super) async fn open_desk_store(
    layout: &ClusterLayout,
    files: &ClusterFiles,
    desk_url: Option<String>,
    time_limit: Duration,
) -> Result<DeskDatabase, LocalClusterError> {
    // All processes of a local cluster run this program.
    let url = files.postgres_url(layout);
    let active_format = DataFormat::NEWEST;
    let settings = PostgresSettings { url, desk_url, active_format, ..Default::default() };
    // Only the pauses count, because on a busy machine the attempts themselves take long.
    let mut paused_for = Duration::ZERO;
    loop {
        match DeskDatabase::open_postgres(&settings, &all_desk_schemas()).await {
            Ok(desk) => return Ok(desk),
            Err(error) if paused_for >= time_limit => return Err(error.into()),
            Err(_) => sleep(DATABASE_RETRY_DELAY).await,
        }
        paused_for += DATABASE_RETRY_DELAY;
    }
}
