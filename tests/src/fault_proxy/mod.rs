//! A proxy in front of a real server that causes exactly one fault. Tests compare the report of the
//! load-test program with the fault.
//!
//! The proxy reads only WebSockets with Protobuf and forwards all other traffic (HTTP, gRPC, JSON)
//! unchanged. It must never change anything except for its one fault.

mod fault_injector;
mod forged_events;
mod planned_fault;
mod relay;

pub use planned_fault::{AppliedFault, PlannedProxyFault, ProxyFault};

use crate::deadline::wait_until;
use frontdesk_client::GatewayAddress;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

/// A running proxy. Dropping it ends the proxy and all its connections.
#[derive(Debug)]
pub struct FaultProxy {
    address: SocketAddr,
    planned_fault: Arc<PlannedProxyFault>,
    /// The task that accepts connections and owns their tasks.
    _accept_task: JoinSet<()>,
}

impl FaultProxy {
    /// Starts a proxy for this server on a free port.
    pub async fn start_for_server(server: SocketAddr, planned_fault: PlannedProxyFault) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("cannot bind a free port");
        let address = listener.local_addr().expect("cannot read the listener's address");
        let planned_fault = Arc::new(planned_fault);
        let mut accept_task = JoinSet::new();
        accept_task.spawn(accept_connections(listener, server, planned_fault.clone()));
        Self { address, planned_fault, _accept_task: accept_task }
    }

    pub fn client_address(&self) -> GatewayAddress {
        let address = format!("http://{}", self.address);
        address.parse().expect("invalid proxy address")
    }

    /// Waits until the fault has happened.
    pub async fn wait_for_fault(&self) {
        wait_until("a message that the fault affects", async || self.planned_fault.applied_fault())
            .await;
    }

    /// The fault that happened. Panics when there was none.
    #[track_caller]
    pub fn applied_fault(&self) -> AppliedFault {
        self.planned_fault
            .applied_fault()
            .expect("the fault did not happen, because no message matched it")
    }
}

async fn accept_connections(
    listener: TcpListener,
    server: SocketAddr,
    planned_fault: Arc<PlannedProxyFault>,
) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let (client, _) = accepted.expect("cannot accept a connection");
                connections.spawn(relay::relay_connection(client, server, planned_fault.clone()));
            }
            Some(result) = connections.join_next() => result.expect("a proxied connection panicked"),
        }
    }
}
