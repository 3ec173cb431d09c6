//! Divides a batch of commits among the couriers. A commit goes to the owner of its site's shard
//! and to the owner of its conversation's shard, and each courier gets one call for the batch.
//!
//! The sender does not wait for one batch before it sends the next, or a dead courier would delay
//! all others. The calls to each courier take turns instead, so that they keep their order. A call
//! that has not ended by its deadline is dropped and never repeated, because the commit log names
//! the same commits.

use crate::api::courier::{Courier, PUSH_DEADLINE, PushedCommit};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::NodeId;
use frontdesk_presence_core::{ClusterNode, NodeRole};
use frontdesk_proto::ApiError;
use frontdesk_proto::internal::ObserveCommitsRequest;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::calls::RpcMethod;
use frontdesk_rpc::wire::Wire as _;
use frontdesk_rpc::{ChannelPool, ClusterClient, with_deadline};
use futures::future::join_all;
use parking_lot::Mutex;
use prost::Message as _;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock, Weak};
use tokio::sync::Semaphore;

/// The couriers of the whole cluster.
pub struct RemoteCourier {
    cluster: Arc<ClusterClient>,
    pusher: CourierPusher,
}

impl RemoteCourier {
    pub fn new(cluster: Arc<ClusterClient>) -> Self {
        Self { pusher: CourierPusher::new(cluster.channel_pool().clone()), cluster }
    }

    /// From now on, commits for this process's shards go to its courier without being encoded.
    pub fn set_own_courier(&self, courier: &Arc<dyn Courier>) {
        self.pusher.set_own_courier(self.cluster.own_node_id().clone(), courier);
    }
}

#[async_trait::async_trait]
impl Courier for RemoteCourier {
    async fn observe_commits(&self, commits: Vec<PushedCommit>) -> Result<(), ApiError> {
        let view = self.cluster.watch_cluster_view().borrow().clone();
        self.pusher.push_to_owners(&view, commits).await
    }
}

struct CourierPusher {
    channels: Arc<ChannelPool>,
    /// The reference is weak, because the courier holds a client for the couriers.
    own_courier: OnceLock<(NodeId, Weak<dyn Courier>)>,
    turns: Mutex<BTreeMap<NodeId, Arc<Semaphore>>>,
}

impl CourierPusher {
    fn new(channels: Arc<ChannelPool>) -> Self {
        Self { channels, own_courier: OnceLock::new(), turns: Mutex::default() }
    }

    fn set_own_courier(&self, own_node: NodeId, courier: &Arc<dyn Courier>) {
        self.own_courier.get_or_init(|| (own_node, Arc::downgrade(courier)));
    }

    /// Fails if any courier has not got its part. A shard without an owner is left out.
    async fn push_to_owners(
        &self,
        view: &ClusterView,
        commits: Vec<PushedCommit>,
    ) -> Result<(), ApiError> {
        self.turns.lock().retain(|node, _| view.find_node(node).is_some());

        let mut calls = Vec::new();
        for (node, commits) in divide_among_couriers(view, commits).into_values() {
            let call = self.push_in_turn(node, commits);
            calls.push(with_deadline(PUSH_DEADLINE, "the courier", call));
        }
        join_all(calls).await.into_iter().collect()
    }

    async fn push_in_turn(
        &self,
        node: &ClusterNode,
        commits: Vec<PushedCommit>,
    ) -> Result<(), ApiError> {
        let turn = self.find_or_add_turn(&node.id);
        let _permit = turn.acquire().await;

        if let Some(courier) = self.find_own_courier(&node.id) {
            return courier.observe_commits(commits).await;
        }
        let request: ObserveCommitsRequest = commits.to_wire();
        let request = request.encode_to_vec().into();
        let method = RpcMethod::of_request::<ObserveCommitsRequest>();
        self.channels.call_process(&node.address, method, request, PUSH_DEADLINE).await.map(drop)
    }

    fn find_or_add_turn(&self, node: &NodeId) -> Arc<Semaphore> {
        self.turns.lock().entry(node.clone()).or_insert_with(|| Arc::new(Semaphore::new(1))).clone()
    }

    fn find_own_courier(&self, node: &NodeId) -> Option<Arc<dyn Courier>> {
        let (_, courier) = self.own_courier.get().filter(|(own_node, _)| own_node == node)?;
        courier.upgrade()
    }
}

