//! Starts a separate Frontdesk server for a test: the real binary with its own data folder.

use crate::deadline::{STEP_TIMEOUT, with_timeout};
use crate::fake_clock::FakeClock;
use crate::http_client::TestHttpClient;
use crate::log_warnings;
use crate::process::TestProcess;
use crate::program_paths;
use crate::ready_message::{ServerReadyMessage, StaffAccount};
use frontdesk_client::GatewayAddress;
use frontdesk_proto::v1::Token;
use serde_json::json;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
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
    if settings.iter().all(|(name, _)| name != UNLIMITED_NETWORKS_SETTING) {
        settings.push((UNLIMITED_NETWORKS_SETTING.into(), r#"["0.0.0.0/0", "::/0"]"#.into()));
    }
    settings
}

/// Options for starting a server.
#[derive(Debug, Default)]
pub struct ServerOptions {
    extra_agents: u32,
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
        settings.push(("gateway.limits.network_busy_microseconds_per_second", "2000000"));
    }
    settings.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

impl ServerOptions {
    /// Number of agents besides the first one.
    pub fn with_extra_agents(mut self, count: u32) -> Self {
        self.extra_agents = count;
        self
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

    pub fn with_clock(mut self, clock: &FakeClock) -> Self {
        self.env_variables = clock.env_variables();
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

/// The command `frontdesk dev` with these settings, lifted limits, and nothing from the
/// environment.
pub fn frontdesk_dev_command(
    data_folder: &Path,
    listen_address: &str,
    settings: &[(String, String)],
) -> Command {
    let mut command = Command::new(program_paths::frontdesk_program_path());
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("FRONTDESK_") {
            command.env_remove(name);
        }
    }
    for (name, value) in with_lifted_limits(settings) {
        let variable = format!("FRONTDESK_{}", name.to_uppercase().replace('.', "__"));
        command.env(variable, value);
    }
    command.arg("dev").arg("--data").arg(data_folder).args([
        "--listen",
        listen_address,
        "--output",
        "json",
    ]);
    command
}

/// A running server. Stopped when dropped.
#[derive(Debug)]
pub struct TestServer {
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
        let listen_address = self.ready_message.as_ref().map(|r| r.listen_address().to_string());
        let listen_address = listen_address.as_deref().unwrap_or("127.0.0.1:0");
        let mut command =
            frontdesk_dev_command(&self.data_folder, listen_address, &self.options.settings);
        command.envs(self.options.env_variables.iter().cloned());
        if self.options.extra_agents > 0 {
            command.args(["--extra-agents", &self.options.extra_agents.to_string()]);
        }
        let process = self.process.insert(TestProcess::start(&mut command));
        let first_line =
            with_timeout(START_TIMEOUT, "the server is ready", process.next_stdout_line()).await;
        let first_line = first_line.unwrap_or_else(|| {
            panic!("the server ended before it was ready:\n{}", process.recent_output())
        });
        let ready_message: ServerReadyMessage = serde_json::from_str(&first_line)
            .unwrap_or_else(|e| panic!("invalid ready message ({e}): {first_line}"));
        assert_eq!(ready_message.event, "ready");
        match &mut self.ready_message {
            Some(first_message) => first_message.health = ready_message.health,
            None => (self.ready_message, self.ready_json) = (Some(ready_message), first_line),
        }
    }

    /// Sends SIGKILL.
    pub fn kill(&mut self) {
        self.process_mut().kill();
        self.check_log();
        self.process = None;
    }

    /// Sends SIGTERM. The server must then end by itself.
    pub fn terminate(&mut self) -> ExitStatus {
        let status = self.process_mut().terminate(STEP_TIMEOUT);
        self.check_log();
        self.process = None;
        status
    }

    #[track_caller]
    fn check_log(&self) {
        let Some(process) = &self.process else { return };
        let unexpected = log_warnings::unexpected_warnings(
            process.take_warnings(),
            &self.options.expected_events,
        );
        assert!(
            unexpected.is_empty(),
            "unexpected warnings in the log:\n  {}",
            unexpected.join("\n  ")
        );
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

    pub fn listen_address(&self) -> SocketAddr {
        self.ready_message().listen_address()
    }

    pub fn base_url(&self) -> &str {
        &self.ready_message().listen
    }

    /// The address for the client library.
    pub fn gateway_address(&self) -> GatewayAddress {
        self.base_url().parse().expect("the server printed an invalid address")
    }

    pub fn data_folder(&self) -> &Path {
        &self.data_folder
    }

    /// An HTTP client for this server.
    pub fn http_client(&self) -> TestHttpClient {
        TestHttpClient::new(self.listen_address())
    }

    /// An HTTP client for the health checks, metrics and debug pages.
    pub fn operator_http_client(&self) -> TestHttpClient {
        TestHttpClient::new(self.ready_message().health.expect("the server has no health address"))
    }

    pub fn accounts_with_role(&self, role: &str) -> Vec<StaffAccount> {
        self.ready_message().agents.iter().filter(|a| a.role == role).cloned().collect()
    }

    /// The account of agent number `n`, from 0.
    pub fn agent_account(&self, n: usize) -> StaffAccount {
        let agents = self.accounts_with_role("agent");
        agents
            .get(n)
            .cloned()
            .unwrap_or_else(|| panic!("there is no agent {n}, only {} agents", agents.len()))
    }

    /// The account of the first supervisor.
    pub fn supervisor_account(&self) -> StaffAccount {
        self.accounts_with_role("supervisor")
            .into_iter()
            .next()
            .expect("the server has no supervisor account")
    }

    pub async fn request_visitor_token(&self) -> Token {
        let request = json!({ "siteKey": self.ready_message().site_key });
        self.http_client()
            .post_json("/v1/visitor/token", &request)
            .await
            .expect_ok()
            .parse_json_body()
    }

    pub async fn sign_in(&self, account: &StaffAccount) -> Token {
        let request = json!({
            "site": self.ready_message().site,
            "email": account.email,
            "password": account.password,
        });
        self.http_client()
            .post_json("/v1/agent/sign-in", &request)
            .await
            .expect_ok()
            .parse_json_body()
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
