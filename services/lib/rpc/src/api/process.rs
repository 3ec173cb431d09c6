//! Calls that every process answers, whichever roles it has.

use crate::calls::{CallRoute, ToProcess};
use crate::role_calls;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::NodeId;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::FoundingProgress;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A process's report about itself. An absent value is unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ProcessInfo {
    /// The node's name in the settings.
    pub name: String,
    pub version: String,
    /// The process knows all formats up to this one.
    pub newest_format: DataFormat,
    pub active_format: DataFormat,
    /// The process's current time, to detect clock differences.
    pub now: Timestamp,
    /// `host:port` of the health listener. The host may be a wildcard address.
    pub health_address: Option<String>,
    /// Open files and sockets.
    pub open_files: Option<u64>,
    pub max_files: Option<u64>,
    /// The limit of client connections; gateways only.
    pub max_connections: Option<u64>,
    /// Free bytes on the disk of a voter.
    pub data_free_bytes: Option<u64>,
    /// Web pages whose connections a gateway has rejected recently, one sentence each.
    pub rejected_pages: Vec<String>,
}

const PROCESS_CALL_DEADLINE: Duration = Duration::from_secs(3);

fn process_route() -> CallRoute {
    CallRoute::to_connected_process().with_deadline(PROCESS_CALL_DEADLINE)
}

role_calls! {
    "frontdesk.internal.v1.Process", ToProcess;
    pub trait ProcessCalls {
        async fn read_process_info() -> ProcessInfo => process_route();

        /// Asks a publisher to send deliveries directly to a gateway for a while, because the
        /// gateway receives nothing through the broker.
        async fn request_direct_delivery(&gateway: NodeId) -> () => process_route();

        /// Progress of founding the presence group. Also answered before this process has a voter.
        async fn read_founding_progress() -> FoundingProgress => process_route();
    }
}
