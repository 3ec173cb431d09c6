//! Runs voters of the presence group in this process, and connects to them like other processes do.

use crate::cluster::linearizability::proxied_network::{HostNumber, ProxiedNetwork};
use frontdesk_presence::{FounderSettings, GrpcRaftTransport, PresenceService, PresenceSettings};
use frontdesk_presence_core::build_node_id;
use frontdesk_rpc::api::voter::{MembershipChange, VoterId};
use frontdesk_rpc::{ClusterClient, ClusterSettings, LocalRoles, RemotePresence};
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::clock::SystemClock;
use frontdesk_tests::deadline::{wait_until, with_step_timeout};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;

/// The host of the clients.
pub(crate) const CLIENT_HOST: HostNumber = 0;
/// The hosts of the founders. Their ids are the same numbers.
pub(crate) const FOUNDER_HOSTS: [HostNumber; 3] = [1, 2, 3];
/// The host of the voter that joins later.
pub(crate) const JOINER_HOST: HostNumber = 4;
const HOST_COUNT: usize = 5;
/// Longer than any test, so that no process counts as dead and all agents stay online.
const NODE_TTL_SECS: u64 = 3_600;

/// Time limit for one attempt to change the voters. The change can be repeated.
const MEMBERSHIP_CHANGE_TIMEOUT: Duration = Duration::from_secs(5);

struct RunningVoter {
    id: VoterId,
    service: Arc<PresenceService>,
    /// Runs until `stop_voter` aborts it.
    server: JoinHandle<()>,
}

/// A presence group. Must be ended with `stop_all_voters`.
pub(crate) struct TestPresenceGroup {
    pub(crate) network: Arc<ProxiedNetwork>,
    data_folders: Vec<TempDir>,
    voter_ids: BTreeMap<HostNumber, VoterId>,
    running_voters: BTreeMap<HostNumber, RunningVoter>,
}

impl TestPresenceGroup {
    /// Starts three voters and waits for a leader.
    pub(crate) async fn start_founders() -> Self {
        let mut group = Self {
            network: Arc::new(ProxiedNetwork::new(HOST_COUNT).await),
            data_folders: (0..HOST_COUNT)
                .map(|_| tempfile::tempdir().expect("cannot create a temporary folder"))
                .collect(),
            voter_ids: FOUNDER_HOSTS.iter().map(|host| (*host, *host as VoterId)).collect(),
            running_voters: BTreeMap::new(),
        };
        for host in FOUNDER_HOSTS {
            group.start_voter(host).await;
        }
        group.wait_for_leader().await;
        group
    }

    /// Starts the voter of a host with the data on its disk.
    pub(crate) async fn start_voter(&mut self, host: HostNumber) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("cannot bind a free port");
        let address = listener.local_addr().expect("cannot read the listener's address");
        let id = self.voter_ids[&host];
        let founders = FOUNDER_HOSTS.map(|host| FounderSettings {
            id: host as VoterId,
            address: ProxiedNetwork::address_of_host(host),
        });
        let settings = PresenceSettings {
            folder: self.data_folders[host].path().to_owned(),
            voter_id: id,
            founders: if FOUNDER_HOSTS.contains(&host) { founders.into() } else { Vec::new() },
            ready_timeout_secs: 30,
            node_ttl_secs: NODE_TTL_SECS,
        };

