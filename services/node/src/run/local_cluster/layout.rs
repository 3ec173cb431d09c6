//! Plans the processes of the cluster and their addresses. It asks the system for free ports and
//! networks, but starts nothing.

use super::error::LocalClusterError;
use super::namespaces::{NamespaceNetwork, NetworkNamespace};
use crate::cli::ClusterUpArgs;
use crate::shared::process_role::ProcessRole;
use frontdesk_store::free_port::reserve_free_port;
use std::net::{Ipv4Addr, SocketAddr};

#[derive(Debug, Clone)]
pub(super) struct PlannedProcess {
    pub(super) kind: ProcessRole,
    pub(super) name: String,
    pub(super) internal_address: SocketAddr,
    pub(super) health_address: SocketAddr,
    /// The address for clients, if the process has a gateway.
    pub(super) public_address: Option<SocketAddr>,
}

#[derive(Debug)]
pub(super) struct ClusterLayout {
    pub(super) postgres: SocketAddr,
    pub(super) redis: SocketAddr,
    /// Set if each process has its own network namespace.
    pub(super) network: Option<NamespaceNetwork>,
    pub(super) processes: Vec<PlannedProcess>,
}

impl ClusterLayout {
    /// Uses the loopback interface, or a network namespace for each process.
    pub(super) async fn plan_cluster_layout(
        args: &ClusterUpArgs,
    ) -> Result<Self, LocalClusterError> {
        let nodes_vote = args.presence == 0 && args.nodes.is_some_and(|nodes| nodes > 0);
        if !nodes_vote && ![1, 3, 5].contains(&args.presence) {
            return Err(LocalClusterError::Settings("--presence must be 1, 3 or 5".into()));
        }
        match args.namespaces {
            true => Self::plan_in_namespaces(
                args,
                NamespaceNetwork::plan_namespace_network(&args.data).await?,
            ),
            false => Self::plan_on_loopback(args),
        }
    }

    /// Gateways use ports from the base port on. All other processes use much higher ports.
    fn plan_on_loopback(args: &ClusterUpArgs) -> Result<Self, LocalClusterError> {
        let mut ports = PortAllocator::new(args.base_port)?;
        let gateways =
            process_kinds_and_numbers(args).filter(|(kind, _)| kind.includes(ProcessRole::Gateway));
        let public_addresses = gateways.map(|_| ports.allocate_port());
        let mut public_addresses = public_addresses.collect::<Result<Vec<_>, _>>()?.into_iter();
        ports.skip_to_port_offset(100);
        let postgres = ports.allocate_port()?;
        let redis = ports.allocate_port()?;
        ports.skip_to_port_offset(110);

        let mut processes = Vec::new();
        for (kind, n) in process_kinds_and_numbers(args) {
            processes.push(PlannedProcess {
                kind,
                name: format!("{kind}-{n}"),
                internal_address: ports.allocate_port()?,
                health_address: ports.allocate_port()?,
                public_address: kind
                    .includes(ProcessRole::Gateway)
                    .then(|| public_addresses.next())
                    .flatten(),
            });
        }
        Ok(Self { postgres, redis, network: None, processes })
    }

    /// Each process has its own network, so all can use the same ports.
    fn plan_in_namespaces(
        args: &ClusterUpArgs,
        mut network: NamespaceNetwork,
    ) -> Result<Self, LocalClusterError> {
        let postgres = SocketAddr::from((network.reserve_address("postgres")?, 5_432));
        let redis = SocketAddr::from((network.reserve_address("redis")?, 6_379));
        let mut processes = Vec::new();
        for (kind, n) in process_kinds_and_numbers(args) {
            let name = format!("{kind}-{n}");
            let host = network.reserve_address(&name)?;
            let public =
                kind.includes(ProcessRole::Gateway).then(|| SocketAddr::from((host, 8_080)));
            let internal = (host, 7_100).into();
            let health = (host, 7_101).into();
            processes.push(PlannedProcess {
                kind,
                name,
                internal_address: internal,
                health_address: health,
                public_address: public,
            });
        }
        Ok(Self { postgres, redis, network: Some(network), processes })
    }

    /// The network namespace of the process that listens on this address.
    pub(super) fn namespace_at_address(&self, address: SocketAddr) -> Option<NetworkNamespace> {
        self.network.as_ref()?.namespace_at_address(address.ip()).cloned()
    }

    /// The presence processes, or else the first three nodes. Two nodes have one voter, because a
    /// second one would only add a way to lose the quorum.
    pub(super) fn voters(&self) -> Vec<&PlannedProcess> {
        let of_kind = |kind| self.processes.iter().filter(move |process| process.kind == kind);
        if of_kind(ProcessRole::Presence).count() > 0 {
            return of_kind(ProcessRole::Presence).collect();
        }
        let count = if of_kind(ProcessRole::Node).count() >= 3 { 3 } else { 1 };
        of_kind(ProcessRole::Node).take(count).collect()
    }

    /// Addresses for clients, as URLs.
    pub(super) fn gateway_urls(&self) -> Vec<String> {
        self.processes
            .iter()
            .filter_map(|p| p.public_address)
            .map(|address| format!("http://{address}"))
            .collect()
    }
}

/// Each process as its kind and its number within that kind.
fn process_kinds_and_numbers(args: &ClusterUpArgs) -> impl Iterator<Item = (ProcessRole, u16)> {
    let counts = [
        (ProcessRole::Presence, args.presence),
        (ProcessRole::Node, args.nodes.unwrap_or(0)),
        (ProcessRole::Desk, args.desks),
        (ProcessRole::Sessions, args.sessions),
        (ProcessRole::Queueing, args.queueing),
        (ProcessRole::Routing, args.routing),
        (ProcessRole::Assistant, args.assistants),
        (ProcessRole::Courier, args.couriers),
        (ProcessRole::Gateway, args.gateways),
    ];
    counts.into_iter().flat_map(|(kind, count)| (1..=count).map(move |n| (kind, n)))
}

/// Reserves ports on the loopback interface: from a base port on, or any free ones.
struct PortAllocator {
    base: u16,
    next_port: u16,
}

impl PortAllocator {
    fn new(base: u16) -> Result<Self, LocalClusterError> {
        if base > u16::MAX - 400 {
            return Err(LocalClusterError::Settings(
                "--base-port must be at most 65135, because 400 ports above it are used".into(),
            ));
        }
        Ok(Self { base, next_port: base })
    }

    fn skip_to_port_offset(&mut self, offset: u16) {
        self.next_port = self.base + offset;
    }

    fn allocate_port(&mut self) -> Result<SocketAddr, LocalClusterError> {
        if self.base > 0 {
            let port = self.next_port;
            self.next_port += 1;
            return Ok(SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
        }
        Ok(reserve_free_port()?)
    }
}
