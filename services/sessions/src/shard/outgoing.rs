//! Deliveries of a shard to the gateways. They are collected during a turn and published as one
//! batch per gateway.

use super::active_conversation::EncodedEvent;
use super::head_beacons::BEACONS_PER_CHANGE;
use super::trace_spans;
use super::{Shard, ShardDeps};
use crate::shard_requests::ReadersToDetach;
use bytes::{BufMut as _, Bytes, BytesMut};
use frontdesk_bus::PublishOutcome;
use frontdesk_core::conversation::ConversationPhase;
use frontdesk_core::ids::{ConversationId, NodeId};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::{OutgoingEventDelivery, encode_delivery_into, timestamp_to_proto};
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
    fn get_or_create_batch(&mut self, gateway: &NodeId) -> &mut BytesMut {
        let index = self.batches.iter().position(|(to, _)| to == gateway);
        let index = index.unwrap_or_else(|| {
            self.batches.push((gateway.clone(), BytesMut::with_capacity(BATCH_BUFFER_BYTES)));
            self.batches.len() - 1
        });
        &mut self.batches[index].1
    }

    /// Adds a delivery for each of these gateways. Events use the faster `encode_delivery_into`.
    pub(super) fn add_delivery(&mut self, gateways: &[NodeId], kind: Kind) {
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
        gateways: &[NodeId],
        id: ConversationId,
        left_at: Option<Timestamp>,
    ) {
        let left_at = left_at.map(timestamp_to_proto);
        let push = VisitorPresencePush { conversation_id: id.to_string(), left_at };
        let hint = HintDelivery {
            conversation_id: Bytes::copy_from_slice(id.as_bytes()),
            staff_only: true,
            excluded_participant_id: Bytes::new(),
            encoded_frame: encode_server_frame(Frame::VisitorPresence(push)),
        };
        self.add_delivery(gateways, Kind::Hint(hint));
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

impl Shard {
    pub(super) fn queue_events_for_gateways(
        &mut self,
        id: ConversationId,
        events: &[EncodedEvent],
    ) {
        let Some(gateways) = self.attached_gateways.get(&id) else { return };
        if self.deps.settings.announce_event_numbers && !events.is_empty() {
            self.remaining_beacons.insert(id, BEACONS_PER_CHANGE);
        }

        for EncodedEvent { record, access_change, trace } in events {
            let trace = trace
                .as_deref()
                .map(|trace| trace_spans::record_publish_span(*trace, gateways.len()));
            let delivery = OutgoingEventDelivery {
                conversation: id,
                seq: record.seq,
                previous_public_seq: record.previous_public_seq,
                is_staff_only: record.audience == Audience::Internal,
                encoded_event: &record.payload,
                access_change: access_change.as_deref(),
                trace_context: trace,
            };
            for gateway in gateways {
                encode_delivery_into(&delivery, self.outgoing_batches.get_or_create_batch(gateway));
            }
        }
    }

    /// Sends a hint to all readers except `excluded_sender`. Hints may be lost.
    pub(super) fn queue_hint_for_gateways(
        &mut self,
        id: ConversationId,
        staff_only: bool,
        excluded_sender: Option<Uuid>,
        encoded_frame: Bytes,
    ) {
        let Some(gateways) = self.attached_gateways.get(&id) else { return };
        let excluded_sender =
            excluded_sender.map_or_else(Bytes::new, |id| Bytes::copy_from_slice(id.as_bytes()));
        let conversation_id = Bytes::copy_from_slice(id.as_bytes());
        let hint = HintDelivery {
            conversation_id,
            staff_only,
            excluded_participant_id: excluded_sender,
            encoded_frame,
        };
        self.outgoing_batches.add_delivery(gateways, Kind::Hint(hint));
    }

    pub(super) fn detach_gateway(
        &mut self,
        gateway: &NodeId,
        id: ConversationId,
        scope: ReadersToDetach,
    ) {
        let conversation =
            self.actors.get(id).and_then(|conversation| conversation.conversation.as_ref());
        let has_ended = conversation
            .map(|existing| matches!(existing.phase(), ConversationPhase::Resolved { .. }));
        let now = self.deps.clock.now();
        let has_left = self.visitor_presence.remove_connection(id, gateway, has_ended, now);
        if scope != ReadersToDetach::VisitorOnly
            && let Some(gateways) = self.attached_gateways.get_mut(&id)
        {
            gateways.retain(|g| g != gateway);
            if gateways.is_empty() {
                self.attached_gateways.remove(&id);
                self.durable_heads.remove(&id);
            }
        }
        if has_left {
            self.notify_staff_of_absence(id, now);
        }
    }

    pub(super) fn notify_staff_of_absence(&mut self, id: ConversationId, left_at: Timestamp) {
        if let Some(gateways) = self.attached_gateways.get(&id) {
            self.outgoing_batches.add_visitor_presence(gateways, id, Some(left_at));
        }
    }
}

pub(super) fn encode_server_frame(frame: Frame) -> Bytes {
    ServerFrame { id: 0, frame: Some(frame) }.encode_to_vec().into()
}
