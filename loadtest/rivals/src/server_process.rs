//! Starts a server process, reads its address from its output, and stops it by its id.

use rustix::process::{Pid, Signal, kill_process};
use std::io;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

/// On a busy machine the server needs a while to hash the passwords of many accounts.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
const READY_POLL_INTERVAL: Duration = Duration::from_millis(50);
const STOP_TIMEOUT: Duration = Duration::from_secs(40);

#[derive(Debug, thiserror::Error)]
pub enum ServerProcessError {
    #[error("cannot start {0}: {1}")]
    Start(PathBuf, io::Error),
    #[error("{0} was not ready within {READY_TIMEOUT:?}")]
    NotReady(&'static str),
    #[error("{0} ended before it was ready ({1})")]
    Ended(&'static str, ExitStatus),
    #[error("cannot parse the output of {0}: {1}")]
    Unexpected(&'static str, serde_json::Error),
    #[error("cannot wait for {0}: {1}")]
    Wait(&'static str, io::Error),
}

/// A server process. Dropping it kills the process.
#[derive(Debug)]
pub(crate) struct ServerProcess {
    name: &'static str,
    child: Child,
    process_id: u32,
    /// Kept open, because a process may fail when it prints to a closed pipe.
    output_lines: Lines<BufReader<ChildStdout>>,
}

impl ServerProcess {
    /// Starts a program. It shares the standard error of this program.
    pub(crate) fn start_server(
        name: &'static str,
        mut command: Command,
    ) -> Result<Self, ServerProcessError> {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true);
        let program = PathBuf::from(command.as_std().get_program());
        let mut child = command.spawn().map_err(|e| ServerProcessError::Start(program, e))?;
        let stdout = child.stdout.take().expect("standard output is piped");
        let id = child.id().expect("a running process has an id");
        Ok(Self { name, child, process_id: id, output_lines: BufReader::new(stdout).lines() })
    }

    pub(crate) fn server_name(&self) -> &'static str {
        self.name
    }

    pub(crate) fn process_id(&self) -> u32 {
        self.process_id
    }

    /// Waits for the first line of its output, which reports that the server is ready.
    pub(crate) async fn wait_for_ready_line(&mut self) -> Result<String, ServerProcessError> {
        match tokio::time::timeout(READY_TIMEOUT, self.output_lines.next_line()).await {
            Ok(Ok(Some(line))) => Ok(line),
            Ok(Err(error)) => Err(ServerProcessError::Wait(self.name, error)),
            Ok(Ok(None)) | Err(_) => Err(ServerProcessError::NotReady(self.name)),
        }
    }

    /// Repeats a check until it succeeds, for a server that prints no ready line.
    pub(crate) async fn wait_until_ready(
        &mut self,
        is_ready: impl AsyncFn() -> bool,
    ) -> Result<(), ServerProcessError> {
        let ready = async {
            while !is_ready().await {
                tokio::time::sleep(READY_POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            result = tokio::time::timeout(READY_TIMEOUT, ready) => {
                result.map_err(|_| ServerProcessError::NotReady(self.name))
            }
            ended = self.child.wait() => Err(match ended {
                Ok(status) => ServerProcessError::Ended(self.name, status),
                Err(error) => ServerProcessError::Wait(self.name, error),
            }),
        }
    }

    /// Sends SIGTERM first and kills the process if that does not help.
    pub(crate) async fn stop_server(mut self) -> Result<ExitStatus, ServerProcessError> {
        if let Some(pid) = i32::try_from(self.process_id).ok().and_then(Pid::from_raw) {
            // The process may have ended already; the wait below reports that.
            let _ = kill_process(pid, Signal::TERM);
        }
        let exit_status = match tokio::time::timeout(STOP_TIMEOUT, self.child.wait()).await {
            Ok(ended) => ended,
            Err(_) => match self.child.kill().await {
                Ok(()) => self.child.wait().await,
                Err(error) => Err(error),
            },
        };
        exit_status.map_err(|e| ServerProcessError::Wait(self.name, e))
    }
}
