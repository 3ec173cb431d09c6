//! Creates and starts a PostgreSQL with the settings that `frontdesk cluster up` gives its own.
//! Commits are synced to disk.

use super::{ComparedSystemError, find_free_port};
use crate::server_process::ServerProcess;
use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, chown};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::process::Command;
use uuid::Uuid;

/// Debian installs each version's programs in a subfolder, outside the path.
const DEBIAN_INSTALL_FOLDER: &str = "/usr/lib/postgresql";
/// Users that run PostgreSQL if this process runs as root, in order of preference.
const POSTGRES_USERS: [&str; 2] = ["postgres", "nobody"];
const INITDB_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the process and the URL of its database. The folder must be empty.
pub(super) async fn start_postgres(
    folder: &Path,
) -> Result<(ServerProcess, String), ComparedSystemError> {
    let password = Uuid::now_v7().simple().to_string();
    create_database_files(folder, &password).await.map_err(ComparedSystemError::Database)?;
    let port = find_free_port()?;
    let mut command = postgres_command("postgres", folder);
    command.args(["-D", "data", "-h", "127.0.0.1", "-k", "", "-p", &port.to_string()]);
    command.args(["-c", "shared_buffers=128MB", "-c", "log_min_messages=fatal"]);
    let mut process = ServerProcess::start_server("postgres", command)?;
    let status_file = folder.join("data/postmaster.pid");
    let is_ready = |status: String| status.lines().any(|line| line.trim_end() == "ready");
    process.wait_until_ready(async || fs::read_to_string(&status_file).is_ok_and(is_ready)).await?;
    Ok((process, format!("postgres://rivals:{password}@127.0.0.1:{port}/postgres?sslmode=disable")))
}

async fn create_database_files(folder: &Path, password: &str) -> io::Result<()> {
    let password_path = folder.join("password");
    let mut file =
        OpenOptions::new().write(true).create_new(true).mode(0o600).open(&password_path)?;
    file.write_all(password.as_bytes())?;
    if let Some((user, group)) = find_postgres_user() {
        chown(folder, Some(user), Some(group))?;
        chown(&password_path, Some(user), Some(group))?;
    }
    let mut initdb = postgres_command("initdb", folder);
    initdb.args(["-D", "data", "-U", "rivals", "-A", "scram-sha-256", "--pwfile=password"]);
    initdb.args(["-E", "UTF8", "--locale=C"]).kill_on_drop(true);
    let output = tokio::time::timeout(INITDB_TIMEOUT, initdb.output()).await??;
    match output.status.success() {
        true => Ok(()),
        false => Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim())),
    }
}

fn postgres_command(program: &str, folder: &Path) -> Command {
    let mut command = Command::new(find_postgres_program(program));
    command.current_dir(folder);
    if let Some((user, group)) = find_postgres_user() {
        command.uid(user).gid(group);
    }
    command
}

/// Finds a PostgreSQL program on the path, or else the newest one that Debian has installed.
pub(crate) fn find_postgres_program(name: &str) -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let on_path = std::env::split_paths(&path).map(|folder| folder.join(name));
    let entries = fs::read_dir(DEBIAN_INSTALL_FOLDER).into_iter().flatten().flatten();
    let mut versions: Vec<u32> =
        entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect();
    versions.sort_unstable();
    let installed =
        versions.iter().rev().map(|v| format!("{DEBIAN_INSTALL_FOLDER}/{v}/bin/{name}"));
    let mut candidates = on_path.chain(installed.map(PathBuf::from));
    candidates.find(|program| program.is_file()).unwrap_or_else(|| PathBuf::from(name))
}

/// The user and group for PostgreSQL, which refuses to run as root.
fn find_postgres_user() -> Option<(u32, u32)> {
    if !rustix::process::geteuid().is_root() {
        return None;
    }
    let users = fs::read_to_string("/etc/passwd").unwrap_or_default();
    POSTGRES_USERS.iter().find_map(|name| {
        let mut lines = users.lines().map(|line| line.split(':').collect::<Vec<_>>());
        let user = lines.find(|fields| fields.first() == Some(name))?;
        Some((user.get(2)?.parse().ok()?, user.get(3)?.parse().ok()?))
    })
}
