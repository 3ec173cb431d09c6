//! Changes the batches of one connection. Pure: no clock and no network.

use super::forged_events;
use super::planned_fault::{AppliedFault, PlannedProxyFault, ProxyFault};
use frontdesk_proto::protobuf_time;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AgentState, ClientBatch, Event, EventPush, ParticipantKind, SendMessage, Sent, ServerBatch,
    ServerFrame,
};
use std::collections::HashMap;
use std::sync::Arc;

/// The state of one connection.
#[derive(Debug)]
pub(super) struct FaultInjector {
    planned_fault: Arc<PlannedProxyFault>,
    /// The participant on this connection, known after Welcome.
    participant: ParticipantKind,
    conversations: HashMap<String, ProxiedConversation>,
    /// Delayed messages of one conversation.
    held_events: Vec<EventPush>,
    /// A message that will be delivered in another conversation.
    misrouted_event: Option<Event>,
}

/// The traffic that the proxy has seen in one conversation.
#[derive(Debug, Default)]
struct ProxiedConversation {
    last_seq: u32,
    /// Messages received from the side that the fault affects.
    received_messages: u32,
    /// Messages sent on this connection.
    sent_messages: u32,
    /// Messages that were acknowledged.
    acknowledged_messages: u32,
    /// `seq` and `previous_seq` of the removed event.
    removed_event: Option<(u32, u32)>,
}

impl FaultInjector {
    pub(super) fn new(planned_fault: Arc<PlannedProxyFault>) -> Self {
        let (conversations, held_events) = (HashMap::new(), Vec::new());
        Self {
            planned_fault,
            participant: ParticipantKind::Unspecified,
            conversations,
            held_events,
            misrouted_event: None,
        }
    }

    /// Returns the batch that the client receives instead.
    pub(super) fn change_batch_to_client(&mut self, batch: ServerBatch) -> ServerBatch {
        let mut frames = Vec::with_capacity(batch.frames.len());
        for ServerFrame { id, frame } in batch.frames {
            let mut forward = |frame| frames.push(ServerFrame { id, frame });
            match frame {
                Some(Frame::Event(push)) => {
                    self.pass_or_change_event(push)
                        .into_iter()
                        .for_each(|push| forward(Some(Frame::Event(push))));
                }
                Some(mut frame) => {
                    self.pass_or_change_frame(&mut frame);
                    forward(Some(frame));
                }
                None => forward(None),
            }
        }
        ServerBatch { frames }
    }

    /// Handles all frames except events.
    fn pass_or_change_frame(&mut self, frame: &mut Frame) {
        match frame {
            Frame::Welcome(welcome) => {
                self.participant =
                    welcome.participant.as_ref().map_or(ParticipantKind::Unspecified, |p| p.kind());
                if let Some(state) = &mut welcome.agent_state {
                    self.understate_capacity(state);
                }
            }
            Frame::AgentState(state) => self.understate_capacity(state),
            Frame::Sent(sent) => self.acknowledge_wrong_seq(sent),
            _ => {}
        }
    }

    /// Tells the agent that its capacity is one chat.
    fn understate_capacity(&self, state: &mut AgentState) {
        if self.planned_fault.fault != ProxyFault::UnderstateCapacity
            || self.participant != ParticipantKind::Agent
        {
            return;
        }
        state.capacity = 1;
        let agent = state.agent.clone().unwrap_or_default();
        // Changed every time but recorded only once.
        self.planned_fault.record_if_first(AppliedFault {
            conversation: agent.id,
            sender: ParticipantKind::Agent,
            seq: 0,
            text: String::new(),
            misrouted_to: None,
        });
    }

    fn acknowledge_wrong_seq(&mut self, sent: &mut Sent) {
        if self.planned_fault.fault != ProxyFault::AcknowledgeWrongSeq
            || self.participant != self.planned_fault.sender
        {
            return;
        }
        let conversation = self.conversations.entry(sent.conversation_id.clone()).or_default();
        conversation.acknowledged_messages += 1;
        let applied_fault = AppliedFault {
            conversation: sent.conversation_id.clone(),
            sender: self.participant,
            seq: sent.seq,
            text: String::new(),
            misrouted_to: None,
        };
        if conversation.acknowledged_messages == self.planned_fault.message_number
            && self.planned_fault.record_if_first(applied_fault)
        {
            sent.seq += 1;
        }
    }

