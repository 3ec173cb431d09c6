//! Starts a process of the cluster, restarts it when it ends, and stops it.

use super::cluster_files::ClusterFiles;
use super::error::LocalClusterError;
use super::layout::{ClusterLayout, PlannedProcess};
use super::namespaces::NetworkNamespace;
use super::process_list::{ProcessList, ProcessListEntry};
use crate::ctl::request_health_listener;
use frontdesk_runtime::{WithPath as _, tasks};
use rustix::process::{Pid, Signal, kill_process};
use std::fs::OpenOptions;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;
use tokio::process::Command;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

/// A process that takes longer to stop is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(30);
/// Limit for one health check.
const HEALTH_REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// How to run a process.
#[derive(Debug, Clone)]
pub(super) struct ProcessSpec {
    pub(super) name: String,
    pub(super) kind: &'static str,
    /// Processes with a lower rank start first and stop last.
    pub(super) start_rank: u8,
    pub(super) program: PathBuf,
    pub(super) args: Vec<String>,
    /// User and group id, if the process runs as another user.
    pub(super) user_and_group: Option<(u32, u32)>,
    pub(super) log: PathBuf,
    pub(super) process: Option<PlannedProcess>,
    /// Set if the process has its own network.
    pub(super) namespace: Option<NetworkNamespace>,
    /// The signal for an orderly stop.
    pub(super) stop_signal: Signal,
}

impl ProcessSpec {
    /// A Frontdesk process, which runs this same program.
    pub(super) fn from_planned_process(
        process: &PlannedProcess,
        layout: &ClusterLayout,
        files: &ClusterFiles,
    ) -> Self {
        let flag = |name: &str, value: String| [format!("--{name}"), value];
        let mut args = vec![process.kind.to_string()];
        args.extend(flag("config", files.settings_file.display().to_string()));
        args.extend(flag("name", process.name.clone()));
        args.extend(flag("data", files.folder.join(&process.name).display().to_string()));
        args.extend(flag("internal-listen", process.internal_address.to_string()));
        args.extend(flag("health-listen", process.health_address.to_string()));
        if let Some(public) = process.public_address {
            args.extend(flag("listen", public.to_string()));
        }

        Self {
            name: process.name.clone(),
            kind: process.kind.into(),
            start_rank: 10 + process.kind as u8,
            program: std::env::current_exe().unwrap_or_else(|_| PathBuf::from("frontdesk")),
            args,
            user_and_group: None,
            log: files.log_path(&process.name),
            process: Some(process.clone()),
            namespace: layout.namespace_at_address(process.internal_address),
            stop_signal: Signal::TERM,
        }
    }

    fn build_process_list_entry(&self, pid: Option<u32>) -> ProcessListEntry {
        let process = self.process.as_ref();
        ProcessListEntry {
            name: self.name.clone(),
            kind: self.kind.to_owned(),
            pid: pid.and_then(|pid| i32::try_from(pid).ok()),
            internal: process.map(|p| p.internal_address.to_string()),
            health: process.map(|p| p.health_address.to_string()),
            public: process.and_then(|p| p.public_address).map(|address| address.to_string()),
            log: self.log.clone(),
            namespace: self.namespace.clone(),
        }
    }
}

/// A running process and the task that restarts it.
pub(super) struct SupervisedProcess {
    pub(super) spec: ProcessSpec,
    stop: CancellationToken,
    restart_task: JoinHandle<()>,
}

impl SupervisedProcess {
    pub(super) fn start_supervised_process(
        spec: ProcessSpec,
        restart_delay: Duration,
        process_list: Arc<ProcessList>,
    ) -> Result<Self, LocalClusterError> {
        let process = spawn_process(&spec)?;
        process_list.record_process_state(spec.build_process_list_entry(process.id()));
        let stop = CancellationToken::new();
        let restart_loop =
            restart_until_stopped(spec.clone(), process, restart_delay, process_list, stop.clone());
        // Owned by `SupervisedProcess` and awaited in `stop_process`.
        let restart_task = tasks::spawn("cluster.supervisor", restart_loop);
        Ok(Self { spec, stop, restart_task })
    }

