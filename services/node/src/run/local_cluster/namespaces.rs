//! Gives each process of the cluster its own network namespace. A bridge connects them, so that
//! tests can cut a process off from the others.
//!
//! Requires root and iproute2. This module must never change an interface that it did not create.

use super::error::LocalClusterError;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::process::Stdio;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

/// Subnets of 198.18.0.0/15, which is reserved for network tests (RFC 2544).
const SUBNET_COUNT: u64 = 512;
/// A hardware address that no interface has. Packets sent to it are lost.
const UNUSED_HARDWARE_ADDRESS: &str = "02:00:00:00:00:00";
/// The only interface in a namespace besides the loopback.
const NAMESPACE_INTERFACE: &str = "eth0";

/// The networks of one cluster.
#[derive(Debug)]
pub(super) struct NamespaceNetwork {
    /// Prefix of all created names. It is short because interface names are limited.
    name_prefix: String,
    subnet: [u8; 3],
    hosts: BTreeMap<Ipv4Addr, NetworkNamespace>,
}

impl NamespaceNetwork {
    /// Plans the network for a cluster's folder. The same folder always gets the same names.
    pub(super) async fn plan_namespace_network(folder: &Path) -> Result<Self, LocalClusterError> {
        let mut hasher = DefaultHasher::new();
        std::path::absolute(folder)?.hash(&mut hasher);
        let hash = hasher.finish();
        let used_addresses = run_ip_command(&["-4", "-oneline", "address", "show"], "").await?;
        let subnet = (0..SUBNET_COUNT)
            .map(|n| (hash + n) % SUBNET_COUNT)
            .map(|n| [198, 18 + (n / 256) as u8, (n % 256) as u8])
            .find(|[a, b, c]| !used_addresses.contains(&format!(" {a}.{b}.{c}.")));
        let subnet = subnet.ok_or_else(|| {
            LocalClusterError::Settings("all networks in 198.18.0.0/15 are in use".into())
        })?;
        Ok(Self {
            name_prefix: format!("fd{:06x}", hash & 0xff_ffff),
            subnet,
            hosts: BTreeMap::new(),
        })
    }

    /// Reserves an address for a process with its own namespace.
    pub(super) fn reserve_address(&mut self, process: &str) -> Result<IpAddr, LocalClusterError> {
        let full = || {
            LocalClusterError::Settings(
                "with --namespaces, a cluster can have at most 250 processes".into(),
            )
        };
        let number = u8::try_from(self.hosts.len() + 2).ok().filter(|n| *n < 253);
        let address = self.address_of_host(number.ok_or_else(full)?);
        let namespace =
            NetworkNamespace { name: format!("{}-{process}", self.name_prefix), address };
        self.hosts.insert(address, namespace);
        Ok(address.into())
    }

    pub(super) fn namespace_at_address(&self, address: IpAddr) -> Option<&NetworkNamespace> {
        match address {
            IpAddr::V4(address) => self.hosts.get(&address),
            IpAddr::V6(_) => None,
        }
    }

    fn address_of_host(&self, host: u8) -> Ipv4Addr {
        let [a, b, c] = self.subnet;
        Ipv4Addr::new(a, b, c, host)
    }

    /// Creates the bridge and the namespaces, after removing those of an earlier run.
    pub(super) async fn create_namespaces(&self) -> Result<(), LocalClusterError> {
        self.remove_namespaces().await;
        let bridge_name = &self.name_prefix;
        let bridge_address = self.address_of_host(1);
        let create_bridge = format!(
            "link add {bridge_name} type bridge\naddress add {bridge_address}/24 dev {bridge_name}\nlink set {bridge_name} up\n"
        );
        run_ip_command(&["-batch", "-"], &create_bridge).await?;

        for (number, NetworkNamespace { name, address }) in self.hosts.values().enumerate() {
            let port = format!("{bridge_name}-{number}");
            let create_namespace = format!(
                "netns add {name}\n\
                 link add {port} type veth peer name {NAMESPACE_INTERFACE} netns {name}\n\
                 link set {port} master {bridge_name} up\n"
            );
            run_ip_command(&["-batch", "-"], &create_namespace).await?;
            let configure_interface = format!(
                "address add {address}/24 dev {NAMESPACE_INTERFACE}\n\
                 link set {NAMESPACE_INTERFACE} up\nlink set lo up\n"
            );
            run_ip_command(&["-n", name, "-batch", "-"], &configure_interface).await?;
        }
        Ok(())
    }

    /// Removes the bridge and all namespaces.
    pub(super) async fn remove_namespaces(&self) {
        for NetworkNamespace { name, .. } in self.hosts.values() {
            // Fails if it does not exist, for example before the first start.
            let _ = run_ip_command(&["netns", "delete", name], "").await;
        }
        let _ = run_ip_command(&["link", "delete", &self.name_prefix], "").await;
    }
}

/// Blocks all packets between two namespaces, in both directions.
pub(super) async fn block_packets_between_namespaces(
    first: &NetworkNamespace,
    second: &NetworkNamespace,
) -> Result<(), LocalClusterError> {
    for (from, to) in [(first, second), (second, first)] {
        let block_packets = format!(
            "neighbour replace {} lladdr {UNUSED_HARDWARE_ADDRESS} nud permanent dev {NAMESPACE_INTERFACE}\n",
            to.address
        );
        run_ip_command(&["-n", &from.name, "-batch", "-"], &block_packets).await?;
    }
    Ok(())
}

/// Reconnects a namespace to all others that are not cut off themselves.
pub(super) async fn reconnect_namespace(
    namespace: &NetworkNamespace,
) -> Result<(), LocalClusterError> {
    let flush = ["neighbour", "flush", "nud", "permanent", "dev", NAMESPACE_INTERFACE];
    run_ip_command(&[&["-n", namespace.name.as_str()], &flush[..]].concat(), "").await.map(drop)
}

/// Runs `ip` with `input` as standard input, and returns its output.
async fn run_ip_command(args: &[&str], input: &str) -> Result<String, LocalClusterError> {
    let mut command = Command::new("ip");
    command.args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let missing =
        |source| LocalClusterError::Program { program: "ip", package: "iproute2", source };
    let mut child = command.spawn().map_err(missing)?;
    if let Some(mut stdin) = child.stdin.take() {
        stdin.write_all(input.as_bytes()).await?;
    }

    let output = child.wait_with_output().await?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let error_text = String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ");
    Err(LocalClusterError::Settings(format!(
        "ip {} failed (network namespaces need root): {error_text}",
        args.join(" ")
    )))
}

/// The network namespace of one process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct NetworkNamespace {
    /// The name that `ip netns` lists.
    pub(super) name: String,
    pub(super) address: Ipv4Addr,
}
