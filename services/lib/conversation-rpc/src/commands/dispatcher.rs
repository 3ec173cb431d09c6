//! Connects the shard queues with the links to owners. A link is one stream to a process that owns
//! shards. The dispatcher finds a route for waiting calls when the placement changes, and closes
//! the links to removed nodes.

use super::link::{self, LinkSenders};
use super::shard_queue::{LinkId, OwnerRoute, ShardQueues};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, NodeId};
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::ClusterClient;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::calls::CallPath;
use frontdesk_runtime::tasks;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::{CancellationToken, DropGuard};

/// Pause before a closed link is opened again.
const REOPEN_PAUSE: Duration = Duration::from_millis(100);
/// Longest wait between two attempts to send. Without waiting calls there is nothing to do.
const IDLE_WAIT: Duration = Duration::from_secs(60);

/// An open link. Dropping this closes it.
struct OpenLink {
    id: LinkId,
    path: CallPath,
    handles: LinkSenders,
    opened_at: Instant,
    _stop: DropGuard,
}

impl OpenLink {
    fn route_under(&self, epoch: Epoch) -> OwnerRoute {
        OwnerRoute {
            epoch,
            link_id: self.id,
            path: self.path,
            call_sender: self.handles.call_sender.clone(),
        }
    }
}

struct Dispatcher {
    cluster: Arc<ClusterClient>,
    shard_queues: Arc<ShardQueues>,
    links: HashMap<NodeId, OpenLink>,
    next_link_id: LinkId,
    /// One task for each link; it ends with the link's stream.
    link_tasks: JoinSet<()>,
    /// The last epoch of each shard that was reported to listeners.
    reported_epochs: HashMap<ShardId, Epoch>,
    owner_changes: broadcast::Sender<ShardId>,
}

/// Runs until the task is aborted.
pub(super) async fn run_dispatcher(
    cluster: Arc<ClusterClient>,
    shard_queues: Arc<ShardQueues>,
    owner_changes: broadcast::Sender<ShardId>,
) {
    let _fail_calls = FailCallsOnDrop(shard_queues.clone());
    let mut view = cluster.watch_cluster_view();
    let mut dispatcher = Dispatcher {
        cluster,
        shard_queues: shard_queues.clone(),
        links: HashMap::new(),
        next_link_id: 1,
        link_tasks: JoinSet::new(),
        reported_epochs: HashMap::new(),
        owner_changes,
    };

    let mut next_attempt = Instant::now();
    loop {
        tokio::select! {
            changed = view.changed() => {
                if changed.is_err() {
                    return;
                }
                let seen = view.borrow_and_update().clone();
                dispatcher.apply_placement(&seen);
            }
            () = shard_queues.calls_waiting.notified() => {}
            () = sleep_until(next_attempt) => {}
        }
        while dispatcher.link_tasks.try_join_next().is_some() {}
        let seen = view.borrow().clone();
        next_attempt = dispatcher.send_waiting_calls(&seen);
    }
}

/// Answers all waiting callers with an error when the dispatcher is aborted.
struct FailCallsOnDrop(Arc<ShardQueues>);

impl Drop for FailCallsOnDrop {
    fn drop(&mut self) {
        self.0.fail_waiting_calls();
    }
}

impl Dispatcher {
    fn apply_placement(&mut self, view: &ClusterView) {
        // Calls sent to a removed node return to their queues.
        self.links.retain(|node, _| view.find_node(node).is_some());
        for shard in ShardId::all() {
            let placement = view.shard_placement(NodeRole::Sessions, shard);
            let settled_placement = placement.filter(|p| p.pending_move.is_none());
            if let Some(link) =
                self.shard_queues.drop_outdated_route(shard, settled_placement.map(|p| p.epoch))
            {
                self.recall_calls(link, shard);
            }
            let Some(epoch) = placement.map(|p| p.epoch) else { continue };
            let before = self.reported_epochs.insert(shard, epoch);
            if before.is_some_and(|before| before != epoch) {
                // Fails if there are no listeners, which is fine.
                let _ = self.owner_changes.send(shard);
            }
        }
    }

    /// Asks a link to return its calls for a shard. A link that has ended, or is about to, returns
    /// all its calls by itself.
    fn recall_calls(&self, link: LinkId, shard: ShardId) {
        if let Some(open) = self.links.values().find(|open| open.id == link) {
            // Never full: each shard is recalled at most once between two routes.
            let _ = open.handles.recall_sender.try_send(shard);
        }
    }

    /// Sends waiting calls. Returns when to try again.
    fn send_waiting_calls(&mut self, view: &ClusterView) -> Instant {
        let now = Instant::now();
        let queues = self.shard_queues.clone();
        let next_attempt = ShardId::all()
            .filter_map(|shard| {
                queues.send_waiting_calls(shard, now, || self.find_or_open_route(view, shard, now))
            })
            .min();
        next_attempt.unwrap_or(now + IDLE_WAIT)
    }

    /// The route to the owner of a shard. `None` while the shard is moving or has no live owner.
    fn find_or_open_route(
        &mut self,
        view: &ClusterView,
        shard: ShardId,
        now: Instant,
    ) -> Option<OwnerRoute> {
        let placement = view.shard_placement(NodeRole::Sessions, shard)?;
        if placement.pending_move.is_some() {
            return None;
        }

        let owner = view.find_node(&placement.owner)?;
        let epoch = placement.epoch;
        if let Some(open) = self.links.get(&owner.id) {
            if !open.handles.call_sender.is_closed() {
                return Some(open.route_under(epoch));
            }
            if now < open.opened_at + REOPEN_PAUSE {
                return None;
            }
        }

        let channel = self.cluster.channel_pool().channel_to(&owner.address).ok()?;
        let path = channel.path();
        let stop = CancellationToken::new();
        let id = self.next_link_id;
        self.next_link_id += 1;
        let (handles, task) =
            link::create_link(id, channel, self.shard_queues.clone(), stop.clone());
        tasks::spawn_in_set(&mut self.link_tasks, "gateway.owner_link", task);
        let open = OpenLink { id, path, handles, opened_at: now, _stop: stop.drop_guard() };
        Some(self.links.entry(owner.id.clone()).insert_entry(open).get().route_under(epoch))
    }
}
