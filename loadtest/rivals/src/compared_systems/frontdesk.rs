//! Starts Frontdesk as one process or as a whole cluster.

use super::{
    ComparedSystemError, ProgramLocations, SystemMeasurement, create_data_folder,
    measure_and_stop_servers,
};
use crate::adapters::FrontdeskAdapter;
use crate::load_driver::ComparisonLoad;
use crate::server_process::{ServerProcess, ServerProcessError};
use frontdesk_loadtest::test_accounts::TestAccounts;
use serde::Deserialize;
use std::path::Path;
use tokio::process::Command;

/// The part of Frontdesk's ready message that is needed besides the accounts.
#[derive(Deserialize)]
struct ReadyMessage {
    listen: String,
    /// Only a cluster prints this.
    #[serde(default)]
    gateways: Vec<String>,
}

/// Runs `frontdesk dev`.
pub(super) async fn measure_one_process(
    program: &Path,
    locations: &ProgramLocations,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let folder = create_data_folder(locations)?;
    let mut command = frontdesk_command(program);
    command.args(["dev", "--empty", "--data"]).arg(folder.path().join("data"));
    command.args(["--listen", "127.0.0.1:0", "--log", "error"]);
    measure_frontdesk(command, load).await
}

/// Runs `frontdesk cluster up`. Its CPU time includes all processes that it starts, also Redis and
/// PostgreSQL.
pub(super) async fn measure_cluster(
    program: &Path,
    locations: &ProgramLocations,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let folder = create_data_folder(locations)?;
    let mut command = frontdesk_command(program);
    command.args(["cluster", "up", "--base-port", "0", "--data"]).arg(folder.path());
    command.env("FRONTDESK_LOG__LEVEL", "error");
    measure_frontdesk(command, load).await
}

async fn measure_frontdesk(
    mut command: Command,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    command.args(["--output", "json", "--extra-agents", &load.agents.to_string()]);
    let mut process = ServerProcess::start_server("frontdesk", command)?;
    let line = process.wait_for_ready_line().await?;
    let ready_message: Result<ReadyMessage, _> = serde_json::from_str(&line);
    let ready_message =
        ready_message.map_err(|e| ServerProcessError::Unexpected("frontdesk", e))?;
    let accounts = TestAccounts::parse_accounts(&line)?;
    let agents = accounts.agent_logins(load.agents)?;
    let gateways = match ready_message.gateways.is_empty() {
        true => vec![ready_message.listen],
        false => ready_message.gateways,
    };
    let gateways: Result<Vec<_>, _> = gateways.iter().map(|gateway| gateway.parse()).collect();
    let adapter =
        FrontdeskAdapter::new(gateways?, accounts, agents, load.pairs, load.message_bytes)?;
    measure_and_stop_servers(&adapter, load, vec![process]).await
}

/// Default settings except that the limits are lifted: the generator does the work of hundreds of
/// clients.
fn frontdesk_command(program: &Path) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("FRONTDESK_") {
            command.env_remove(name);
        }
    }
    command.env("FRONTDESK_GATEWAY__UNLIMITED_NETWORKS", r#"["127.0.0.0/8"]"#);
    command
}
