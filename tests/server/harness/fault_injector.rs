//! Changes frames to cause one fault. All connections of a proxy share it, so the fault happens once.

use frontdesk_loadtest::message_payload::MessagePayload;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::ParticipantKind::{self, Agent, Visitor};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AgentState, Audience, ClientBatch, Event, EventPush, Note, Sent, ServerFrame,
};
use frontdesk_tests::test_connection::{message_text, new_uuid};
use std::time::Duration;

/// Unless it says otherwise, a fault hits a visitor's message on its way to the agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProxyFault {
    /// The message is only recorded.
    None,
    /// This side's message is removed, and the next event is renumbered to hide that.
    LoseMessageOf(ParticipantKind),
    LeaveGap,
    RepeatMessage,
    /// The message arrives after the next event. Both keep their numbers.
    SwapEvents,
    /// The message and the visitor's next one swap their texts but not their numbers.
    ExchangeTexts,
    /// The message arrives in another conversation, in place of an event about an offer.
    MisrouteMessage,
    CorruptMessage,
    /// A visitor receives an internal note just before the assignment.
    LeakInternalNote,
    /// A visitor receives the assignment of another agent just before the real one.
    AssignSecondAgent,
    /// The agent learns that its capacity is one chat, and then receives more.
    UnderstateCapacity,
    AcknowledgeWithoutForwarding,
    AcknowledgeWrongSeq,
    /// Every batch to a client is delayed.
    DelayFrames(Duration),
}

#[derive(Debug, Clone)]
pub(crate) struct FaultVictim {
    pub(crate) conversation_or_agent_id: String,
    pub(crate) seq: u32,
    /// The original text, if the victim is a message.
    pub(crate) text: String,
}

#[derive(Default)]
pub(crate) struct ProxiedClient {
    kind: ParticipantKind,
    last_seq: u32,
}

pub(crate) struct FaultInjector {
    pub(crate) fault: ProxyFault,
    pub(crate) victim: Option<FaultVictim>,
    pub(crate) misrouted_to: Option<String>,
    /// The victim and later events of its conversation, which the reader has not received.
    withheld: Vec<EventPush>,
}

/// The victim has messages of its sender before and after it.
fn is_chosen_message(text: &str) -> bool {
    MessagePayload::decode_text(text).is_some_and(|payload| payload.message_number == 2)
}

fn event_of(push: &mut EventPush) -> &mut Event {
    push.event.as_mut().expect("the push has no event")
}

impl FaultInjector {
    pub(crate) fn new(fault: ProxyFault) -> Self {
        Self { fault, victim: None, misrouted_to: None, withheld: Vec::new() }
    }

    fn record_victim(&mut self, id: &str, seq: u32, text: &str) {
        let conversation_or_agent_id = id.to_owned();
        let text = text.to_owned();
        self.victim = Some(FaultVictim { conversation_or_agent_id, seq, text });
    }

    fn is_due_for_visitor(&self, fault: ProxyFault, client: &ProxiedClient) -> bool {
        self.fault == fault && self.victim.is_none() && client.kind == Visitor
    }

    /// May take a request out of the batch, and returns a forged answer to it.
    pub(crate) fn intercept_request(
        &mut self,
        client: &ProxiedClient,
        batch: &mut ClientBatch,
    ) -> Option<ServerFrame> {
        let is_due = self.is_due_for_visitor(ProxyFault::AcknowledgeWithoutForwarding, client);
        let (id, send) = batch.frames.iter().find_map(|frame| match &frame.request {
            Some(Request::Send(send)) if is_due && is_chosen_message(&send.text) => {
                Some((frame.id, send.clone()))
            }
            _ => None,
        })?;
        batch.frames.retain(|frame| frame.id != id);

        let seq = client.last_seq + 1;
        let at = Some(ProtoTimestamp { seconds: 1, nanos: 0 });
        self.record_victim(&send.conversation_id, seq, &send.text);
        let conversation_id = send.conversation_id;
        let client_msg_id = send.client_msg_id;
        let sent = Sent { conversation_id, client_msg_id, seq, at, duplicate: false };
        Some(ServerFrame { id, frame: Some(Frame::Sent(sent)) })
    }

