//! Queues the deliveries of a shard to the gateways, and its pushes to the courier. The deliveries
//! are collected during a turn and published as one batch per gateway.

use super::active_conversation::EncodedEvent;
use super::load::payload_for_readers;
use super::outgoing_batches::build_hint;
use super::shard_state::Shard;
use super::state_push::{CommittedState, StatePush};
use super::trace_spans;
use crate::shard_requests::ReadersToDetach;
use bytes::Bytes;
use frontdesk_conversation::commit_log::{CommitKind, LogEntry};
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_conversation_proto::{OutgoingEventDelivery, encode_delivery_into};
use frontdesk_conversation_rpc::api::courier::{PushedCommit, PushedEvent};
use frontdesk_core::ids::{ConversationId, NodeId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::internal::{Delivery, DeliveryBatch};
use prost::Message as _;
use std::sync::Arc;
use uuid::Uuid;

impl Shard {
    pub(super) fn queue_events_for_gateways(
        &mut self,
        id: ConversationId,
        events: &[EncodedEvent],
        state: CommittedState<'_>,
    ) {
        if events.iter().any(|event| event.record.audience == Audience::Public) {
            self.note_changed_inbox_row(id);
        }
        let Some(gateways) = self.attached_gateways.get(&id) else { return };

        let staff_push = StatePush::for_staff(events, state);
        let visitor_push = StatePush::for_visitor(events, state);
        for (index, EncodedEvent { record, access_change, trace }) in events.iter().enumerate() {
            let trace = trace.as_deref().map(|trace| {
                trace_spans::record_publish_span(*trace, gateways.gateway_ids().len())
            });
            let delivery = OutgoingEventDelivery {
                conversation: id,
                seq: record.seq,
                previous_public_seq: record.previous_public_seq,
                is_staff_only: record.audience == Audience::Internal,
                encoded_event: &record.payload,
                access_change: access_change.as_deref(),
                staff_state: staff_push.bytes_for_event(index),
                visitor_state: visitor_push.bytes_for_event(index),
                trace_context: trace,
            };
            for gateway in gateways.gateway_ids() {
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
        let hint = build_hint(id, staff_only, excluded_sender, encoded_frame);
        let receivers = gateways.gateways_for_hint(staff_only, excluded_sender);
        self.outgoing_batches.add_delivery(receivers, hint);
    }

    /// Like `queue_hint_for_gateways`, but the receipt may wait for a later batch.
    pub(super) fn queue_read_receipt(
        &self,
        id: ConversationId,
        reader: Uuid,
        encoded_frame: Bytes,
    ) {
        let Some(gateways) = self.attached_gateways.get(&id) else { return };
        let receipt = Delivery { kind: Some(build_hint(id, false, Some(reader), encoded_frame)) };
        // Without a time, the gateway does not measure how long the batch has travelled.
        let batch = DeliveryBatch { deliveries: vec![receipt], published_at_ms: 0 }.encode_to_vec();
        for gateway in gateways.gateways_for_hint(false, Some(reader)) {
            self.deps.bus.publish_with_next_batch(gateway, &batch);
        }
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
            gateways.detach_matching(|attached| attached == gateway);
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

    /// `summary` is the one that the commit has stored, if any.
    pub(super) fn queue_commit_for_courier(
        &self,
        id: ConversationId,
        events: &[EncodedEvent],
        summary: Option<&Arc<ConversationSummary>>,
    ) {
        let kind = CommitKind::of_commit(summary.map(Arc::as_ref));
        let event_bytes = events.iter().map(|event| event.record.payload.len()).sum();
        if self.deps.courier_notifier.wants_commit(kind, event_bytes)
            && let Some(commit) = self.build_pushed_commit(id, kind, events, summary)
        {
            self.deps.courier_notifier.queue_commit(commit);
        }
    }

    fn build_pushed_commit(
        &self,
        id: ConversationId,
        kind: CommitKind,
        events: &[EncodedEvent],
        summary: Option<&Arc<ConversationSummary>>,
    ) -> Option<PushedCommit> {
        let site = self.actors.get(id)?.conversation.as_ref()?.site().clone();
        let after = Seq::new(events.first()?.record.seq.get() - 1);
        let head = events.last()?.record.seq;

        let mut pushed_events = Vec::with_capacity(events.len());
        for EncodedEvent { record, .. } in events {
            // One commit may have both a message and its erasure.
            let encoded_event = match summary {
                Some(summary) => payload_for_readers(record, summary).ok()?,
                None => record.payload.clone(),
            };
            let previous_public_seq = record.previous_public_seq;
            pushed_events.push(PushedEvent { previous_public_seq, encoded_event });
        }

        let entry = LogEntry { site, conversation: id, after, head, kind };
        Some(PushedCommit { entry, events: pushed_events, summary: summary.cloned() })
    }
}
