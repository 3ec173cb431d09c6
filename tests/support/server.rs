//! Starts a separate Frontdesk server for a test: the real binary with its own data folder.

use crate::deadline::{STEP_TIMEOUT, wait_until};
use crate::fake_clock::FakeClock;
use crate::gateway::TestGateway;
use crate::http_client::TestHttpClient;
use crate::process::TestProcess;
use crate::ready_message::ServerReadyMessage;
use crate::{binary_paths, log_warnings};
use derive_more::Deref;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Output};
use std::time::Duration;
use tempfile::TempDir;

/// Time limit for the start of a debug build while other tests run. It includes hashing the
/// passwords of many accounts.
const START_TIMEOUT: Duration = Duration::from_secs(90);

const UNLIMITED_NETWORKS_SETTING: &str = "gateway.unlimited_networks";

/// Lifts the limits for all clients, unless `settings` name the unlimited networks themselves. A
/// test does the work of many clients from one address.
pub(crate) fn with_lifted_limits(settings: &[(String, String)]) -> Vec<(String, String)> {
    let mut settings = settings.to_vec();
    // Otherwise a slow test would get an email that a fast one does not.
    settings.insert(0, ("courier.security_notice_secs".into(), "86400".into()));
    // Tests move the clock by days, and keep their tokens.
    settings.insert(0, ("gateway.recent_sign_in_seconds".into(), "2592000".into()));
    if settings.iter().all(|(name, _)| name != UNLIMITED_NETWORKS_SETTING) {
        settings.push((UNLIMITED_NETWORKS_SETTING.into(), r#"["0.0.0.0/0", "::/0"]"#.into()));
        settings.insert(0, ("gateway.overload_delay_ms".into(), "0".into()));
        // Hashing passwords would otherwise take a quarter of the servers' CPU time.
        settings.insert(0, ("desk.password_cost.memory_kib".into(), "64".into()));
    }
    settings
}

/// Options for starting a server.
#[derive(Debug, Default)]
pub struct ServerOptions {
    extra_agents: u32,
    has_sample_week: bool,
    settings: Vec<(String, String)>,
    env_variables: Vec<(String, String)>,
    data_folder: Option<PathBuf>,
    expected_events: Vec<String>,
}

/// Settings that apply the limits as in production.
pub fn default_limit_settings() -> Vec<(String, String)> {
    let mut settings = vec![(UNLIMITED_NETWORKS_SETTING, "[]")];
    // A debug build is about twenty times slower, and short attacks must not wait for a budget.
    if cfg!(debug_assertions) {
        settings.push(("gateway.limits.network_message_bytes_per_second", "5000000"));
        // A gateway with one thread could never reach a limit of a second or more.
        settings.push(("gateway.limits.network_busy_microseconds_per_second", "500000"));
        // Lower than the default, so that a slow attacker uses it up within the time of a test.
        settings.push(("gateway.limits.person_api_write_bytes_per_hour", "64000000"));
        settings.push(("gateway.overload_delay_ms", "600"));
    }
    settings.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

impl ServerOptions {
    /// Number of agents besides the first one.
    pub fn with_extra_agents(mut self, count: u32) -> Self {
        self.extra_agents = count;
        self
    }

    pub fn with_sample_week(self) -> Self {
        Self { has_sample_week: true, ..self }
    }

    /// A setting by its full name, such as `gateway.ping_interval_seconds`.
    pub fn with_setting(mut self, name: &str, value: impl ToString) -> Self {
        self.settings.push((name.to_owned(), value.to_string()));
        self
    }

    /// Applies the limits as in production. Without this, no limit applies to the test's clients.
    pub fn with_default_limits(self) -> Self {
        let settings = default_limit_settings().into_iter();
        settings.fold(self, |options, (name, value)| options.with_setting(&name, value))
    }

    pub fn with_env_variable(mut self, name: &str, value: impl ToString) -> Self {
        self.env_variables.push((name.to_owned(), value.to_string()));
        self
    }

    pub fn with_clock(mut self, clock: &FakeClock) -> Self {
        self.env_variables.extend(clock.env_variables());
        self
    }

    /// Uses this data folder instead of a temporary one.
    pub fn with_data_folder(mut self, folder: &Path) -> Self {
        self.data_folder = Some(folder.to_owned());
        self
    }

    /// Allows a warning or an error that this test causes, by the name of its event. Any other
    /// fails the test.
    pub fn expect_log_event(mut self, event_name: &str) -> Self {
        self.expected_events.push(event_name.to_owned());
        self
    }

    pub async fn start_server(self) -> TestServer {
        let folder = tempfile::tempdir().expect("cannot create a temporary folder");
        let mut server = TestServer {
            gateway: TestGateway::default(),
            process: None,
            ready_message: None,
            ready_json: String::new(),
            data_folder: self.data_folder.clone().unwrap_or_else(|| folder.path().join("data")),
            options: self,
            _folder: folder,
        };
        server.start_again().await;
        server
    }
}

/// The command `frontdesk dev`, without the week of samples. Making those takes so much CPU time
/// that a test would miss its deadline on a busy machine.
pub fn frontdesk_dev_command(
    data_folder: &Path,
    listen_address: &str,
    settings: &[(String, String)],
) -> Command {
    let mut command = dev_command_with_samples(data_folder, listen_address, settings);
    command.arg("--empty");
    command
}

/// The command `frontdesk dev` with these settings, lifted limits, and nothing from the
/// environment.
fn dev_command_with_samples(
    data_folder: &Path,
    listen_address: &str,
    settings: &[(String, String)],
) -> Command {
    let mut command = binary_paths::frontdesk_command();
    command.envs(settings_as_env_variables(&with_lifted_limits(settings)));
    command
        .args(["dev", "--listen", listen_address, "--output", "json", "--data"])
        .arg(data_folder);
    command
}

/// A running server. Stopped when dropped.
#[derive(Debug, Deref)]
pub struct TestServer {
    #[deref]
    gateway: TestGateway,
    process: Option<TestProcess>,
    /// The message of the first start, which alone contains the passwords. The port never changes.
    ready_message: Option<ServerReadyMessage>,
    ready_json: String,
    data_folder: PathBuf,
    options: ServerOptions,
    _folder: TempDir,
}

impl TestServer {
    /// A server with default settings and lifted limits.
    pub async fn start() -> Self {
        ServerOptions::default().start_server().await
    }

    /// Starts the server again with the same data and port, after `kill` or `terminate`.
    pub async fn start_again(&mut self) {
        assert!(self.process.is_none(), "the server is already running");
        let listen_address = self.url.split_once("://").map_or("127.0.0.1:0", |(_, rest)| rest);
        let mut command =
            dev_command_with_samples(&self.data_folder, listen_address, &self.options.settings);
        command.envs(self.options.env_variables.iter().cloned());
        command.args((!self.options.has_sample_week).then_some("--empty"));
        if self.options.extra_agents > 0 {
            command.args(["--extra-agents", &self.options.extra_agents.to_string()]);
        }

        let process = self.process.insert(TestProcess::start(&mut command));
        let (ready_message, first_line) =
            process.wait_until_ready::<ServerReadyMessage>(START_TIMEOUT).await;
        assert_eq!(ready_message.event, "ready");

        match &mut self.ready_message {
            Some(first_message) => first_message.health = ready_message.health,
            None => {
                let ServerReadyMessage { listen, site, site_key, agents, .. } =
                    ready_message.clone();
                self.gateway = TestGateway { url: listen, site, site_key, accounts: agents };
                (self.ready_message, self.ready_json) = (Some(ready_message), first_line);
            }
        }
    }

    /// Sends SIGKILL.
    pub fn kill(&mut self) {
        self.process_mut().kill();
        self.check_log();
        self.process = None;
    }

    pub async fn kill_and_restart(&mut self) {
        self.kill();
        self.start_again().await;
    }

    /// Sends SIGTERM. The server must then end by itself.
    pub fn terminate(&mut self) -> ExitStatus {
        self.process().send_signal("TERM");
        self.wait_for_exit(STEP_TIMEOUT)
    }

    pub fn wait_for_exit(&mut self, timeout: Duration) -> ExitStatus {
        let status = self.process_mut().wait_for_exit(timeout);
        self.check_log();
        self.process = None;
        status
    }

    #[track_caller]
    fn check_log(&self) {
        let Some(process) = &self.process else { return };
        let warnings = process.take_warnings();
        let expected = &self.options.expected_events;
        log_warnings::assert_no_warnings(&log_warnings::unexpected_warnings(warnings, expected));
    }

    pub fn process(&self) -> &TestProcess {
        self.process.as_ref().expect("the server is not running")
    }

    fn process_mut(&mut self) -> &mut TestProcess {
        self.process.as_mut().expect("the server is not running")
    }

    pub fn ready_message(&self) -> &ServerReadyMessage {
        self.ready_message.as_ref().expect("the server has never been ready")
    }

    /// The ready message of the first start as a line of JSON.
    pub fn ready_json(&self) -> &str {
        &self.ready_json
    }

    pub fn data_folder(&self) -> &Path {
        &self.data_folder
    }

    /// Runs `frontdesk` with `--data`, as an operator on the server would.
    pub fn run_on_data(&self, arguments: &[&str]) -> Output {
        let data = self.data_folder.to_string_lossy();
        binary_paths::run_frontdesk(&[arguments, &["--data", &data]].concat())
    }

    /// The line of `frontdesk doctor` about one check. It begins with the verdict.
    pub fn doctor_line(&self, check: &str) -> String {
        let table = String::from_utf8_lossy(&self.run_on_data(&["doctor"]).stdout).into_owned();
        let line = table.lines().find(|line| line.contains(&format!("  {check}  ")));
        line.unwrap_or_else(|| panic!("doctor does not check {check}: {table}")).to_owned()
    }

    pub async fn wait_for_backup_verdict(&self, verdict: &str) -> String {
        let check =
            || async { Some(self.doctor_line("backup")).filter(|line| line.starts_with(verdict)) };
        wait_until(format!("doctor says {verdict} about the backup"), check).await
    }

    /// An HTTP client for the health checks, metrics and debug pages.
    pub fn operator_http_client(&self) -> TestHttpClient {
        TestHttpClient::new(self.ready_message().health.expect("the server has no health address"))
    }
}

impl Drop for TestServer {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process
            && !std::thread::panicking()
        {
            // After the process has ended, its output has been read completely.
            process.kill();
            self.check_log();
        }
    }
}

/// Converts settings to environment variables. Each name is the one in the settings file, or
/// that of a variable of OpenTelemetry.
pub fn settings_as_env_variables(
    settings: &[(String, String)],
) -> impl Iterator<Item = (String, &str)> {
    let variable_name = |name: &str| {
        let prefix = if name.starts_with("OTEL_") { "" } else { "FRONTDESK_" };
        format!("{prefix}{}", name.to_uppercase().replace('.', "__"))
    };
    settings.iter().map(move |(name, value)| (variable_name(name), value.as_str()))
}
