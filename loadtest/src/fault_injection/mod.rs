//! Runs the fault commands of a scenario and measures how each affects message delivery. A fault
//! command is a shell command that breaks something on purpose, with all rights of the user. This
//! module only limits its run time and keeps its output.

mod command_output;
mod delivery_recovery;

pub use delivery_recovery::{measure_recovery, peak_rate_after_fault};

use crate::results::FaultResult;
use command_output::CommandOutput;
use rustix::process::{Pid, Signal, kill_process_group};
use std::fmt;
use std::io::{self, PipeWriter};
use std::os::unix::process::ExitStatusExt;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::process::{Child, Command};
use tokio::time::{Instant, timeout};

/// How long to wait for more output after a command has ended while a background process still
/// holds its output open.
const LATE_OUTPUT_TIMEOUT: Duration = Duration::from_millis(100);

/// A planned fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedFault {
    /// The name in the result.
    pub name: String,
    /// Time since the start of the run.
    pub planned_at: Duration,
    /// Runs with `sh -c` and the environment variables of [`FaultCommandContext`].
    pub command: String,
    /// Time limit. After it, the command and all processes that it started are killed.
    pub time_limit: Duration,
}

/// Information about the run that a command receives.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FaultCommandContext {
    /// Server processes in the order of the command line: `LOADTEST_SERVER_PIDS`, and the first one
    /// as `LOADTEST_SERVER_PID`.
    pub server_pids: Vec<u32>,
    /// Addresses of the gateways: `LOADTEST_TARGETS`.
    pub targets: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FaultCommandEnd {
    /// The command ended with this exit status.
    Exited(i32),
    /// Somebody else ended the command with this signal.
    Signalled(i32),
    /// The command exceeded its time limit and was killed.
    TimedOut,
}

impl fmt::Display for FaultCommandEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exited(0) => f.write_str("done"),
            Self::Exited(status) => write!(f, "exit status {status}"),
            Self::Signalled(signal) => write!(f, "ended by signal {signal}"),
            Self::TimedOut => f.write_str("killed after its timeout"),
        }
    }
}

impl From<ExitStatus> for FaultCommandEnd {
    fn from(status: ExitStatus) -> Self {
        // A process that has ended has either an exit status or a signal.
        match status.code() {
            Some(code) => Self::Exited(code),
            None => Self::Signalled(status.signal().unwrap_or_default()),
        }
    }
}

/// The outcome of a fault command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultCommandResult {
    pub run_time: Duration,
    pub end: FaultCommandEnd,
    /// The first 4 KiB of its standard output and error.
    pub output: String,
}

impl FaultCommandResult {
    /// Whether the command succeeded. If it failed, later measurements say nothing about the fault.
    pub fn has_succeeded(&self) -> bool {
        self.end == FaultCommandEnd::Exited(0)
    }
}

impl PlannedFault {
    /// Runs the command now. Fails only when the shell cannot be started; a command that fails is
    /// reported in [`FaultCommandResult`]. Dropping this future kills the command and all processes
    /// that it started.
    ///
    /// Background processes of a command that ended by itself continue to run, so that a command
    /// can restart a server. Such a process should write its output elsewhere.
    pub async fn run_fault_command(
        &self,
        context: &FaultCommandContext,
    ) -> io::Result<FaultCommandResult> {
        let (mut output, writer) = CommandOutput::open_pipe()?;
        let started_at = Instant::now();
        let mut process_group = FaultProcessGroup::start_shell(&self.command, context, writer)?;
        let ended = timeout(self.time_limit, async {
            let reading = output.read_until_closed();
            tokio::pin!(reading);
            // Read the output continuously; otherwise the command would block on a full pipe.
            tokio::select! {
                status = process_group.wait_for_shell() => status,
                () = &mut reading => process_group.wait_for_shell().await,
            }
        });

        let end = match ended.await {
            Ok(status) => FaultCommandEnd::from(status?),
            Err(_) => {
                process_group.kill_all_processes();
                process_group.wait_for_shell().await?;
                FaultCommandEnd::TimedOut
            }
        };

        let run_time = started_at.elapsed();
        // Background processes may keep the output open.
        let _ = timeout(LATE_OUTPUT_TIMEOUT, output.read_until_closed()).await;
        Ok(FaultCommandResult { run_time, end, output: output.into_text() })
    }

    /// The fault as it appears in the result.
    pub fn build_fault_result(
        &self,
        command_result: &FaultCommandResult,
        recovery_s: Option<f64>,
        reconnect_peak_per_s: u64,
    ) -> FaultResult {
        FaultResult {
            name: self.name.clone(),
            command: self.command.clone(),
            at_s: self.planned_at.as_secs_f64(),
            command_duration_s: command_result.run_time.as_secs_f64(),
            exit_status: match command_result.end {
                FaultCommandEnd::Exited(status) => Some(status),
                FaultCommandEnd::Signalled(_) | FaultCommandEnd::TimedOut => None,
            },
            recovery_s,
            reconnect_peak_per_s,
        }
    }
}

/// A shell and all processes that it starts, in their own process group.
#[derive(Debug)]
struct FaultProcessGroup {
    shell: Child,
    /// `None` after the shell was waited for, because its id may then be reused.
    group_id: Option<Pid>,
}

impl FaultProcessGroup {
    fn start_shell(
        command: &str,
        context: &FaultCommandContext,
        output: PipeWriter,
    ) -> io::Result<Self> {
        let pids: Vec<String> = context.server_pids.iter().map(u32::to_string).collect();
        let mut shell = Command::new("sh");
        shell
            .args(["-c", command])
            .env("LOADTEST_SERVER_PIDS", pids.join(" "))
            .env("LOADTEST_TARGETS", context.targets.join(" "))
            .process_group(0)
            .kill_on_drop(true)
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output);

        match pids.first() {
            Some(first) => shell.env("LOADTEST_SERVER_PID", first),
            None => shell.env_remove("LOADTEST_SERVER_PID"),
        };
        let shell = shell.spawn()?;
        let group_id = shell.id().and_then(|group_id| Pid::from_raw(group_id.cast_signed()));
        Ok(Self { shell, group_id })
    }

    /// Waits for the shell. Processes that it started may continue.
    async fn wait_for_shell(&mut self) -> io::Result<ExitStatus> {
        let status = self.shell.wait().await?;
        self.group_id = None;
        Ok(status)
    }

    fn kill_all_processes(&mut self) {
        if let Some(group_id) = self.group_id {
            // Fails only when no process is left.
            let _ = kill_process_group(group_id, Signal::KILL);
        }
    }
}

impl Drop for FaultProcessGroup {
    fn drop(&mut self) {
        self.kill_all_processes();
    }
}

#[cfg(test)]
mod tests;