fn divide_among_couriers(
    view: &ClusterView,
    commits: Vec<PushedCommit>,
) -> BTreeMap<&NodeId, (&ClusterNode, Vec<PushedCommit>)> {
    let mut parts = BTreeMap::new();
    for commit in commits {
        let site_owner = view.shard_owner(NodeRole::Courier, ShardId::of_site(&commit.entry.site));
        let conversation_owner = view
            .shard_owner(NodeRole::Courier, ShardId::of_conversation(commit.entry.conversation))
            .filter(|owner| site_owner.is_none_or(|site_owner| site_owner.id != owner.id));

        for owner in site_owner.into_iter().chain(conversation_owner) {
            let (_, part) = parts.entry(&owner.id).or_insert_with(|| (owner, Vec::new()));
            part.push(commit.clone());
        }
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_conversation::commit_log::{CommitKind, LogEntry};
    use frontdesk_core::format::DataFormat;
    use frontdesk_core::ids::{ConversationId, Epoch, Seq, SiteId};
    use frontdesk_presence_core::{RoleShard, ShardPlacement};
    use frontdesk_rpc::LocalRoles;
    use std::time::Duration;
    use tokio::time::{Instant, sleep};
    use uuid::Uuid;

    /// Records the heads of each call when it begins.
    #[derive(Default)]
    struct SlowCourier {
        call_time: Duration,
        calls: Mutex<Vec<(Instant, Vec<u32>)>>,
    }

    #[async_trait::async_trait]
    impl Courier for SlowCourier {
        async fn observe_commits(&self, commits: Vec<PushedCommit>) -> Result<(), ApiError> {
            let heads = commits.iter().map(|commit| commit.entry.head.get()).collect();
            self.calls.lock().push((Instant::now(), heads));
            sleep(self.call_time).await;
            Ok(())
        }
    }

    fn shop() -> SiteId {
        "shop".parse().unwrap()
    }

    /// The node `a` owns the shard of the site, and `b` all others.
    fn view_of_two_couriers() -> ClusterView {
        let nodes = ["a", "b"].map(|name| ClusterNode {
            id: name.parse().unwrap(),
            roles: [NodeRole::Courier].into(),
            draining: false,
            address: format!("{name}:7100").into(),
            delivery_key: None,
            newest_format: DataFormat::FIRST,
        });
        let placements = ShardId::all().map(|shard| {
            let owner = if shard == ShardId::of_site(&shop()) { "a" } else { "b" };
            let placement =
                ShardPlacement::new_planned_placement(owner.parse().unwrap(), Epoch::new(1));
            (RoleShard { role: NodeRole::Courier, shard }, placement)
        });
        ClusterView::new(nodes.into(), placements.collect())
    }

    fn plain_commit(is_in_shard_of_site: bool, head: u32) -> PushedCommit {
        let mut ids = (1..).map(|n| ConversationId::from_uuid(Uuid::from_u128(n)));
        let conversation = ids.find(|id| {
            (ShardId::of_conversation(*id) == ShardId::of_site(&shop())) == is_in_shard_of_site
        });
        let entry = LogEntry {
            site: shop(),
            conversation: conversation.unwrap(),
            after: Seq::new(head - 1),
            head: Seq::new(head),
            kind: CommitKind::PlainMessages,
        };
        PushedCommit { entry, events: Vec::new(), summary: None }
    }

    #[tokio::test(start_paused = true)]
    async fn each_owner_gets_its_commits_in_order_and_does_not_wait_for_another() {
        let second = Duration::from_secs(1);
        let slow = Arc::new(SlowCourier { call_time: second * 3 / 2, ..Default::default() });
        let quick = Arc::new(SlowCourier::default());
        let channels = Arc::new(ChannelPool::new(None));
        // The calls to `b` are encoded and served, but need no network.
        channels.set_own_address("b:7100".into());
        let _served = crate::local_roles::add_courier(LocalRoles::default(), quick.clone())
            .serve_within_process(&channels);
        let pusher = CourierPusher::new(channels);
        let own_courier: Arc<dyn Courier> = slow.clone();
        pusher.set_own_courier("a".parse().unwrap(), &own_courier);
        let view = view_of_two_couriers();
        let start = Instant::now();

        let (first, late) = tokio::join!(
            pusher.push_to_owners(&view, vec![plain_commit(true, 1), plain_commit(false, 2)]),
            pusher.push_to_owners(&view, vec![plain_commit(false, 3)]),
        );

        assert_eq!(*quick.calls.lock(), [(start, vec![2]), (start, vec![3])]);
        assert_eq!(*slow.calls.lock(), [(start, vec![1, 2]), (start + slow.call_time, vec![3])]);
        assert!(first.is_ok() && late.is_err());
        assert_eq!(start.elapsed(), PUSH_DEADLINE);
    }
}