        let transport = GrpcRaftTransport::new(Arc::new(self.network.channels_from_host(host)));
        let opening = PresenceService::start_without_waiting_for_leader(
            &settings,
            Arc::new(transport),
            Arc::new(SystemClock),
        );
        let service = opening.await.expect("cannot start the voter");
        let roles = service.presence_group().register_voter_services(LocalRoles::default());
        let server = Server::builder().add_routes(roles.into_routes());
        let incoming = TcpIncoming::from(listener).with_nodelay(Some(true));
        let server = tokio::spawn(async move {
            server.serve_with_incoming(incoming).await.expect("the voter's server failed");
        });
        self.running_voters.insert(host, RunningVoter { id, service, server });
        self.network.set_host_address(host, Some(address));
    }

    /// Breaks all connections of a host, then stops its voter.
    pub(crate) async fn stop_voter(&mut self, host: HostNumber) {
        let process = self.running_voters.remove(&host).expect("the voter is not running");
        self.network.set_host_address(host, None);
        process.server.abort();
        // The task was aborted, so an error is expected.
        let _ = process.server.await;
        with_step_timeout("a voter stops", process.service.shutdown()).await;
    }

    pub(crate) async fn stop_all_voters(&mut self) {
        for host in self.running_hosts() {
            self.stop_voter(host).await;
        }
    }

    /// The hosts with a running voter.
    pub(crate) fn running_hosts(&self) -> Vec<HostNumber> {
        self.running_voters.keys().copied().collect()
    }

    pub(crate) fn presence_service(&self, host: HostNumber) -> &PresenceService {
        &self.running_voters[&host].service
    }

    /// Waits for a leader. Returns the one with the latest term that any voter knows.
    pub(crate) async fn wait_for_leader(&self) -> HostNumber {
        wait_until("the group has a leader", async || self.known_leader()).await
    }

    fn known_leader(&self) -> Option<HostNumber> {
        let statuses = self
            .running_voters
            .values()
            .map(|process| process.service.presence_group().read_group_status());
        let (_, leader) = statuses.filter_map(|s| Some((s.term, s.leader?))).max()?;
        self.running_voters.iter().find(|(_, process)| process.id == leader).map(|(host, _)| *host)
    }

    /// Makes the joiner a voter. Repeats the change until it succeeds.
    pub(crate) async fn add_joiner_as_voter(&mut self) {
        let address = ProxiedNetwork::address_of_host(JOINER_HOST);
        let id = self
            .repeat_change_until_done(|_| MembershipChange::AddLearner { address: address.clone() })
            .await;
        self.voter_ids.insert(JOINER_HOST, id);
        self.start_voter(JOINER_HOST).await;
        self.repeat_change_until_done(|_| MembershipChange::Promote { voter: id }).await;
    }

    /// Removes a voter, which continues to run. Repeats the change until it succeeds.
    pub(crate) async fn remove_voter(&self, removed_host: HostNumber) {
        let voter = self.voter_ids[&removed_host];
        let other_host = self
            .running_hosts()
            .into_iter()
            .find(|host| *host != removed_host)
            .expect("no other voter is running");
        let new_leader = self.voter_ids[&other_host];
        self.repeat_change_until_done(|leader| match leader == removed_host {
            // After the transfer, the change is requested again.
            true => MembershipChange::TransferLeadership { voter: new_leader },
            false => MembershipChange::Remove { voter },
        })
        .await;
    }

    /// Asks a voter to become the leader. It may not succeed.
    pub(crate) async fn request_leadership_transfer(&self, new_leader: HostNumber) {
        let change = MembershipChange::TransferLeadership { voter: self.voter_ids[&new_leader] };
        // A refused or late transfer is also a valid fault for this test.
        let _ = self.presence_service(new_leader).presence_group().change_voters(change).await;
    }

    /// Repeats a change until it has succeeded and was not just a transfer of leadership. The
    /// change depends on the current leader.
    async fn repeat_change_until_done(
        &self,
        change: impl Fn(HostNumber) -> MembershipChange,
    ) -> VoterId {
        wait_until("the change of the voters succeeds", async || {
            let leader = self.known_leader()?;
            let change = change(leader);
            let only_prepares = matches!(change, MembershipChange::TransferLeadership { .. });
            let change_call = self.presence_service(leader).presence_group().change_voters(change);
            let voter_id = timeout(MEMBERSHIP_CHANGE_TIMEOUT, change_call).await.ok()?.ok()?;
            (!only_prepares).then_some(voter_id)
        })
        .await
    }
}

/// Connects to one voter like another process does.
pub(crate) struct TestVoterClient {
    pub(crate) presence: RemotePresence,
    pub(crate) cluster_client: Arc<ClusterClient>,
    tasks: Supervisor,
}

impl TestVoterClient {
    pub(crate) fn connect_to_voter(host: HostNumber, network: &ProxiedNetwork) -> Self {
        let settings = ClusterSettings {
            node: build_node_id("clients", 1).expect("invalid name"),
            roles: Vec::new(),
            address: Arc::from(""),
            voter_addresses: vec![Arc::from(ProxiedNetwork::address_of_host(host))],
        };
        let channels = Arc::new(network.channels_from_host(CLIENT_HOST));
        let (cluster_client, tasks) = ClusterClient::start_client(settings, channels);
        Self { presence: RemotePresence::new(cluster_client.clone()), cluster_client, tasks }
    }

    pub(crate) async fn stop_client_tasks(self) {
        self.tasks.stop().await;
    }
}
