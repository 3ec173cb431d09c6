//! Receives direct deliveries at a gateway.

use crate::calls::MAX_MESSAGE_BYTES;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use frontdesk_proto::internal::gateway_service_server::{GatewayService, GatewayServiceServer};
use frontdesk_proto::internal::{DeliverReply, DeliverRequest};
use tokio::sync::mpsc;
use tonic::{Request, Response, Status, Streaming};

/// Passes the batches addressed to `node` to `batch_sender`.
pub(crate) fn direct_delivery_service(
    node: NodeId,
    batch_sender: mpsc::Sender<Bytes>,
) -> GatewayServiceServer<impl GatewayService> {
    let service = GatewayServiceServer::new(DirectDeliveryReceiver { node, batch_sender });
    service.max_decoding_message_size(MAX_MESSAGE_BYTES)
}

struct DirectDeliveryReceiver {
    node: NodeId,
    batch_sender: mpsc::Sender<Bytes>,
}

#[tonic::async_trait]
impl GatewayService for DirectDeliveryReceiver {
    async fn deliver(
        &self,
        request: Request<Streaming<DeliverRequest>>,
    ) -> Result<Response<DeliverReply>, Status> {
        let mut stream = request.into_inner();
        while let Some(message) = stream.message().await? {
            if !message.gateway.is_empty() && message.gateway != self.node.as_str() {
                return Err(Status::failed_precondition(
                    "this address belongs to another gateway now",
                ));
            }
            for batch in message.batches {
                // A slow gateway slows this stream. The publisher's own queue then fills up, and
                // the publisher reports the lost batches.
                if self.batch_sender.send(batch).await.is_err() {
                    return Err(Status::unavailable("the gateway is shutting down"));
                }
            }
        }
        Ok(Response::new(DeliverReply {}))
    }
}
