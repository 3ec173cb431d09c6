//! A real PostgreSQL server for tests, on a free port. Its files are in a temporary folder.

use crate::test_server_folder::{TestServerFolder, find_free_port};
use std::fs;
use std::io;
use std::net::{Ipv4Addr, TcpStream};
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// The longest time that a start may take on a busy machine.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// The user of the server if the test runs as root, because PostgreSQL refuses to run as root.
const NOBODY_USER_ID: u32 = 65_534;

/// Accepts connections with TLS only.
const TLS_ONLY_HBA_RULES: &str = "\
hostssl all certified 127.0.0.1/32 cert
hostssl all secretive 127.0.0.1/32 scram-sha-256
hostssl all all 127.0.0.1/32 trust
";
const TLS_SERVER_ARGS: &[&str] = &["-c", "ssl=on", "-c", "ssl_ca_file=ca.crt"];

/// Dropping it kills the server.
pub struct TestPostgresServer {
    folder: TestServerFolder,
    port: u16,
    uses_tls: bool,
    server_process: Option<Child>,
}

impl TestPostgresServer {
    /// Creates a database cluster and starts it.
    pub fn start() -> io::Result<Self> {
        Self::create_and_start_server(None)
    }

    /// Like `start`, but accepts only TLS. The user `certified` must show a certificate of the
    /// authority. The user `secretive` must know its password (SCRAM).
    pub fn start_with_tls(cert: &str, key: &str, ca: &str) -> io::Result<Self> {
        Self::create_and_start_server(Some([
            ("server.crt", cert),
            ("server.key", key),
            ("ca.crt", ca),
        ]))
    }

    fn create_and_start_server(tls: Option<[(&str, &str); 3]>) -> io::Result<Self> {
        let folder = TestServerFolder::new("data/postmaster.pid", "-QUIT")?;
        let data_folder = folder.path().join("data");
        fs::create_dir(&data_folder)?;
        if runs_as_root() {
            fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o711))?;
            chown(&data_folder, Some(NOBODY_USER_ID), Some(NOBODY_USER_ID))?;
        }
        let initdb_status = postgres_command("initdb")
            .args(["-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "-N", "-D"])
            .arg(&data_folder)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status()?;
        if !initdb_status.success() {
            return Err(io::Error::other(format!("initdb failed: {initdb_status}")));
        }
        for (name, pem) in tls.iter().flatten() {
            let file = data_folder.join(name);
            fs::write(&file, pem)?;
            fs::set_permissions(&file, fs::Permissions::from_mode(0o600))?;
            if runs_as_root() {
                chown(&file, Some(NOBODY_USER_ID), Some(NOBODY_USER_ID))?;
            }
        }
        if tls.is_some() {
            fs::write(data_folder.join("pg_hba.conf"), TLS_ONLY_HBA_RULES)?;
        }
        let uses_tls = tls.is_some();
        let mut server = Self { folder, port: find_free_port()?, uses_tls, server_process: None };
        server.restart_server()?;
        Ok(server)
    }

    /// The URL of a database. Create it with `CREATE DATABASE` first, except `postgres`.
    pub fn database_url(&self, database: &str) -> String {
        format!("postgresql://postgres@127.0.0.1:{}/{database}", self.port)
    }

    /// Starts the server again with the same files and port, and waits until it listens.
    pub fn restart_server(&mut self) -> io::Result<()> {
        let data_folder = self.folder.path().join("data");
        let server_process = postgres_command("postgres")
            .arg("-D")
            .arg(&data_folder)
            .args(["-p", &self.port.to_string(), "-h", "127.0.0.1", "-k", ""])
            .args(["-c", "max_connections=200"])
            .args(if self.uses_tls { TLS_SERVER_ARGS } else { &[] })
            .stdout(Stdio::null())
            .stderr(fs::File::create(self.folder.path().join("log"))?)
            .spawn()?;
        self.server_process = Some(server_process);
        let deadline = Instant::now() + START_TIMEOUT;
        while TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).is_err() {
            if Instant::now() >= deadline {
                return Err(io::Error::from(io::ErrorKind::TimedOut));
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    /// Ends the server at once, like a crash. Committed data is kept.
    pub fn kill_server(&mut self) {
        // SIGQUIT is PostgreSQL's immediate shutdown: all processes end without writing anything.
        self.end_server_process("-QUIT");
    }

    /// Ends the server in an orderly way.
    pub fn stop_server(&mut self) {
        self.end_server_process("-INT");
    }

    fn end_server_process(&mut self, signal: &str) {
        let Some(mut server_process) = self.server_process.take() else { return };
        // Fails only if the server has already ended.
        let _ = Command::new("kill").arg(signal).arg(server_process.id().to_string()).status();
        let _ = server_process.wait();
    }
}

impl Drop for TestPostgresServer {
    fn drop(&mut self) {
        self.kill_server();
    }
}

fn runs_as_root() -> bool {
    fs::metadata("/proc/self").is_ok_and(|own| std::os::unix::fs::MetadataExt::uid(&own) == 0)
}

/// Runs a program of PostgreSQL as a user that it accepts.
pub(super) fn postgres_command(name: &str) -> Command {
    let mut command = Command::new(find_postgres_program(name));
    if runs_as_root() {
        command.uid(NOBODY_USER_ID).gid(NOBODY_USER_ID);
    }
    command
}

/// Searches the path, and then the folders of Debian.
fn find_postgres_program(name: &str) -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let candidates_on_path = std::env::split_paths(&path).map(|folder| folder.join(name));
    let installed_versions =
        fs::read_dir(Path::new("/usr/lib/postgresql")).into_iter().flatten().flatten();
    let installed_candidates =
        installed_versions.map(|version| version.path().join("bin").join(name));
    candidates_on_path
        .chain(installed_candidates)
        .chain([Path::new("/usr/sbin").join(name)])
        .find(|path| path.is_file())
        .unwrap_or_else(|| PathBuf::from(name))
}