    /// Returns the frames that the client receives instead.
    pub(crate) fn change_frame(
        &mut self,
        client: &mut ProxiedClient,
        mut frame: ServerFrame,
    ) -> Vec<ServerFrame> {
        let forges_seq = self.is_due_for_visitor(ProxyFault::AcknowledgeWrongSeq, client);
        match &mut frame.frame {
            Some(Frame::Welcome(welcome)) => {
                client.kind = welcome.participant.clone().unwrap_or_default().kind();
                if let (Agent, Some(state)) = (client.kind, &mut welcome.agent_state) {
                    self.understate_capacity(state);
                }
            }
            Some(Frame::AgentState(state)) if client.kind == Agent => {
                self.understate_capacity(state)
            }
            Some(Frame::Sent(sent)) if forges_seq => {
                self.record_victim(&sent.conversation_id, sent.seq, "");
                sent.seq += 1;
            }
            Some(Frame::Event(push)) => {
                client.last_seq = event_of(push).seq;
                let wrap = |push| ServerFrame { id: 0, frame: Some(Frame::Event(push)) };
                return self
                    .change_event(client.kind, push.clone())
                    .into_iter()
                    .map(wrap)
                    .collect();
            }
            _ => {}
        }
        vec![frame]
    }

    fn understate_capacity(&mut self, state: &mut AgentState) {
        if self.fault == ProxyFault::UnderstateCapacity {
            state.capacity = 1;
            self.record_victim(&state.agent.clone().unwrap_or_default().id, 0, "");
        }
    }

    fn change_event(&mut self, reader: ParticipantKind, mut push: EventPush) -> Vec<EventPush> {
        use ProxyFault::*;
        let event = event_of(&mut push).clone();
        let is_from_other_side = event.by.as_ref().is_some_and(|by| by.kind() != reader);
        let text = message_text(&event).filter(|_| is_from_other_side).unwrap_or_default();
        let (affected_reader, is_chosen) = match self.fault {
            UnderstateCapacity | AcknowledgeWithoutForwarding | AcknowledgeWrongSeq => {
                return vec![push];
            }
            LeakInternalNote | AssignSecondAgent => {
                (Visitor, matches!(event.body, Some(Body::Assigned(_))))
            }
            LoseMessageOf(Agent) => (Visitor, is_chosen_message(text)),
            _ => (Agent, is_chosen_message(text)),
        };

        if reader == affected_reader && !self.withheld.is_empty() {
            self.continue_fault(push, !text.is_empty())
        } else if reader == affected_reader && is_chosen && self.victim.is_none() {
            self.record_victim(&event.conversation_id, event.seq, text);
            self.begin_fault(push)
        } else {
            vec![push]
        }
    }

    fn begin_fault(&mut self, mut push: EventPush) -> Vec<EventPush> {
        use ProxyFault::*;
        let mut forged = push.clone();
        let event = event_of(&mut forged);
        match (self.fault, &mut event.body) {
            (LeaveGap, _) => return Vec::new(),
            (RepeatMessage, _) => return vec![push, forged],
            (LoseMessageOf(_) | MisrouteMessage | SwapEvents | ExchangeTexts, _) => {
                self.withheld.push(push);
                return Vec::new();
            }
            (CorruptMessage, Some(Body::Message(message))) => {
                let last = message.text.pop();
                message.text.push(if last == Some('a') { 'b' } else { 'a' });
                return vec![forged];
            }
            (LeakInternalNote, body) => {
                *body =
                    Some(Body::Note(Note { text: "not for visitors".into(), ..Note::default() }));
                event.audience = Audience::Internal.into();
            }
            (AssignSecondAgent, Some(Body::Assigned(assigned))) => {
                assigned.agent.get_or_insert_default().id = new_uuid();
            }
            _ => return vec![push],
        }

        // The forged event takes the number of an internal one, which the visitor does not receive.
        event.seq -= 1;
        if event.seq == push.previous_seq {
            // There is none here, so the next conversation gets the fault.
            self.victim.take();
            return vec![push];
        }
        push.previous_seq = event.seq;
        vec![forged, push]
    }

    fn continue_fault(&mut self, mut push: EventPush, is_next_message: bool) -> Vec<EventPush> {
        let victim = event_of(&mut self.withheld[0]);
        let event = event_of(&mut push);
        if event.conversation_id != victim.conversation_id {
            let is_due = self.fault == ProxyFault::MisrouteMessage && self.misrouted_to.is_none();
            if is_due && matches!(event.body, Some(Body::Offered(_))) {
                let conversation_id = event.conversation_id.clone();
                self.misrouted_to = Some(conversation_id.clone());
                *event = Event { conversation_id, seq: event.seq, at: event.at, ..victim.clone() };
            }
        } else if self.fault == ProxyFault::SwapEvents {
            return vec![push, self.withheld.remove(0)];
        } else if self.fault == ProxyFault::ExchangeTexts {
            if is_next_message {
                std::mem::swap(&mut victim.body, &mut event.body);
            }
            self.withheld.push(push);
            return if is_next_message { std::mem::take(&mut self.withheld) } else { Vec::new() };
        } else if push.previous_seq == victim.seq {
            push.previous_seq = self.withheld[0].previous_seq;
        }
        vec![push]
    }
}
