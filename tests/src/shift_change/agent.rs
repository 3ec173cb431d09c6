//! An agent of a shift. It accepts every offer and resolves each chat after a while.

use super::assignment_record::ShiftRecord;
use frontdesk_client::{
    ClientSession, ClientSessionSettings, GatewayAddress, SessionUpdate, Transport,
};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AcceptOffer, AgentStatus, ConversationPhase, ConversationState, ErrorCode, ListConversations,
    ResolveConversation, SetStatus,
};
use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

const MAX_IDLE_WAIT: Duration = Duration::from_secs(3_600);

struct ShiftAgent {
    agent_number: usize,
    session: ClientSession,
    handling_time: Duration,
    shift_record: Arc<ShiftRecord>,
    /// Resolving time of each chat, in order.
    resolve_times: VecDeque<(Instant, String)>,
    /// Chats that the agent has not asked to resolve yet.
    open_chats: Vec<String>,
    resolve_requests: HashMap<u32, String>,
}

pub(super) async fn run_shift_agent(
    mut addresses: Vec<GatewayAddress>,
    agent_number: usize,
    token: String,
    handling_time: Duration,
    shift_record: Arc<ShiftRecord>,
    mut end_receiver: watch::Receiver<bool>,
) {
    // Half of the agents start at each gateway.
    let count = addresses.len();
    addresses.rotate_left(agent_number % count);
    let first_address = addresses.remove(0);
    let mut settings =
        ClientSessionSettings::new(first_address, Transport::WebSocketProtobuf, token);
    settings.addresses.extend(addresses);
    let mut agent = ShiftAgent {
        agent_number,
        session: ClientSession::new(settings),
        handling_time,
        shift_record,
        resolve_times: VecDeque::new(),
        open_chats: Vec::new(),
        resolve_requests: HashMap::new(),
    };
    agent.submit_request(Request::SetStatus(SetStatus {
        status: AgentStatus::Online.into(),
        reason: String::new(),
    }));
    loop {
        let next_resolve = agent
            .resolve_times
            .front()
            .map_or_else(|| Instant::now() + MAX_IDLE_WAIT, |(resolve_at, _)| *resolve_at);
        tokio::select! {
            _ = end_receiver.wait_for(|has_ended| *has_ended) => return,
            () = sleep_until(next_resolve) => agent.resolve_due_chats(),
            incoming = agent.session.next_update() => match incoming {
                Ok(incoming) => agent.handle_incoming(incoming),
                Err(e) => {
                    agent.shift_record.record_error(format!("the session of agent {agent_number} ended: {e}"));
                    return;
                }
            }
        }
    }
}

impl ShiftAgent {
    /// An agent never reaches the session's limit for open requests.
    fn submit_request(&mut self, request: Request) -> u32 {
        self.session.queue_request(request).expect("the agent has too many open requests")
    }

    fn handle_incoming(&mut self, incoming: SessionUpdate) {
        match incoming {
            // Accept offers that arrived while the connection was down.
            SessionUpdate::Connected(_) => {
                self.submit_request(Request::ListConversations(ListConversations::default()));
            }
            SessionUpdate::Push(frame) => {
                if let Frame::Offer(offer) = *frame {
                    let (conversation_id, offer_id) = (offer.conversation_id, offer.offer_id);
                    self.submit_request(Request::AcceptOffer(AcceptOffer {
                        conversation_id,
                        offer_id,
                    }));
                }
            }
            SessionUpdate::Answer { id, frame } => self.handle_answer(id, *frame),
            SessionUpdate::OrderViolation { conversation, violation } => {
                self.shift_record.record_error(format!("{conversation}: {violation:?}"));
            }
            SessionUpdate::Event(_)
            | SessionUpdate::RetryScheduled { .. }
            | SessionUpdate::SubscriptionRefused { .. }
            | SessionUpdate::Disconnected(_) => {}
        }
    }

    fn handle_answer(&mut self, request_id: u32, frame: Frame) {
        match frame {
            Frame::Conversation(state) => self.handle_conversation_state(&state),
            Frame::ConversationList(list) => {
                list.conversations.iter().for_each(|state| self.handle_conversation_state(state));
            }
            Frame::Done(_) => {
                if let Some(conversation) = self.resolve_requests.remove(&request_id) {
                    self.shift_record.record_resolved(self.agent_number, &conversation);
                    self.session.unfollow_conversation(&conversation);
                }
            }
            // The offer has expired in the meantime.
            Frame::Error(error) if error.code() == ErrorCode::FailedPrecondition => {}
            Frame::Error(error) => {
                self.shift_record.record_error(format!(
                    "agent {} got an error: {}",
                    self.agent_number, error.message
                ));
            }
            _ => {}
        }
    }

    fn handle_conversation_state(&mut self, state: &ConversationState) {
        let conversation = &state.conversation_id;
        match state.phase() {
            ConversationPhase::Offered => {
                if let Some(offer) = &state.offer {
                    let (conversation_id, offer_id) =
                        (conversation.clone(), offer.offer_id.clone());
                    self.submit_request(Request::AcceptOffer(AcceptOffer {
                        conversation_id,
                        offer_id,
                    }));
                }
            }
            ConversationPhase::Assigned if !self.open_chats.contains(conversation) => {
                if self.resolve_requests.values().any(|resolving_id| resolving_id == conversation) {
                    return;
                }
                self.open_chats.push(conversation.clone());
                self.shift_record.record_assignment(
                    self.agent_number,
                    conversation,
                    self.open_chats.len(),
                );
                self.resolve_times
                    .push_back((Instant::now() + self.handling_time, conversation.clone()));
            }
            _ => {}
        }
    }

    fn resolve_due_chats(&mut self) {
        let now = Instant::now();
        while self.resolve_times.front().is_some_and(|(resolve_at, _)| *resolve_at <= now) {
            let Some((_, conversation_id)) = self.resolve_times.pop_front() else { return };
            self.open_chats.retain(|open_id| *open_id != conversation_id);
            let resolve = ResolveConversation { conversation_id: conversation_id.clone() };
            let request_id = self.submit_request(Request::Resolve(resolve));
            self.resolve_requests.insert(request_id, conversation_id);
        }
    }
}
