//! A process's connection to its cluster: the view of the other nodes, and access to the presence
//! group.
//!
//! Any part of a cluster may be lost at any moment. Recovery always rests on the same two facts:
//! the journal and the Raft log are the truth, and every call is safe to repeat.
//!
//! - When the owner of a shard dies, another process takes over (`placement`). Gateways repeat
//!   their unanswered commands, and attach to the new owner.
//! - When a push of `sessions` may have been lost, it reports a gap, and `queueing` and `routing` read
//!   the open conversations again. Chats are assigned while `queueing` is away.
//! - When a gateway dies, its clients reconnect to any other one, and resume from their cursors.
//! - When a courier dies, chats go on. The next owners of its shards continue from its stored
//!   position in the commit log, so they may repeat the deliveries of its last second.
//! - When a push to a courier is lost, the courier finds the commit in the log within a second.
//! - When the Raft leader dies, the voters elect another in about a second. Callers repeat their
//!   requests, and each takes effect only once, because it keeps its id.
//! - Without a Raft quorum, open conversations continue, but no new one is assigned.
//! - Without Redis, publishers send their events directly to the gateways. A gateway notices by
//!   the numbers of its batches whatever the bus has lost, and reads that from the journal.
//! - Without the database, senders get `Unavailable` and retry. The first connection that finds a
//!   new primary closes all others of its process.
//! - When a failover loses the last events of the journal, their owner tells the gateways, and each
//!   reader who has received a lost event reads the conversation again. A courier whose position
//!   was lost with them scans the conversations that have changed lately.

mod channels;
mod group_updates;
mod membership;
mod process_client;
mod routed_calls;
mod standby_heartbeats;
mod voter_clocks;
mod voters;

pub use channels::ChannelPool;
pub use membership::find_stuck_shard_task;
pub use process_client::ProcessClient;
pub use voter_clocks::VoterClocks;
pub use voters::VoterClient;

use crate::api::cluster_view::ClusterView;
use crate::api::presence::PresenceChange;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::ids::{NodeId, SiteId};
use frontdesk_presence_core::{AgentView, NodeRole, PresenceAction, PresenceReply};
use frontdesk_proto::ApiError;
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::clock::SteadyClock;
use group_updates::StreamedAgents;
use membership::OwnNode;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, broadcast, watch};
use tokio::time::Instant;
use voters::{VoterPool, VoterTarget};

/// Number of agent changes that a listener may lag behind before it must list all agents again.
const AGENT_CHANGE_CAPACITY: usize = 8_192;

#[derive(Debug, Clone)]
pub struct ClusterSettings {
    /// This process, with its incarnation.
    pub node: NodeId,
    pub roles: Vec<NodeRole>,
    /// `host:port` at which other processes reach this one.
    pub address: Arc<str>,
    /// `host:port` of each voter; at least one.
    pub voter_addresses: Vec<Arc<str>>,
}

pub struct ClusterClient {
    own_node: OwnNode,
    clock: Arc<SteadyClock>,
    channels: Arc<ChannelPool>,
    voter_client: VoterClient,
    view: watch::Receiver<Arc<ClusterView>>,
    agent_changes: broadcast::Sender<PresenceChange>,
    agents: Arc<Mutex<StreamedAgents>>,
    may_join: Arc<Notify>,
    joined: watch::Receiver<bool>,
    /// When the task that sends heartbeats last got to run.
    last_heartbeat_turn: watch::Receiver<Instant>,
}

impl ClusterClient {
    /// Starts to follow the presence group. A process with roles also follows the voters' clocks,
    /// and joins the cluster after `begin_joining`. If the tasks stop before it has left, the group
    /// removes it after the heartbeat timeout.
    pub fn start_client(
        settings: ClusterSettings,
        channels: Arc<ChannelPool>,
    ) -> (Arc<Self>, Supervisor) {
        let voter_clocks = VoterClocks::new(channels.clone(), settings.voter_addresses.clone());
        let clock = voter_clocks.own_clock();
        let is_gateway = settings.roles.contains(&NodeRole::Gateway);
        let needs_agents = is_gateway
            || settings
                .roles
                .iter()
                .any(|r| matches!(r, NodeRole::Queueing | NodeRole::Routing | NodeRole::Courier));
        let delivery_key = is_gateway.then(|| DeliveryKey::from_bytes(rand::random()));
        let voter_pool = Arc::new(VoterPool::new(channels.clone(), settings.voter_addresses));
        let voter_client = VoterClient(VoterTarget::Any(voter_pool.clone()));
        let own_node = OwnNode {
            node_id: settings.node,
            roles: settings.roles,
            address: settings.address,
            delivery_key,
        };
        let (view_sender, view) = watch::channel(Arc::new(ClusterView::default()));
        let (joined_sender, joined) = watch::channel(false);
        let (turn_sender, last_heartbeat_turn) = watch::channel(Instant::now());
        let (agent_changes, _) = broadcast::channel(AGENT_CHANGE_CAPACITY);
        let changes = agent_changes.clone();
        let agents = Arc::<Mutex<StreamedAgents>>::default();

        let tasks = Supervisor::new();
        tasks.spawn_vital(
            "cluster.updates",
            group_updates::follow_presence_group(
                voter_pool,
                view_sender,
                changes,
                agents.clone(),
                needs_agents,
            ),
        );
        let may_join = Arc::new(Notify::new());
        if !own_node.roles.is_empty() {
            let permission = may_join.clone().notified_owned();
            let membership = membership::maintain_membership(
                own_node.clone(),
                voter_client.clone(),
                voter_clocks.clone(),
                view.clone(),
                joined_sender,
                turn_sender,
            );
            tasks.spawn_vital("cluster.membership", async move {
                permission.await;
                membership.await;
            });
            tasks.spawn_job(voter_clocks.into_job());
        }
        let cluster = Self {
            last_heartbeat_turn,
            own_node,
            clock,
            channels,
            voter_client,
            view,
            agent_changes,
            agents,
            may_join,
            joined,
        };
        (Arc::new(cluster), tasks)
    }

