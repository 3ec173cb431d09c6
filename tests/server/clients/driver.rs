//! Starts the driver of a client, writes its commands and collects its reports.

use frontdesk_tests::binary_paths::path_beside_test_binary;
use frontdesk_tests::dialogue_corpus::repository_path;
use parking_lot::Mutex;
use rustix::process::{Pid, Signal, kill_process};
use serde::Deserialize;
use std::process::Stdio;
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::task::JoinSet;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TestedClient {
    TypeScript,
    TypeScriptHttp,
    Python,
    Rust,
    Naive,
}

impl TestedClient {
    pub(crate) const PACKAGES: [Self; 4] =
        [Self::TypeScript, Self::TypeScriptHttp, Self::Python, Self::Rust];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::TypeScript => "typescript",
            Self::TypeScriptHttp => "typescript-http",
            Self::Python => "python",
            Self::Rust => "rust",
            Self::Naive => "naive",
        }
    }

    /// Whether the variable `CLIENTS` is absent or names this client.
    pub(crate) fn is_selected(self) -> bool {
        let Ok(names) = std::env::var("CLIENTS") else { return true };
        names.split(',').any(|name| name == self.name())
    }

    fn driver_command(self) -> Command {
        let drivers = repository_path().join("tests/server/clients/drivers");
        let script = match self {
            Self::Rust => return Command::new(path_beside_test_binary("frontdesk-rust-driver")),
            Self::Python => return Command::new(drivers.join("python.sh")),
            Self::TypeScript | Self::TypeScriptHttp => "typescript.mjs",
            Self::Naive => "naive.mjs",
        };
        let mut node = Command::new("node");
        node.args(["--experimental-websocket", "--no-warnings"]).arg(drivers.join(script));
        node
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(tag = "is", rename_all = "lowercase")]
pub(crate) enum DriverReport {
    Opened,
    Started {
        conversation: String,
    },
    Queued {
        n: usize,
    },
    Stored {
        n: usize,
    },
    Failed {
        n: usize,
        error: String,
    },
    Event {
        seq: u32,
        text: Option<String>,
    },
    Crowded,
    Ended {
        error: String,
    },
    /// The driver has exited, or has written something else than a report.
    #[serde(skip)]
    Broken(String),
}

/// A running driver. Dropping it kills the process.
pub(crate) struct DriverProcess {
    child: Child,
    stdin: ChildStdin,
    pub(crate) reports: Arc<Mutex<Vec<DriverReport>>>,
    _reader: JoinSet<()>,
}

impl DriverProcess {
    pub(crate) fn start(client: TestedClient, env_variables: &[(String, String)]) -> Self {
        let mut command = client.driver_command();
        command.current_dir(repository_path()).envs(env_variables.iter().cloned());
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
        let mut child = command.spawn().unwrap_or_else(|e| panic!("cannot start {command:?}: {e}"));
        let stdin = child.stdin.take().expect("standard input is not piped");
        let stdout = child.stdout.take().expect("standard output is not piped");
        let reports = Arc::new(Mutex::new(Vec::new()));
        let mut reader = JoinSet::new();
        reader.spawn(collect_reports(stdout, reports.clone()));
        Self { child, stdin, reports, _reader: reader }
    }

    pub(crate) async fn write_command(&mut self, json: impl std::fmt::Display) {
        // The reports show it when the driver has exited.
        let _ = self.stdin.write_all(format!("{json}\n").as_bytes()).await;
    }

    pub(crate) fn send_signal(&self, signal: Signal) {
        let id = self.child.id().and_then(|id| Pid::from_raw(id as i32));
        kill_process(id.expect("the driver has no process id"), signal).expect("cannot signal");
    }

    pub(crate) async fn kill(&mut self) {
        self.child.kill().await.expect("cannot kill the driver");
    }
}

async fn collect_reports(stdout: ChildStdout, reports: Arc<Mutex<Vec<DriverReport>>>) {
    let mut lines = BufReader::new(stdout).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let report = serde_json::from_str(&line)
            .unwrap_or_else(|error| DriverReport::Broken(format!("{error}: {line:.200}")));
        reports.lock().push(report);
    }
    reports.lock().push(DriverReport::Broken("it has exited".to_owned()));
}