    /// Returns the batch that the server receives instead, and frames to send to the client at
    /// once.
    pub(super) fn change_batch_to_server(
        &mut self,
        batch: ClientBatch,
    ) -> (ClientBatch, Vec<ServerFrame>) {
        let (mut frames, mut replies) = (Vec::with_capacity(batch.frames.len()), Vec::new());
        for frame in batch.frames {
            let acknowledgement = match &frame.request {
                Some(Request::Send(send)) => self.acknowledge_without_forwarding(send),
                _ => None,
            };
            match acknowledgement {
                Some(acknowledgement) => {
                    replies.push(ServerFrame {
                        id: frame.id,
                        frame: Some(Frame::Sent(acknowledgement)),
                    });
                }
                None => frames.push(frame),
            }
        }
        (ClientBatch { frames }, replies)
    }

    fn acknowledge_without_forwarding(&mut self, send: &SendMessage) -> Option<Sent> {
        if self.planned_fault.fault != ProxyFault::AcknowledgeWithoutForwarding
            || self.participant != self.planned_fault.sender
        {
            return None;
        }
        let conversation = self.conversations.entry(send.conversation_id.clone()).or_default();
        conversation.sent_messages += 1;
        let applied_fault = AppliedFault {
            conversation: send.conversation_id.clone(),
            sender: self.participant,
            seq: conversation.last_seq + 1,
            text: send.text.clone(),
            misrouted_to: None,
        };
        let seq = applied_fault.seq;
        (conversation.sent_messages == self.planned_fault.message_number
            && self.planned_fault.record_if_first(applied_fault))
        .then(|| Sent {
            conversation_id: send.conversation_id.clone(),
            client_msg_id: send.client_msg_id.clone(),
            seq,
            at: Some(protobuf_time::ProtoTimestamp { seconds: 1, nanos: 0 }),
            duplicate: false,
        })
    }

    fn pass_or_change_event(&mut self, mut push: EventPush) -> Vec<EventPush> {
        let Some(event) = push.event.as_mut() else { return vec![push] };
        let conversation = self.conversations.entry(event.conversation_id.clone()).or_default();
        let is_new = event.seq > conversation.last_seq;
        conversation.last_seq = conversation.last_seq.max(event.seq);
        match conversation.removed_event {
            Some((seq, previous_seq)) if push.previous_seq == seq => {
                push.previous_seq = previous_seq
            }
            // The client has requested the event again.
            Some((seq, _)) if event.seq == seq => conversation.removed_event = None,
            _ => {}
        }
        let mut is_nth = false;
        if is_new && forged_events::is_message_from(event, self.planned_fault.sender) {
            conversation.received_messages += 1;
            is_nth = conversation.received_messages == self.planned_fault.message_number;
        }
        if !self.held_events.is_empty() {
            self.release_held_events(push)
        } else if self.misrouted_event.is_some() {
            vec![self.deliver_misrouted_event(push)]
        } else if self.planned_fault.is_pending() && self.is_fault_due(&push, is_nth) {
            self.apply_fault(push)
        } else {
            vec![push]
        }
    }

    /// Whether the fault can happen at this event.
    fn is_fault_due(&self, push: &EventPush, is_nth: bool) -> bool {
        let reader = if self.planned_fault.sender == ParticipantKind::Visitor {
            ParticipantKind::Agent
        } else {
            ParticipantKind::Visitor
        };
        match self.planned_fault.fault {
            ProxyFault::DelayFrames(_)
            | ProxyFault::AcknowledgeWithoutForwarding
            | ProxyFault::AcknowledgeWrongSeq
            | ProxyFault::UnderstateCapacity => false,
            // There must be a gap before the event, where the visitor may not see something.
            ProxyFault::LeakInternalNote => self.follows_hidden_event(push),
            ProxyFault::AssignSecondAgent => {
                let body = push.event.as_ref().and_then(|event| event.body.as_ref());
                self.follows_hidden_event(push) && matches!(body, Some(Body::Assigned(_)))
            }
            ProxyFault::MisrouteMessage => {
                self.participant == ParticipantKind::Agent && reader == self.participant && is_nth
            }
            _ => reader == self.participant && is_nth,
        }
    }

