//! A client for queueing. Calls go to the owner of the site; routing receives the changes of every
//! node of the role.

use crate::api::queueing::{QueueChange, QueueChangeSource, QueueKey, Queueing};
use crate::calls::{CallRoute, CallSender, EncodedAnswerFuture, RpcMethod, receive_updates};
use crate::{ApiError, ClusterClient};
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use frontdesk_core::presence::NodeRole;
use frontdesk_proto::internal::WatchQueueChangesRequest;
use frontdesk_proto::internal::queueing_service_client::QueueingServiceClient;
use frontdesk_runtime::{Supervisor, tasks};
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, mpsc};
use tonic::transport::Channel;

/// Number of changes that a listener may lag behind before it must read all queues again.
const CHANGE_CHANNEL_CAPACITY: usize = 1_024;
/// A stream that is silent for this long counts as dead. A live one sends something every second.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(4);
/// Pause before connecting to a node again.
const RECONNECT_PAUSE: Duration = Duration::from_millis(500);

pub struct RemoteQueueing {
    cluster: Arc<ClusterClient>,
    changes: broadcast::Sender<QueueChange>,
}

impl RemoteQueueing {
    pub fn start_client(cluster: Arc<ClusterClient>) -> (Arc<Self>, Supervisor) {
        let (changes, _) = broadcast::channel(CHANGE_CHANNEL_CAPACITY);
        let tasks = Supervisor::new();
        if cluster.has_role(NodeRole::Routing) {
            let cluster = cluster.clone();
            let changes = changes.clone();
            tasks.spawn_restarting("cluster.queueing_nodes", move || {
                receive_changes_from_all_nodes(cluster.clone(), changes.clone())
            });
        }
        (Arc::new(Self { cluster, changes }), tasks)
    }
}

/// Starts a task for each live node of the role.
async fn receive_changes_from_all_nodes(
    cluster: Arc<ClusterClient>,
    changes: broadcast::Sender<QueueChange>,
) {
    let mut view = cluster.watch_cluster_view();
    let mut task_by_node: HashMap<NodeId, Supervisor> = HashMap::new();
    loop {
        let seen = view.borrow_and_update().clone();
        task_by_node.retain(|node, _| seen.find_node(node).is_some());
        for node in seen.nodes_with_role(NodeRole::Queueing) {
            if !task_by_node.contains_key(&node.id)
                && let Ok(channel) = cluster.channel_pool().channel_to(&node.address)
            {
                let task = Supervisor::new();
                let changes = changes.clone();
                task.spawn_restarting("cluster.queue_changes", move || {
                    receive_changes_from_node(channel.clone(), changes.clone())
                });
                task_by_node.insert(node.id.clone(), task);
            }
        }

        if view.changed().await.is_err() {
            return;
        }
    }
}

async fn receive_changes_from_node(channel: Channel, changes: broadcast::Sender<QueueChange>) {
    let mut client = QueueingServiceClient::new(channel).max_decoding_message_size(usize::MAX);
    loop {
        let receive = |queues: BTreeSet<QueueKey>| {
            for queue in queues {
                // Fails if there are no listeners, which is fine.
                let _ = changes.send(QueueChange { queue });
            }
        };
        let opening = client.watch_queue_changes(WatchQueueChangesRequest {});
        if let Err(error) = receive_updates(opening, SILENCE_TIMEOUT, receive).await {
            tracing::debug!(%error, "lost the stream of queue changes, connecting again");
        }
        tokio::time::sleep(RECONNECT_PAUSE).await;
    }
}

impl CallSender for RemoteQueueing {
    fn send_encoded_call(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> EncodedAnswerFuture<'_> {
        self.cluster.send_encoded_call(route, method, request)
    }
}

impl QueueChangeSource for RemoteQueueing {
    fn subscribe_queue_changes(&self) -> broadcast::Receiver<QueueChange> {
        self.changes.subscribe()
    }
}

/// Messages that may wait for one receiver. Each may contain many changes.
const MAX_QUEUED_MESSAGES: usize = 16;
/// Changes in one message.
const MAX_CHANGES_PER_MESSAGE: usize = 512;
/// A receiver gets a message at least this often, so silence means that the stream is dead.
const MAX_MESSAGE_INTERVAL: Duration = Duration::from_secs(1);
const BUSY_MESSAGE_INTERVAL: Duration = Duration::from_millis(100);

/// Streams the changed queues of this process, starting with all active ones. The task ends when
/// the receiver disconnects.
pub(crate) fn stream_queue_changes(
    queueing: Arc<dyn Queueing>,
) -> mpsc::Receiver<Result<BTreeSet<QueueKey>, ApiError>> {
    let (out, stream) = mpsc::channel(MAX_QUEUED_MESSAGES);
    let mut changes = queueing.subscribe_queue_changes();
    tasks::spawn("queueing.change_stream", async move {
        let mut changed = read_active_queues(&*queueing).await;
        let mut pacer = frontdesk_runtime::Pacer::with_free_turns(BUSY_MESSAGE_INTERVAL, 32);
        loop {
            let failed = changed.is_err();
            if out.send(changed).await.is_err() || failed {
                return;
            }
            pacer.wait_for_turn().await;
            changed = tokio::select! {
                () = out.closed() => return,
                changed = collect_next_changes(&mut changes, &*queueing) => changed,
            };
        }
    });
    stream
}

async fn read_active_queues(queueing: &dyn Queueing) -> Result<BTreeSet<QueueKey>, ApiError> {
    Ok(queueing.list_active_queues(None).await?.into_iter().collect())
}

async fn collect_next_changes(
    changes: &mut broadcast::Receiver<QueueChange>,
    queueing: &dyn Queueing,
) -> Result<BTreeSet<QueueKey>, ApiError> {
    let mut changed = BTreeSet::new();
    tokio::select! {
        change = changes.recv() => match change {
            Ok(QueueChange { queue }) => drop(changed.insert(queue)),
            Err(RecvError::Lagged(_)) => return read_active_queues(queueing).await,
            Err(RecvError::Closed) => {
                return Err(ApiError::unavailable("queueing is shutting down"));
            }
        },
        () = tokio::time::sleep(MAX_MESSAGE_INTERVAL) => {}
    }

    while changed.len() < MAX_CHANGES_PER_MESSAGE
        && let Ok(QueueChange { queue }) = changes.try_recv()
    {
        changed.insert(queue);
    }
    Ok(changed)
}
