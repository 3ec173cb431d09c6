//! Starts a server that is written in Go and reads its settings from a file.

use super::ComparedSystemError;
use crate::server_process::ServerProcess;
use std::path::Path;
use tokio::net::TcpStream;
use tokio::process::Command;

/// Go collects garbage when the heap has grown by this many percent; the default is 100. More
/// memory saves CPU time, and only CPU time is compared.
pub(crate) const GO_HEAP_GROWTH_PERCENT: &str = "400";

/// Writes the settings into the folder and waits until the server listens on the port.
pub(super) async fn start_go_server(
    name: &'static str,
    program: &Path,
    folder: &Path,
    settings: &serde_json::Value,
    port: u16,
) -> Result<ServerProcess, ComparedSystemError> {
    let settings_file = folder.join(format!("settings-{port}.json"));
    std::fs::write(&settings_file, format!("{settings:#}\n"))
        .map_err(ComparedSystemError::Settings)?;
    let mut command = Command::new(program);
    command.arg("-c").arg(settings_file).env("GOGC", GO_HEAP_GROWTH_PERCENT);
    let mut process = ServerProcess::start_server(name, command)?;
    process
        .wait_until_ready(async || TcpStream::connect(("127.0.0.1", port)).await.is_ok())
        .await?;
    Ok(process)
}
