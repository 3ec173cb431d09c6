//! Starts a `redis-server` process for tests.

use super::{settings_with_short_timeouts, wait_until};
use crate::RedisSettings;
use redis::{Client, Cmd, FromRedisValue, RedisResult, ToRedisArgs};
use rustix::process::{Pid, Signal, kill_process};
use std::net::{Ipv4Addr, TcpListener};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// Attempts to start. One fails when another process takes the port first.
const ATTEMPTS: usize = 5;
/// The time limit for the answer to a command.
const ANSWER_DEADLINE: Duration = Duration::from_secs(5);

/// A `redis-server` without persistence.
#[derive(Debug)]
pub(crate) struct RedisServer {
    port: u16,
    folder: TempDir,
    arguments: Vec<String>,
    /// `None` after [`Self::kill`].
    process: Option<Child>,
}

impl RedisServer {
    /// Starts a server and waits until it answers.
    pub(crate) fn start() -> Self {
        Self::start_with_arguments(&[])
    }

    /// Starts a server with more arguments, such as `--requirepass`.
    pub(crate) fn start_with_arguments(arguments: &[&str]) -> Self {
        // No persistence, and no delay before a replica is synchronized.
        let always = ["--save", "", "--appendonly", "no", "--repl-diskless-sync-delay", "0"];
        Self::start_on_free_port(&[always.as_slice(), arguments].concat())
    }

    /// Starts a sentinel with this configuration. The sentinel writes to the file.
    pub(super) fn start_sentinel(configuration: &str) -> Self {
        Self::start_on_free_port(&[configuration, "--sentinel"])
    }

    fn start_on_free_port(arguments: &[&str]) -> Self {
        for _ in 0..ATTEMPTS {
            let mut server = Self {
                port: free_port(),
                folder: tempfile::tempdir().expect("cannot create a temporary folder"),
                arguments: arguments.iter().map(ToString::to_string).collect(),
                process: None,
            };
            if server.try_start() {
                return server;
            }
        }
        panic!("redis-server did not start in {ATTEMPTS} attempts");
    }

    /// Starts the server again on the same port, after [`Self::kill`].
    pub(crate) fn restart(&mut self) {
        assert!(self.process.is_none(), "the server is still running");
        assert!(self.try_start(), "redis-server did not start on port {}", self.port);
    }

    fn try_start(&mut self) -> bool {
        let cluster_port = free_port().to_string();
        let process = Command::new("redis-server")
            // The path of a sentinel's configuration must be the first argument.
            .args(&self.arguments)
            .args(["--bind", "127.0.0.1", "--port", &self.port.to_string()])
            .args(["--cluster-port", &cluster_port])
            .current_dir(self.folder.path())
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .spawn()
            .expect("cannot run redis-server: is it installed?");

        self.process = Some(process);
        let mut has_exited = false;
        wait_until("redis-server answers", || {
            let process = self.process.as_mut().expect("the process was just started");
            has_exited = process.try_wait().expect("cannot query the process").is_some();
            has_exited || self.is_answering()
        });
        if has_exited {
            self.process = None;
        }
        !has_exited
    }

    /// Whether the server answers. An authentication error counts as an answer.
    fn is_answering(&self) -> bool {
        match self.run_command::<()>(&["PING"]) {
            Ok(()) => true,
            Err(error) => error.code().is_some(),
        }
    }

    /// Runs a command as the default user without a password.
    pub(crate) fn run_command<T: FromRedisValue>(
        &self,
        command: &[impl ToRedisArgs],
    ) -> RedisResult<T> {
        let client = Client::open(("127.0.0.1", self.port))?;
        let mut connection = client.get_connection_with_timeout(ANSWER_DEADLINE)?;
        connection.set_read_timeout(Some(ANSWER_DEADLINE))?;
        Cmd::new().arg(command).query(&mut connection)
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    pub(super) fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// Settings to connect without a login.
    pub(crate) fn settings(&self) -> RedisSettings {
        RedisSettings { port: self.port, ..settings_with_short_timeouts() }
    }

    /// Freezes the process. Its connections stay open, but nothing is answered.
    pub(crate) fn pause(&self) {
        self.send_signal(Signal::STOP);
    }

    /// Resumes the process after [`Self::pause`].
    pub(crate) fn resume(&self) {
        self.send_signal(Signal::CONT);
    }

    fn send_signal(&self, signal: Signal) {
        let process = self.process.as_ref().expect("the server is not running");
        let pid = i32::try_from(process.id()).ok().and_then(Pid::from_raw);
        kill_process(pid.expect("invalid process id"), signal).expect("cannot send the signal");
    }

    /// Ends the process at once, even when it is frozen.
    pub(crate) fn kill(&mut self) {
        if let Some(mut process) = self.process.take() {
            process.kill().expect("cannot end the process");
            process.wait().expect("cannot wait for the process");
        }
    }
}

impl Drop for RedisServer {
    fn drop(&mut self) {
        self.kill();
    }
}

/// A port that was free a moment ago.
fn free_port() -> u16 {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
        .expect("no free port on the loopback interface");
    listener.local_addr().expect("cannot read the address of the socket").port()
}
