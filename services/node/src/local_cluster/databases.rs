//! Runs PostgreSQL and Redis from the machine's installed programs. Their files are in the
//! cluster's folder, and they have their own password.

use super::LocalClusterError;
use super::cluster_files::{ClusterFiles, replace_private_file};
use super::layout::ClusterLayout;
use super::postgres_settings;
use super::supervised_process::ProcessSpec;
use crate::desk_schemas::all_desk_schemas;
use frontdesk_store::desk::DeskDatabase;
use rustix::process::Signal;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::process::Command;
use tokio::time::{Instant, sleep};

/// Where distributions install PostgreSQL's programs outside the path.
const POSTGRES_INSTALL_FOLDERS: [&str; 2] = ["/usr/lib/postgresql", "/usr/local/pgsql"];
/// Pause between two attempts to reach the database.
const DATABASE_RETRY_DELAY: Duration = Duration::from_millis(200);
/// Users that run PostgreSQL if this process runs as root, in order of preference.
const POSTGRES_USERS: [&str; 2] = ["postgres", "nobody"];

/// Creates the database's files if there are none.
pub(super) async fn initialise_postgres_files(
    files: &ClusterFiles,
) -> Result<(), LocalClusterError> {
    let folder = files.folder.join("postgres");
    fs::create_dir_all(files.folder.join("redis"))?;
    if find_postgres_user().is_some() {
        // The other user must be able to enter the cluster's folder.
        fs::set_permissions(&files.folder, fs::Permissions::from_mode(0o711))?;
    }
    if folder.join("PG_VERSION").exists() {
        return Ok(());
    }
    fs::create_dir_all(&folder)?;
    let password = folder.with_extension("password");
    replace_private_file(&password, &files.password)?;
    let mut initdb = Command::new(find_postgres_program("initdb"));
    initdb.arg("-D").arg(&folder).args(["-U", "frontdesk", "-A", "scram-sha-256"]);
    initdb.arg(format!("--pwfile={}", password.display()));
    initdb.args(["-E", "UTF8", "--locale=C", "--no-instructions"]);
    if let Some((uid, gid)) = find_postgres_user() {
        // The other user must own the database's files.
        chown(&folder, Some(uid), Some(gid))?;
        chown(&password, Some(uid), Some(gid))?;
        initdb.uid(uid).gid(gid);
    }
    let result = initdb.output().await;
    fs::remove_file(&password)?;
    let output = result.map_err(|source| LocalClusterError::Program {
        program: "initdb",
        package: "PostgreSQL 15 or later",
        source,
    })?;
    if output.status.success() {
        // Allows connections with the same password from processes that have their own network.
        let mut rules = OpenOptions::new().append(true).open(folder.join("pg_hba.conf"))?;
        return Ok(rules.write_all(b"host all all samenet scram-sha-256\n")?);
    }
    let error_text = String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ");
    let hint = match find_postgres_user() {
        Some((uid, _)) if error_text.contains("Permission denied") => {
            format!(" (initdb runs as user {uid}, who must be able to enter the parent folders)")
        }
        _ => String::new(),
    };
    Err(LocalClusterError::Settings(format!("cannot create the database: {error_text}{hint}")))
}

/// How to run PostgreSQL and Redis.
pub(super) fn postgres_and_redis_specs(
    layout: &ClusterLayout,
    files: &ClusterFiles,
) -> [ProcessSpec; 2] {
    [postgres_spec(layout, files), redis_spec(layout, files)]
}

fn postgres_spec(layout: &ClusterLayout, files: &ClusterFiles) -> ProcessSpec {
    let folder = files.folder.join("postgres");
    let set = |key: &str, value: String| ["-c".to_owned(), format!("{key}={value}")];
    let mut args = vec!["-D".to_owned(), folder.display().to_string()];
    args.extend(set("port", layout.postgres.port().to_string()));
    args.extend(set("listen_addresses", layout.postgres.ip().to_string()));
    args.extend(set("unix_socket_directories", String::new()));
    args.extend(set("max_connections", "200".into()));
    args.extend(set("shared_buffers", "128MB".into()));
    ProcessSpec {
        name: "postgres".into(),
        kind: "postgres",
        start_rank: 0,
        program: find_postgres_program("postgres"),
        args,
        user_and_group: find_postgres_user(),
        log: files.log_path("postgres"),
        process: None,
        namespace: layout.namespace_at_address(layout.postgres),
        // PostgreSQL's "fast" shutdown closes connections but loses no data.
        stop_signal: Signal::INT,
    }
}

fn redis_spec(layout: &ClusterLayout, files: &ClusterFiles) -> ProcessSpec {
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
    time_limit: Duration,
) -> Result<DeskDatabase, LocalClusterError> {
    let settings = postgres_settings(files.postgres_url(layout));
    let deadline = Instant::now() + time_limit;
    loop {
        match DeskDatabase::open_postgres(&settings, &all_desk_schemas()).await {
            Ok(desk) => return Ok(desk),
            Err(error) if Instant::now() >= deadline => return Err(error.into()),
            Err(_) => sleep(DATABASE_RETRY_DELAY).await,
        }
    }
}

/// Finds a PostgreSQL program on the path, or else the newest one in the distributions' folders.
fn find_postgres_program(name: &str) -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let on_path = std::env::split_paths(&path).map(|folder| folder.join(name));
    let installed = POSTGRES_INSTALL_FOLDERS
        .iter()
        .flat_map(|folder| version_folders_newest_first(Path::new(folder)));
    let mut candidates = on_path.chain(installed.map(|version| version.join("bin").join(name)));
    candidates.find(|program| program.is_file()).unwrap_or_else(|| PathBuf::from(name))
}

/// Subfolders, highest version number first.
fn version_folders_newest_first(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut versions: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    versions.sort_by_key(|path| {
        let number = path.file_name().and_then(|name| name.to_str()).and_then(|n| n.parse().ok());
        std::cmp::Reverse(number.unwrap_or(0_u32))
    });
    versions
}

/// The user and group for PostgreSQL, which refuses to run as root.
fn find_postgres_user() -> Option<(u32, u32)> {
    if !rustix::process::geteuid().is_root() {
        return None;
    }
    let users = fs::read_to_string("/etc/passwd").unwrap_or_default();
    POSTGRES_USERS.iter().find_map(|name| {
        let mut fields = users.lines().map(|line| line.split(':').collect::<Vec<_>>());
        let user = fields.find(|fields| fields.first() == Some(name))?;
        Some((user.get(2)?.parse().ok()?, user.get(3)?.parse().ok()?))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newest_postgres_version_comes_first() {
        let folder = tempfile::tempdir().unwrap();
        for version in ["9", "15", "16", "notes"] {
            fs::create_dir(folder.path().join(version)).unwrap();
        }
        let first = version_folders_newest_first(folder.path()).into_iter().next();
        assert_eq!(first, Some(folder.path().join("16")));
    }
}
