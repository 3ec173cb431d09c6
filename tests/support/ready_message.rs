//! The message that a server prints when it is ready.

use serde::Deserialize;
use std::net::SocketAddr;
use std::path::PathBuf;

/// The line of JSON from `frontdesk dev --output json`.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ServerReadyMessage {
    /// Always `ready`.
    pub event: String,
    /// Base address: `http://HOST:PORT`, or `https://` when the server has certificates.
    pub listen: String,
    /// Address of the health checks and metrics. The server picks a free port at each start.
    pub health: Option<SocketAddr>,
    /// URL of the demo shop.
    pub demo: String,
    /// URL of the staff's workspace.
    pub workspace: String,
    pub site: String,
    pub site_key: String,
    pub agents: Vec<StaffAccount>,
    pub data: PathBuf,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct StaffAccount {
    /// `agent` or `administrator`.
    pub role: String,
    pub email: String,
    /// Only known if the server has just created the account.
    pub password: Option<String>,
}
