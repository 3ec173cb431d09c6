//! Starts a separate cluster for a test: the real binary with `frontdesk cluster up`. Can also send
//! signals to its processes.

use crate::deadline::wait_until;
use crate::gateway::TestGateway;
use crate::http_client::TestHttpClient;
use crate::process::TestProcess;
use crate::ready_message::StaffAccount;
use crate::server::{settings_as_env_variables, with_lifted_limits};
use crate::{binary_paths, log_warnings};
use reqwest::Client;
use rustls::{ClientConfig, RootCertStore};
use serde::Deserialize;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use tempfile::TempDir;

/// Time limit for the start of a debug build on a busy machine.
const START_TIMEOUT: Duration = Duration::from_secs(180);
/// Time limit for the stop, in which every process hands over its work.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// The message that `cluster up --output json` prints when the cluster is ready.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterReadyMessage {
    pub gateways: Vec<String>,
    pub site: String,
    pub site_key: String,
    pub agents: Vec<StaffAccount>,
    /// Path of the settings file that all processes use.
    pub settings: PathBuf,
}

/// One process of the cluster.
#[derive(Debug, Clone, Deserialize)]
pub struct ClusterProcess {
    /// The name used on the command line.
    pub name: String,
    /// Its role, or the name of the database or broker program.
    pub kind: String,
    /// `None` while it is not running.
    pub pid: Option<u32>,
    /// Address for other processes of the cluster.
    pub internal: Option<String>,
    /// Address of its health checks and metrics.
    pub health: Option<String>,
    /// Path of its log file.
    pub log: PathBuf,
}

/// A running cluster. Stopped when dropped.
pub struct TestCluster {
    process: TestProcess,
    ready_message: ClusterReadyMessage,
    ready_json: String,
    folder: TempDir,
    has_stopped: bool,
    /// The test makes processes fail, so certain warnings are allowed in the logs.
    allows_fault_warnings: bool,
    expected_events: Vec<String>,
}

impl TestCluster {
    /// Starts a cluster with additional arguments. Couriers and assistants must be asked for.
    pub async fn start(arguments: &[&str]) -> Self {
        Self::start_with_settings(arguments, &[]).await
    }

    /// Starts a cluster with settings for all processes, named `section.name`. The limits are
    /// lifted unless the settings contain `gateway.unlimited_networks`.
    pub async fn start_with_settings(arguments: &[&str], settings: &[(String, String)]) -> Self {
        let folder = tempfile::tempdir().expect("cannot create a temporary folder");
        let mut command = binary_paths::frontdesk_command();
        command.envs(settings_as_env_variables(&with_lifted_limits(settings)));
        command.args(["cluster", "up", "--base-port", "0", "--output", "json", "--data"]);
        command.arg(folder.path()).args(arguments);
        for option in ["--couriers", "--assistants"].iter().filter(|o| !arguments.contains(o)) {
            command.args([option, "0"]);
        }

        let mut process = TestProcess::start(&mut command);
        let (ready_message, ready_json) = process.wait_until_ready(START_TIMEOUT).await;
        Self {
            process,
            ready_message,
            ready_json,
            folder,
            has_stopped: false,
            allows_fault_warnings: false,
            expected_events: Vec::new(),
        }
    }

    /// Allows the warnings that appear when processes are replaced, killed, frozen or disconnected.
    pub fn allow_fault_warnings(mut self) -> Self {
        self.allows_fault_warnings = true;
        self
    }

    /// Allows a warning or an error that this test causes, by the name of its event. Any other that
    /// `log_warnings` does not list fails the test when the cluster stops.
    pub fn expect_log_event(mut self, event_name: &str) -> Self {
        self.expected_events.push(event_name.to_owned());
        self
    }

    /// `allow_fault_warnings` allows warnings about processes that have ended.
    #[track_caller]
    fn check_logs(&self, allow_fault_warnings: bool) {
        let mut unexpected_lines =
            log_warnings::unexpected_warnings(self.process.take_warnings(), &self.expected_events);
        // PostgreSQL and Redis write logs of their own.
        let is_frontdesk_process =
            |process: &ClusterProcess| !["postgres", "redis"].contains(&process.kind.as_str());
        for process in self.processes().into_iter().filter(is_frontdesk_process) {
            let warnings = log_warnings::unexpected_warnings_in_file(
                &process.log,
                allow_fault_warnings,
                &self.expected_events,
            );
            unexpected_lines
                .extend(warnings.into_iter().map(|line| format!("{}: {line}", process.name)));
        }
        log_warnings::assert_no_warnings(&unexpected_lines);
    }

    pub fn ready_message(&self) -> &ClusterReadyMessage {
        &self.ready_message
    }

    /// The ready message as a line of JSON.
    pub fn ready_json(&self) -> &str {
        &self.ready_json
    }

    pub fn gateway_urls(&self) -> Vec<&str> {
        self.ready_message.gateways.iter().map(String::as_str).collect()
    }