    /// A member gets work at once, so call this when the roles can serve it.
    pub fn begin_joining(&self) {
        self.may_join.notify_one();
    }

    pub fn own_node_id(&self) -> &NodeId {
        &self.own_node.node_id
    }

    /// The time on which the processes of the cluster agree.
    pub fn cluster_clock(&self) -> Arc<SteadyClock> {
        self.clock.clone()
    }

    /// The key for deliveries to a gateway. `None` if the gateway is not known as a member.
    pub fn find_delivery_key(&self, gateway: &NodeId) -> Option<DeliveryKey> {
        if *gateway == self.own_node.node_id {
            return self.own_node.delivery_key;
        }
        self.view.borrow().find_node(gateway)?.delivery_key
    }

    pub fn channel_pool(&self) -> &Arc<ChannelPool> {
        &self.channels
    }

    /// The latest known nodes and shard owners. The view may be outdated.
    pub fn watch_cluster_view(&self) -> watch::Receiver<Arc<ClusterView>> {
        self.view.clone()
    }

    /// Whether the presence group knows this process.
    pub fn watch_joined(&self) -> watch::Receiver<bool> {
        self.joined.clone()
    }

    pub fn has_role(&self, role: NodeRole) -> bool {
        self.own_node.roles.contains(&role)
    }

    /// `None` while this process receives no changes of agents.
    pub(crate) fn list_streamed_agents(&self, site: &SiteId) -> Option<Vec<Arc<AgentView>>> {
        self.agents.lock().list_of_site(site)
    }

    /// Only gateways, queueing, routing and couriers receive changes.
    pub fn subscribe_agent_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.agent_changes.subscribe()
    }

    /// Asks the group to carry out an action. Retries use the same request id, so the action takes
    /// effect once.
    pub async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError> {
        membership::propose_action(&self.voter_client, action).await
    }

    /// A client for the presence group that may use any voter.
    pub fn any_voter_client(&self) -> &VoterClient {
        &self.voter_client
    }

    /// A client for the voter at `host:port`.
    pub fn voter_client_at(&self, address: &str) -> Result<VoterClient, ApiError> {
        Ok(VoterClient(VoterTarget::One(self.channels.channel_to(address)?)))
    }

    /// A client for the process at `host:port`, whichever roles it has.
    pub fn process_client_at(&self, address: &str) -> Result<ProcessClient, ApiError> {
        Ok(ProcessClient::new(self.channels.channel_to(address)?))
    }

    /// Hands all shards over to other nodes, within `deadline`. This process keeps serving them
    /// until they move. Returns at once if no other node can take them.
    pub async fn drain_shards(&self, deadline: Duration) -> Result<(), ApiError> {
        self.propose_action(PresenceAction::DrainNode { node: self.own_node.node_id.clone() })
            .await?;
        let mut view = self.view.clone();
        let shards_moved = view.wait_for(|view| {
            !self.own_node.roles.iter().any(|r| self.has_movable_shards(view, *r))
        });
        match tokio::time::timeout(deadline, shards_moved).await {
            Ok(_) => Ok(()),
            Err(_) => {
                Err(ApiError::unavailable("other nodes did not take over all shards in time"))
            }
        }
    }

    /// Whether this process still owns shards of a role that another node could take.
    fn has_movable_shards(&self, view: &ClusterView, role: NodeRole) -> bool {
        let own = &self.own_node.node_id;
        let owns = view.placements().any(|(shard, p)| shard.role == role && p.owner == *own);
        owns && view.nodes_with_role(role).any(|node| node.id != *own && !node.draining)
    }

    /// Removes this process from the cluster.
    pub async fn leave_cluster(&self) -> Result<(), ApiError> {
        let node = self.own_node.node_id.clone();
        self.propose_action(PresenceAction::RemoveNode { node }).await.map(|_| ())
    }
}
