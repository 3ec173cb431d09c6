//! Finds the health listeners of processes.

use super::CtlError;
use super::connection::{VoterGroupConnection, find_live_process};
use frontdesk_presence_core::{NodeRole, node_name};
use frontdesk_rpc::api::process::ProcessCalls as _;
use futures::future::join_all;
use std::net::SocketAddr;

/// Returns one address for each name, in the same order.
pub(super) async fn find_health_addresses(
    connection: &VoterGroupConnection,
    names: &[String],
) -> Result<Vec<String>, CtlError> {
    let voters = &connection.settings.cluster.voters;
    let mut addresses = Vec::new();
    for name in names {
        let internal = match voters.iter().find(|voter| voter.name == *name) {
            Some(voter) => voter.address.clone(),
            None => find_live_process(&connection.fetch_cluster_view().await?, name)?
                .address
                .to_string(),
        };
        addresses.push(fetch_health_address(connection, name, &internal).await?);
    }
    Ok(addresses)
}

pub(super) async fn find_role_health_addresses(
    connection: &VoterGroupConnection,
    role: NodeRole,
) -> Result<Vec<(String, Result<String, CtlError>)>, CtlError> {
    let view = connection.fetch_cluster_view().await?;
    let lookups = view.nodes_with_role(role).map(|node| async move {
        let name = node_name(&node.id);
        (name.to_owned(), fetch_health_address(connection, name, &node.address).await)
    });
    Ok(join_all(lookups).await)
}

async fn fetch_health_address(
    connection: &VoterGroupConnection,
    name: &str,
    internal: &str,
) -> Result<String, CtlError> {
    let info = connection.cluster.process_client_at(internal)?.read_process_info().await?;
    let address =
        info.health_address.and_then(|health| reachable_health_address(&health, internal));
    address.ok_or_else(|| {
        CtlError::Usage(format!("{name} has no health address: set cluster.health_listen"))
    })
}

/// If the health listener uses a wildcard address, the host of the internal listener is used.
fn reachable_health_address(health: &str, internal: &str) -> Option<String> {
    let address: SocketAddr = health.parse().ok()?;
    match address.ip().is_unspecified() {
        false => Some(health.to_owned()),
        true => Some(format!("{}:{}", internal.rsplit_once(':')?.0, address.port())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcard_health_address_uses_internal_host() {
        let at = |health| reachable_health_address(health, "gateway-1.frontdesk:7100").unwrap();
        assert_eq!(at("10.0.0.7:7101"), "10.0.0.7:7101");
        assert_eq!(at("0.0.0.0:7101"), "gateway-1.frontdesk:7101");
        assert_eq!(at("[::]:7101"), "gateway-1.frontdesk:7101");
        assert_eq!(reachable_health_address("[::]:7101", "[::1]:7100").unwrap(), "[::1]:7101");
        assert_eq!(reachable_health_address("nonsense", "a:1"), None);
    }
}
