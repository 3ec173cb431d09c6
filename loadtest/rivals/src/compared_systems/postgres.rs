//! Creates and starts a PostgreSQL with the settings that `frontdesk cluster up` gives its own.
//! Commits are synced to disk.

use super::{ComparedSystemError, find_free_port};
use crate::server_process::ServerProcess;
use frontdesk_store::postgres::local_server::{LocalLogin, LocalPostgres};
use std::net::Ipv4Addr;
use std::path::Path;
use uuid::Uuid;

/// Returns the process and the URL of its database. The folder must be empty.
pub(super) async fn start_postgres(
    folder: &Path,
) -> Result<(ServerProcess, String), ComparedSystemError> {
    let (user, password) = ("rivals", &Uuid::now_v7().simple().to_string());
    let address = (Ipv4Addr::LOCALHOST, find_free_port()?).into();
    let server = LocalPostgres { data_folder: folder.join("data"), address };
    // Blocking is harmless, because the measurement has not begun.
    let created = server.create_files(LocalLogin::Password { user, password });
    created.map_err(ComparedSystemError::Database)?;
    let mut command = server.server_command();
    command.current_dir(folder).args(["-c", "log_min_messages=fatal"]);
    let mut process = ServerProcess::start_server("postgres", command.into())?;
    process.wait_until_ready(async || server.accepts_connections()).await?;
    Ok((process, format!("postgres://{user}:{password}@{address}/postgres?sslmode=disable")))
}