    /// Stops the process in an orderly way, and waits for its end.
    pub(super) async fn stop_process(self) {
        self.stop.cancel();
        if let Err(error) = self.restart_task.await {
            eprintln!(
                "frontdesk: supervisor of {} failed, killed the process instead of stopping it: \
                 {error}",
                self.spec.name
            );
        }
    }
}

fn spawn_process(spec: &ProcessSpec) -> Result<tokio::process::Child, LocalClusterError> {
    let log = OpenOptions::new().create(true).append(true).open(&spec.log).with_path(&spec.log)?;
    let mut command = build_command(spec);
    command
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        // A separate process group, so that Ctrl-C in the terminal does not reach the process. It
        // is stopped in order instead.
        .process_group(0)
        .kill_on_drop(true);
    Ok(command.spawn().with_path(command.as_std().get_program())?)
}

/// The command that runs the program with the right user and network. `nsenter` replaces itself
/// with the program, so the process id is the program's.
fn build_command(spec: &ProcessSpec) -> Command {
    let Some(namespace) = &spec.namespace else {
        let mut command = Command::new(&spec.program);
        if let Some((uid, gid)) = spec.user_and_group {
            command.uid(uid).gid(gid);
        }
        // A dozen processes share the cores, so more threads would only wake each other.
        if std::env::var_os("TOKIO_WORKER_THREADS").is_none() {
            let cores = std::thread::available_parallelism().map_or(1, usize::from);
            command.env("TOKIO_WORKER_THREADS", cores.div_ceil(2).to_string());
        }
        command.args(&spec.args);
        return command;
    };

    let mut command = Command::new("nsenter");
    command.arg(format!("--net=/run/netns/{}", namespace.name));
    if let Some((uid, gid)) = spec.user_and_group {
        command.arg(format!("--setuid={uid}")).arg(format!("--setgid={gid}"));
    }
    command.arg("--").arg(&spec.program).args(&spec.args);
    command
}

/// Restarts the process whenever it ends, until `stop`.
async fn restart_until_stopped(
    spec: ProcessSpec,
    mut child: tokio::process::Child,
    restart_delay: Duration,
    process_list: Arc<ProcessList>,
    stop: CancellationToken,
) {
    let record_state = |pid| process_list.record_process_state(spec.build_process_list_entry(pid));
    loop {
        tokio::select! {
            () = stop.cancelled() => break,
            exit = child.wait() => {
                record_state(None);
                match exit {
                    Ok(status) => {
                        eprintln!("frontdesk: {} has ended ({status}), restarting it", spec.name);
                    }
                    Err(error) => {
                        eprintln!("frontdesk: lost {}, restarting it: {error}", spec.name);
                    }
                }
            }
        }
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(restart_delay) => {}
            }
            match spawn_process(&spec) {
                Ok(restarted) => {
                    child = restarted;
                    record_state(child.id());
                    break;
                }
                Err(error) => eprintln!("frontdesk: cannot start {}, retrying: {error}", spec.name),
            }
        }
    }
    stop_or_kill(&spec, &mut child).await;
}

async fn stop_or_kill(spec: &ProcessSpec, child: &mut tokio::process::Child) {
    let pid = child.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
    if let Some(pid) = pid {
        // Both signals fail only if the process has already ended. A paused process must continue
        // first, or it could not handle the stop signal.
        let _ = kill_process(pid, Signal::CONT);
        let _ = kill_process(pid, spec.stop_signal);
    }
    if tokio::time::timeout(STOP_TIMEOUT, child.wait()).await.is_err() {
        eprintln!("frontdesk: {} did not stop in time, killing it", spec.name);
        // Fails only if the process has ended meanwhile.
        let _ = child.kill().await;
    }
}

/// The value of a metric without labels.
pub(super) async fn fetch_metric(address: SocketAddr, name: &str) -> Option<f64> {
    let page = fetch_health_page(address, "/metrics").await?;
    let value = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    value?.trim().parse().ok()
}

pub(super) async fn fetch_health_page(address: SocketAddr, path: &str) -> Option<String> {
    let address = address.to_string();
    let request = request_health_listener("", &address, reqwest::Method::GET, path, "");
    tokio::time::timeout(HEALTH_REQUEST_TIMEOUT, request).await.ok()?.ok()
}