    /// Gateway number `n`, from 0.
    pub fn gateway(&self, n: usize) -> TestGateway {
        let ClusterReadyMessage { gateways, site, site_key, agents, .. } =
            self.ready_message.clone();
        TestGateway { url: gateways[n].clone(), site, site_key, accounts: agents }
    }

    /// Applies a configuration document, and returns when all processes use it.
    ///
    /// On a busy machine a process may confirm too late, and then nothing tells when it has caught
    /// up. Each version includes the earlier ones, so the confirmation of a later one is as good.
    #[track_caller]
    pub fn apply_document_everywhere(&self, document: &str) {
        let later_versions = (0..10).map(|n| format!("widget: {{ goals: [version{n}] }}"));
        let mut documents = [document.to_owned()].into_iter().chain(later_versions);
        let is_confirmed = documents.any(|document| {
            !self
                .gateway(0)
                .run_ctl_with_document(&["apply"], &document)
                .contains("still spreading")
        });
        assert!(is_confirmed, "a process never confirms a saved document");
    }

    pub fn data_folder(&self) -> &Path {
        self.folder.path()
    }

    /// A shell command that sends signals to the processes.
    pub fn signal_command(&self) -> String {
        let program = binary_paths::frontdesk_binary_path();
        let folder = self.folder.path();
        format!("{} cluster signal --data {}", program.display(), folder.display())
    }

    /// Sends a signal to the named processes: `kill`, `term`, `stop` or `cont`.
    pub fn send_signal(&self, signal: &str, process_names: &[&str]) {
        let mut command = Command::new(binary_paths::frontdesk_binary_path());
        command.args(["cluster", "signal", "--data"]).arg(self.folder.path()).arg(signal);
        let output = command.args(process_names).output().expect("cannot run the program");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }

    /// The current state of all processes.
    pub fn processes(&self) -> Vec<ClusterProcess> {
        let text = std::fs::read_to_string(self.folder.path().join("processes.json"));
        serde_json::from_str(&text.expect("cannot read processes.json"))
            .expect("processes.json is not a JSON list")
    }

    pub fn find_process(&self, name: &str) -> ClusterProcess {
        let found = self.processes().into_iter().find(|process| process.name == name);
        found.unwrap_or_else(|| panic!("the cluster has no process {name}"))
    }

    /// An HTTP client for the health checks and metrics of a process.
    pub fn operator_http_client(&self, name: &str) -> TestHttpClient {
        let health = self.find_process(name).health.expect("the process has no health address");
        TestHttpClient::new(health.parse().expect("invalid address"))
    }

    /// Waits until the process runs again with another id and is ready.
    pub async fn wait_for_restart(&self, old_process: &ClusterProcess) {
        wait_until(format!("{} is ready after its restart", old_process.name), || async {
            let new_process = self.find_process(&old_process.name);
            let is_new = new_process.pid.is_some() && new_process.pid != old_process.pid;
            let health = new_process.health?;
            (is_new && is_process_ready(&health).await).then_some(())
        })
        .await;
    }

    /// Sends SIGINT, as Ctrl-C does. The cluster must then stop by itself.
    pub fn stop(mut self) {
        self.check_logs(self.allows_fault_warnings);
        self.process.send_signal("INT");
        let status = self.process.wait_for_exit(STOP_TIMEOUT);
        self.has_stopped = true;
        assert!(status.success(), "{status}:\n{}", self.process.recent_output());
        // On a busy machine the processes may have ended in any order.
        self.check_logs(true);
    }
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        if self.has_stopped {
            return;
        }
        // Stop the processes even after a panic. This fails only when the cluster has already
        // ended.
        let pid = self.process.process_id().to_string();
        let _ = Command::new("kill").args(["-TERM", &pid]).status();

        // `wait_for_exit` would panic after the limit, and a second panic aborts the test.
        let deadline = Instant::now() + STOP_TIMEOUT;
        while !self.process.has_ended() && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(100));
        }
        let has_ended = self.process.has_ended();
        assert!(
            has_ended || std::thread::panicking(),
            "the cluster did not stop within {STOP_TIMEOUT:?}"
        );
    }
}

/// Whether a process reports that it is ready.
pub(crate) async fn is_process_ready(health_address: &str) -> bool {
    // reqwest needs TLS settings even for plain HTTP. These read no certificates from the machine.
    #[expect(deprecated, reason = "it takes ring, the only provider that is built in")]
    let tls = ClientConfig::builder().with_root_certificates(RootCertStore::empty());
    let client = Client::builder().tls_backend_preconfigured(tls.with_no_client_auth());
    let client = client.no_proxy().timeout(Duration::from_secs(2)).build().expect("no HTTP client");

    let answer = client.get(format!("http://{health_address}/readyz")).send().await;
    answer.is_ok_and(|answer| answer.status() == 200)
}
