//! The deliveries that the fake `sessions` publishes to gateways.

use crate::sessions::{FakeSessions, StoredConversation};
use crate::{demo_site, test_gateway_id};
use bytes::Bytes;
use frontdesk_bus::Bus as _;
use frontdesk_core::conversation::{Event, EventBody};
use frontdesk_core::ids::{AgentId, ConversationId, NodeId};
use frontdesk_core::principal::{Audience, Principal};
use frontdesk_proto::convert::encode_event;
use frontdesk_proto::internal::{
    AgentNotice, Delivery, DeliveryBatch, EventDelivery, HintDelivery, delivery::Kind,
};
use frontdesk_proto::v1::{ServerFrame, TypingPush, server_frame::Frame};
use prost::Message as _;

fn agent_bytes(agent: AgentId) -> Bytes {
    agent.as_bytes().to_vec().into()
}

fn conversation_bytes(id: ConversationId) -> Bytes {
    id.as_bytes().to_vec().into()
}

impl FakeSessions {
    pub(crate) fn publish_event(&self, stored: &StoredConversation, event: &Event) {
        let (assigned, dismissed) = match &event.body {
            EventBody::Assigned { agent } => (agent.agent_id(), None),
            EventBody::GuestLeft { agent, dismissed: true } => (None, agent.agent_id()),
            _ => (None, None),
        };

        let readers = stored.conversation.staff_reader_ids();
        let delivery = EventDelivery {
            conversation_id: conversation_bytes(event.conversation),
            seq: event.seq.get(),
            previous_public_seq: event.previous_public_seq.get(),
            staff_only: event.body.audience() == Audience::Internal,
            encoded_event: encode_event(event),
            assigned_agent_id: assigned.map(agent_bytes).unwrap_or_default(),
            remaining_reader_ids: readers.iter().map(|id| id.as_bytes().to_vec().into()).collect(),
            dismissed_agent_id: dismissed.map(agent_bytes).unwrap_or_default(),
            ..Default::default()
        };
        self.publish(&stored.gateways, &Kind::Event(delivery));

        // In a cluster routing sends this, so a real routing under test sends it alone.
        if let Some(agent) = assigned.filter(|_| self.routing.lock().is_none()) {
            self.notify_agent(agent, Bytes::new(), Some(event.conversation));
        }
    }

    pub(crate) fn publish_typing(&self, stored: &StoredConversation, by: &Principal, typing: bool) {
        let id = stored.listed_summary.id;
        let push = TypingPush { conversation_id: id.to_string(), typing, ..Default::default() };
        let frame = ServerFrame { frame: Some(Frame::Typing(push)), ..Default::default() };
        let hint = HintDelivery {
            conversation_id: conversation_bytes(id),
            staff_only: false,
            excluded_participant_id: by.id.as_bytes().to_vec().into(),
            encoded_frame: frame.encode_to_vec().into(),
        };
        self.publish(&stored.gateways, &Kind::Hint(hint));
    }

    /// Sends a frame to all connections of an agent.
    pub(crate) fn notify_agent(
        &self,
        agent: AgentId,
        frame: Bytes,
        assigned: Option<ConversationId>,
    ) {
        let notice = AgentNotice {
            site: demo_site().to_string(),
            agent_id: agent_bytes(agent),
            encoded_frame: frame,
            assigned_conversation_id: assigned.map(conversation_bytes).unwrap_or_default(),
        };
        self.publish([&test_gateway_id()], &Kind::AgentNotice(notice));
    }

    fn publish<'a>(&self, gateways: impl IntoIterator<Item = &'a NodeId>, kind: &Kind) {
        for gateway in gateways {
            let deliveries = vec![Delivery { kind: Some(kind.clone()) }];
            let batch = DeliveryBatch { deliveries, published_at_ms: 0 };
            self.bus.publish_to_gateway(gateway, batch.encode_to_vec().into());
        }
    }
}
