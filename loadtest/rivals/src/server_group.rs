//! Starts the server processes of one run, waits until they are ready, and stops them by their ids.

use crate::ComparisonResult;
use crate::arguments::binary_folder;
use frontdesk_store::free_port::reserve_free_port;
use frontdesk_store::postgres::local_server::{LocalLogin, LocalPostgres};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::time::timeout;
use uuid::Uuid;

/// On a busy machine the server needs a while to hash the passwords of many accounts.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
const READY_POLL_INTERVAL: Duration = Duration::from_millis(50);
const STOP_TIMEOUT: Duration = Duration::from_secs(40);
/// Go collects garbage when the heap has grown by this many percent; the default is 100. More
/// memory saves CPU time, and only CPU time is compared.
const GO_HEAP_GROWTH_PERCENT: &str = "400";

/// Dropping the group kills its processes and removes their folder.
pub(crate) struct ServerGroup {
    processes: Vec<(&'static str, Child)>,
    pub(crate) folder: TempDir,
}

impl ServerGroup {
    pub(crate) fn new() -> ComparisonResult<Self> {
        Ok(Self { processes: Vec::new(), folder: tempfile::tempdir_in(binary_folder())? })
    }

    pub(crate) fn process_names(&self) -> Vec<&'static str> {
        self.processes.iter().map(|(name, _)| *name).collect()
    }

    pub(crate) fn process_ids(&self) -> Vec<u32> {
        self.processes.iter().filter_map(|(_, child)| child.id()).collect()
    }

    /// The process shares the standard error of this program.
    fn spawn_process(
        &mut self,
        name: &'static str,
        mut command: Command,
    ) -> ComparisonResult<&mut Child> {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true);
        let child = command.spawn().map_err(|error| format!("cannot start {name}: {error}"))?;
        Ok(&mut self.processes.push_mut((name, child)).1)
    }

    /// Starts a server that prints a line of JSON when it is ready, and returns that.
    pub(crate) async fn start_announcing_server(
        &mut self,
        name: &'static str,
        command: Command,
    ) -> ComparisonResult<Value> {
        // The pipe stays open, because a process may fail when it prints to a closed one.
        let output = self.spawn_process(name, command)?.stdout.as_mut();
        let mut lines = BufReader::new(output.expect("standard output is piped")).lines();
        match timeout(READY_TIMEOUT, lines.next_line()).await {
            Ok(Ok(Some(line))) => Ok(serde_json::from_str(&line)?),
            _ => Err(format!("{name} ended or was not ready within {READY_TIMEOUT:?}").into()),
        }
    }

    /// `is_ready` may block, because the measurement has not begun.
    async fn start_polled_server(
        &mut self,
        name: &'static str,
        command: Command,
        is_ready: impl Fn() -> bool,
    ) -> ComparisonResult {
        let child = self.spawn_process(name, command)?;
        let started_at = Instant::now();
        while !is_ready() {
            if child.try_wait()?.is_some() || started_at.elapsed() > READY_TIMEOUT {
                return Err(
                    format!("{name} ended or was not ready within {READY_TIMEOUT:?}").into()
                );
            }
            tokio::time::sleep(READY_POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Starts Centrifugo or NATS with the settings for a free port.
    pub(crate) async fn start_go_server(
        &mut self,
        name: &'static str,
        program: &Path,
        settings: impl FnOnce(u16) -> Value,
    ) -> ComparisonResult<SocketAddr> {
        let address = reserve_free_port()?;
        let file = self.folder.path().join(format!("{name}.json"));
        std::fs::write(&file, format!("{:#}\n", settings(address.port())))?;
        let mut command = Command::new(program);
        command.arg("-c").arg(file).env("GOGC", GO_HEAP_GROWTH_PERCENT);
        self.start_polled_server(name, command, || TcpStream::connect(address).is_ok()).await?;
        Ok(address)
    }

    /// Starts a Redis that stores nothing on disk.
    pub(crate) async fn start_redis(&mut self) -> ComparisonResult<SocketAddr> {
        let address = reserve_free_port()?;
        let mut command = Command::new("redis-server");
        command.args(["--bind", "127.0.0.1", "--port", &address.port().to_string()]);
        command.args(["--save", "", "--appendonly", "no", "--daemonize", "no"]);
        command.args(["--loglevel", "warning", "--dir"]).arg(self.folder.path());
        self.start_polled_server("redis", command, || TcpStream::connect(address).is_ok()).await?;
        Ok(address)
    }

    /// Starts a PostgreSQL like that of `frontdesk cluster up`, and returns its URL.
    pub(crate) async fn start_postgres(&mut self) -> ComparisonResult<String> {
        let user = "rivals";
        let password = &Uuid::now_v7().simple().to_string();
        let address = reserve_free_port()?;
        let server = LocalPostgres { data_folder: self.folder.path().join("data"), address };
        server.create_files(LocalLogin::Password { user, password })?;
        let mut command = server.server_command();
        command.current_dir(&self.folder).args(["-c", "log_min_messages=fatal"]);
        self.start_polled_server("postgres", command.into(), || server.accepts_connections())
            .await?;
        Ok(format!("postgres://{user}:{password}@{address}/postgres?sslmode=disable"))
    }

    /// Stops the newest process first, because nodes fail without their Redis or PostgreSQL.
    pub(crate) async fn stop_servers(mut self) -> ComparisonResult {
        while let Some((_, mut child)) = self.processes.pop() {
            if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
                kill_process(pid, Signal::TERM)?;
            }
            if timeout(STOP_TIMEOUT, child.wait()).await.is_err() {
                child.kill().await?;
            }
        }
        Ok(())
    }
}
