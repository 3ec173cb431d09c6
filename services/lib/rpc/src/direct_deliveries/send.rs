//! Sends direct deliveries: one stream for each gateway, opened when first needed and closed when
//! idle.

use crate::ApiError;
use crate::ClusterClient;
use crate::calls::ProcessChannel;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use frontdesk_proto::convert::error_from_rpc_status;
use frontdesk_proto::internal::DeliverRequest;
use frontdesk_proto::internal::gateway_service_client::GatewayServiceClient;
use frontdesk_runtime::tasks;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

/// Batches that may wait for one gateway. Further ones are dropped, and the gateway reads the
/// missing events from the journal.
const MAX_QUEUED_BATCHES: usize = 4_096;
/// Batches in one message.
const MAX_BATCHES_PER_MESSAGE: usize = 64;
/// Messages that may wait for the network.
const MAX_QUEUED_MESSAGES: usize = 16;
/// A stream without deliveries for this long is closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// Limit for sending one message to a gateway that does not read.
const SEND_DEADLINE: Duration = Duration::from_secs(5);

pub struct DirectDeliverySender {
    cluster: Arc<ClusterClient>,
    batch_senders: Mutex<HashMap<NodeId, mpsc::Sender<Bytes>>>,
}

impl DirectDeliverySender {
    pub fn new(cluster: Arc<ClusterClient>) -> Self {
        Self { cluster, batch_senders: Mutex::default() }
    }

    /// Sends an encoded `DeliveryBatch` without waiting. Returns false if the gateway is unknown or
    /// too far behind.
    pub fn send_batch(&self, gateway: &NodeId, batch: Bytes) -> bool {
        let mut batch_senders = self.batch_senders.lock();
        let batch = match batch_senders.get(gateway).map(|sender| sender.try_send(batch.clone())) {
            Some(Ok(())) => return true,
            Some(Err(mpsc::error::TrySendError::Full(_))) => return false,
            // The stream has ended.
            Some(Err(mpsc::error::TrySendError::Closed(batch))) => batch,
            None => batch,
        };

        batch_senders.retain(|_, sender| !sender.is_closed());
        let view = self.cluster.watch_cluster_view().borrow().clone();
        let Some(member) = view.find_node(gateway) else { return false };
        let Ok(channel) = self.cluster.channel_pool().channel_to(&member.address) else {
            return false;
        };

        let (batch_sender, queued_batches) = mpsc::channel(MAX_QUEUED_BATCHES);
        // Always succeeds, because the channel is new.
        let _ = batch_sender.try_send(batch);
        batch_senders.insert(gateway.clone(), batch_sender);
        let client = GatewayServiceClient::new(channel);
        // The task ends with the stream, when the stream is idle, or when its sender is dropped.
        tasks::spawn(
            "bus.direct_delivery",
            stream_to_gateway(gateway.clone(), client, queued_batches),
        );
        true
    }
}

async fn stream_to_gateway(
    gateway: NodeId,
    mut client: GatewayServiceClient<ProcessChannel>,
    mut queued_batches: mpsc::Receiver<Bytes>,
) {
    let (out, stream) = mpsc::channel(MAX_QUEUED_MESSAGES);
    let forwarding = forward_batches(&gateway, &mut queued_batches, out);
    let delivered = client.deliver(ReceiverStream::new(stream));
    let ended: Result<(), ApiError> = tokio::select! {
        forwarded = forwarding => forwarded,
        delivered = delivered => delivered.map(|_| ()).map_err(|s| error_from_rpc_status(&s)),
    };
    if let Err(error) = ended {
        tracing::debug!(%gateway, %error, "direct delivery to a gateway failed");
    }
}

async fn forward_batches(
    gateway: &NodeId,
    queued_batches: &mut mpsc::Receiver<Bytes>,
    out: mpsc::Sender<DeliverRequest>,
) -> Result<(), ApiError> {
    let mut received_batches = Vec::new();
    loop {
        let receiving = queued_batches.recv_many(&mut received_batches, MAX_BATCHES_PER_MESSAGE);
        if let Ok(0) | Err(_) = tokio::time::timeout(IDLE_TIMEOUT, receiving).await {
            return Ok(());
        }
        let batches = std::mem::take(&mut received_batches);
        let request = DeliverRequest { gateway: gateway.to_string(), batches };
        let sent = tokio::time::timeout(SEND_DEADLINE, out.send(request)).await;
        if !matches!(sent, Ok(Ok(()))) {
            return Err(ApiError::unavailable("the gateway does not read its deliveries"));
        }
    }
}