    fn follows_hidden_event(&self, push: &EventPush) -> bool {
        let seq = push.event.as_ref().map_or(0, |event| event.seq);
        self.participant == ParticipantKind::Visitor && seq > push.previous_seq + 1
    }

    fn apply_fault(&mut self, mut push: EventPush) -> Vec<EventPush> {
        let Some(event) = push.event.clone() else { return vec![push] };
        let affected_event = match self.planned_fault.fault {
            ProxyFault::LeakInternalNote => forged_events::forge_internal_note(&push, &event),
            ProxyFault::AssignSecondAgent => forged_events::forge_assignment(&push, &event),
            _ => event.clone(),
        };
        if !self.planned_fault.record_if_first(forged_events::describe_fault(&affected_event)) {
            return vec![push];
        }
        match self.planned_fault.fault {
            ProxyFault::LoseMessage | ProxyFault::MisrouteMessage => {
                if let Some(conversation) = self.conversations.get_mut(&event.conversation_id) {
                    conversation.removed_event = Some((event.seq, push.previous_seq));
                }
                self.misrouted_event =
                    (self.planned_fault.fault == ProxyFault::MisrouteMessage).then_some(event);
                Vec::new()
            }
            ProxyFault::LeaveGap => Vec::new(),
            ProxyFault::RepeatMessage => vec![push.clone(), push],
            ProxyFault::SwapEvents | ProxyFault::ExchangeTexts => {
                self.held_events.push(push);
                Vec::new()
            }
            ProxyFault::CorruptMessage => {
                forged_events::corrupt_message(&mut push);
                vec![push]
            }
            ProxyFault::LeakInternalNote | ProxyFault::AssignSecondAgent => {
                forged_events::insert_event_before(affected_event, push)
            }
            ProxyFault::None
            | ProxyFault::AcknowledgeWithoutForwarding
            | ProxyFault::AcknowledgeWrongSeq
            | ProxyFault::UnderstateCapacity
            | ProxyFault::DelayFrames(_) => {
                vec![push]
            }
        }
    }

    /// Releases the delayed messages when possible.
    fn release_held_events(&mut self, push: EventPush) -> Vec<EventPush> {
        let conversation_of =
            |push: &EventPush| push.event.as_ref().map(|e| e.conversation_id.clone());
        if conversation_of(&self.held_events[0]) != conversation_of(&push) {
            return vec![push];
        }
        let is_same_sender = push
            .event
            .as_ref()
            .is_some_and(|e| forged_events::is_message_from(e, self.planned_fault.sender));
        self.held_events.push(push);
        match self.planned_fault.fault {
            ProxyFault::ExchangeTexts if !is_same_sender => return Vec::new(),
            ProxyFault::ExchangeTexts => forged_events::swap_event_bodies(&mut self.held_events),
            _ => self.held_events.reverse(),
        }
        std::mem::take(&mut self.held_events)
    }

    /// Delivers the misrouted message in place of an offer event in another conversation.
    fn deliver_misrouted_event(&mut self, mut push: EventPush) -> EventPush {
        let Some(event) = push.event.as_mut() else { return push };
        let is_offer = matches!(event.body, Some(Body::Offered(_)));
        if let Some(misrouted_event) =
            self.misrouted_event.take_if(|s| is_offer && s.conversation_id != event.conversation_id)
        {
            self.planned_fault.record_misrouted_to(&event.conversation_id);
            forged_events::replace_event_content(event, misrouted_event);
        }
        push
    }
}
