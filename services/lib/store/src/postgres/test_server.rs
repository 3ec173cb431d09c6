//! A real PostgreSQL server for tests, on a free port. Its files are in a temporary folder.

use super::local_server::{LocalLogin, LocalPostgres, write_server_file};
use crate::free_port::reserve_free_port;
use crate::test_server_folder::TestServerFolder;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// The longest time that a start may take on a busy machine.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// Accepts connections with TLS only, except from the user `unencrypted`.
const TLS_ONLY_HBA_RULES: &str = "\
hostssl all unencrypted 127.0.0.1/32 reject
hostnossl all unencrypted 127.0.0.1/32 trust
hostssl all certified 127.0.0.1/32 cert
hostssl all secretive 127.0.0.1/32 scram-sha-256
hostssl all all 127.0.0.1/32 trust
";
const TLS_SERVER_ARGS: &[&str] = &["-c", "ssl=on", "-c", "ssl_ca_file=ca.crt"];

/// Dropping it kills the server.
pub struct TestPostgresServer {
    folder: TestServerFolder,
    server: LocalPostgres,
    uses_tls: bool,
    server_process: Option<Child>,
}

impl TestPostgresServer {
    /// Creates a database cluster and starts it.
    pub fn start() -> io::Result<Self> {
        Self::create_and_start_server(&[])
    }

    /// Like `start`, but accepts only TLS. The user `certified` must show a certificate of the
    /// authority. The user `secretive` must know its password (SCRAM).
    pub fn start_with_tls(cert: &str, key: &str, ca: &str) -> io::Result<Self> {
        let rules = ("pg_hba.conf", TLS_ONLY_HBA_RULES);
        Self::create_and_start_server(&[
            ("server.crt", cert),
            ("server.key", key),
            ("ca.crt", ca),
            rules,
        ])
    }

    fn create_and_start_server(tls_files: &[(&str, &str)]) -> io::Result<Self> {
        let folder = TestServerFolder::new("data/postmaster.pid", "-QUIT")?;
        let address = reserve_free_port()?;
        let server = LocalPostgres { data_folder: folder.path().join("data"), address };
        create_files(&server)?;
        for (name, text) in tls_files {
            write_server_file(&server.data_folder.join(name), text)?;
        }
        let uses_tls = !tls_files.is_empty();
        let mut started = Self { folder, server, uses_tls, server_process: None };
        started.restart_server()?;
        Ok(started)
    }

    /// The URL of a database. Create it with `CREATE DATABASE` first, except `postgres`.
    pub fn database_url(&self, database: &str) -> String {
        format!("postgresql://postgres@{}/{database}", self.server.address)
    }

    /// Starts the server again with the same files and port, and waits until it is ready.
    pub fn restart_server(&mut self) -> io::Result<()> {
        let server_process = self
            .server
            .server_command()
            .args(if self.uses_tls { TLS_SERVER_ARGS } else { &[] })
            .stdout(Stdio::null())
            .stderr(fs::File::create(self.folder.path().join("log"))?)
            .spawn()?;
        self.server_process = Some(server_process);

        let deadline = Instant::now() + START_TIMEOUT;
        while !self.server.accepts_connections() {
            if Instant::now() >= deadline {
                return Err(io::Error::from(io::ErrorKind::TimedOut));
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    /// Ends the server at once, like a crash. Committed data is kept.
    pub fn kill_server(&mut self) {
        let Some(mut server_process) = self.server_process.take() else { return };
        // SIGQUIT is PostgreSQL's immediate shutdown: all processes end without writing anything.
        // Fails only if the server has already ended.
        let _ = Command::new("kill").arg("-QUIT").arg(server_process.id().to_string()).status();
        let _ = server_process.wait();
    }
}

/// `initdb` needs more CPU time than most tests. So the first test leaves its result in the folder
/// `POSTGRES_TEMPLATE`, if that is set, and later tests copy it.
fn create_files(server: &LocalPostgres) -> io::Result<()> {
    let template = std::env::var_os("POSTGRES_TEMPLATE").map(PathBuf::from);
    if let Some(template) = template.as_ref().filter(|folder| folder.exists()) {
        copy_folder(template, &server.data_folder)?;
    }
    server.create_files(LocalLogin::ForTests)?;
    if let Some(template) = template.filter(|folder| !folder.exists()) {
        let unfinished = template.with_extension(std::process::id().to_string());
        copy_folder(&server.data_folder, &unfinished)?;
        // The rename fails if another test was faster.
        fs::rename(&unfinished, template).or_else(|_| fs::remove_dir_all(&unfinished))?;
    }
    Ok(())
}

fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    let status = Command::new("cp").arg("-a").args([from, to]).status()?;
    status.success().then_some(()).ok_or_else(|| io::Error::other(format!("cp: {status}")))
}

impl Drop for TestPostgresServer {
    fn drop(&mut self) {
        self.kill_server();
    }
}
