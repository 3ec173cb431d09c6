//! Collects the deliveries of one turn, and publishes them as one batch for each gateway.

use super::attached_gateways::AttachedGateways;
use super::deps::ShardDeps;
use bytes::{BufMut as _, Bytes, BytesMut};
use frontdesk_bus::{Bus as _, PublishOutcome};
use frontdesk_core::ids::{ConversationId, NodeId};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::internal::delivery::Kind;
use frontdesk_proto::internal::{Delivery, DeliveryBatch, HintDelivery};
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ServerFrame, VisitorPresencePush};
use prost::Message as _;
use uuid::Uuid;

/// The tag of the field `deliveries` of `DeliveryBatch` (field 1, length-delimited). Protobuf fields
/// may come in any order, so each delivery can be appended to a batch separately.
const DELIVERIES_FIELD_TAG: u8 = 1 << 3 | 2;

/// The size of a batch buffer in bytes: enough for several turns of a busy shard.
const BATCH_BUFFER_BYTES: usize = 4 * 1024;

/// The encoded batches of one turn; their buffers are reused. A list is enough, because a cluster
/// has few gateways.
#[derive(Default)]
pub(super) struct OutgoingBatches {
    batches: Vec<(NodeId, BytesMut)>,
}

impl OutgoingBatches {
    pub(super) fn get_or_create_batch(&mut self, gateway: &NodeId) -> &mut BytesMut {
        let index = self.batches.iter().position(|(to, _)| to == gateway);
        let index = index.unwrap_or_else(|| {
            self.batches.push((gateway.clone(), BytesMut::with_capacity(BATCH_BUFFER_BYTES)));
            self.batches.len() - 1
        });
        &mut self.batches[index].1
    }

    /// Adds a delivery for each of these gateways. Events use the faster `encode_delivery_into`.
    pub(super) fn add_delivery<'a>(
        &mut self,
        gateways: impl IntoIterator<Item = &'a NodeId>,
        kind: Kind,
    ) {
        let delivery = Delivery { kind: Some(kind) };
        for gateway in gateways {
            let batch = self.get_or_create_batch(gateway);
            // Tag and length take at most six bytes.
            batch.reserve(delivery.encoded_len() + 6);
            batch.put_u8(DELIVERIES_FIELD_TAG);
            delivery
                .encode_length_delimited(batch)
                .expect("a growing buffer always has enough space");
        }
    }

    /// Adds a hint for the staff. `left_at` is `None` if the visitor is connected.
    pub(super) fn add_visitor_presence(
        &mut self,
        gateways: &AttachedGateways,
        id: ConversationId,
        left_at: Option<Timestamp>,
    ) {
        let left_at = left_at.map(timestamp_to_proto);
        let push = VisitorPresencePush { conversation_id: id.to_string(), left_at };
        let hint = build_hint(id, true, None, encode_server_frame(Frame::VisitorPresence(push)));
        self.add_delivery(gateways.gateways_for_hint(true, None), hint);
    }

    pub(super) fn publish_batches(&mut self, deps: &ShardDeps) {
        for (gateway, batch) in self.batches.iter_mut().filter(|(_, batch)| !batch.is_empty()) {
            let published_at_ms = deps.clock.now().as_millis();
            DeliveryBatch { deliveries: Vec::new(), published_at_ms }
                .encode(batch)
                .expect("a growing buffer always has enough space");
            if deps.bus.publish_to_gateway(gateway, batch.split().freeze())
                != PublishOutcome::Accepted
            {
                deps.metrics.lost_publishes.increment(1);
            }
        }
    }
}

pub(super) fn build_hint(
    id: ConversationId,
    staff_only: bool,
    excluded_sender: Option<Uuid>,
    encoded_frame: Bytes,
) -> Kind {
    let excluded_participant_id =
        excluded_sender.map_or_else(Bytes::new, |id| Bytes::copy_from_slice(id.as_bytes()));
    let conversation_id = Bytes::copy_from_slice(id.as_bytes());
    Kind::Hint(HintDelivery { conversation_id, staff_only, excluded_participant_id, encoded_frame })
}

pub(super) fn encode_server_frame(frame: Frame) -> Bytes {
    ServerFrame { id: 0, frame: Some(frame) }.encode_to_vec().into()
}
