//! Frontdesk over WebSocket with Protobuf. Visitors start conversations and agents accept them
//! before the first measured message.

use super::unanswered_messages::UnansweredMessages;
use super::{AdapterEvent, SystemAdapter, SystemConnection, SystemConnectionError};
use crate::message_label::MessageLabel;
use frontdesk_client::{GatewayAddress, GatewayConnection, TokenClient, Transport};
use frontdesk_loadtest::message_payload::ChatSide;
use frontdesk_loadtest::test_accounts::{StaffLogin, TestAccounts};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AcceptOffer, AgentStatus, ClientBatch, ClientFrame, Error, Event, Hello, Participant,
    ParticipantKind, Pong, SendMessage, ServerFrame, SetStatus, StartConversation,
};
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use uuid::Uuid;

/// The protocol allows no more frames in a batch.
const MAX_FRAMES_PER_BATCH: usize = 64;

pub struct FrontdeskAdapter {
    gateways: Vec<GatewayAddress>,
    opened_connections: AtomicUsize,
    tokens: TokenClient,
    accounts: TestAccounts,
    agent_logins: Vec<StaffLogin>,
    pair_conversations: Arc<PairConversationIds>,
    message_bytes: usize,
}

impl FrontdeskAdapter {
    /// `gateways` must not be empty; connections are spread over them in turn. `agent_logins` must
    /// contain one login for each agent.
    pub fn new(
        gateways: Vec<GatewayAddress>,
        accounts: TestAccounts,
        agent_logins: Vec<StaffLogin>,
        pairs: u32,
        message_bytes: usize,
    ) -> Result<Self, SystemConnectionError> {
        Ok(Self {
            tokens: TokenClient::new(gateways.first().ok_or(SystemConnectionError::NoGateway)?)?,
            gateways,
            opened_connections: AtomicUsize::new(0),
            accounts,
            agent_logins,
            pair_conversations: Arc::new(PairConversationIds::new(pairs)),
            message_bytes,
        })
    }
}

impl SystemAdapter for FrontdeskAdapter {
    type Connection = FrontdeskConnection;

    /// Frontdesk decides which agent gets which conversation, so an agent's pairs are not used.
    async fn connect(
        &self,
        side: ChatSide,
        agent: usize,
        pairs: &[u32],
    ) -> Result<FrontdeskConnection, SystemConnectionError> {
        let (participant_kind, issued, first_request) = match side {
            ChatSide::Agent => {
                let StaffLogin { email, password } = &self.agent_logins[agent];
                let issued = self.tokens.sign_in(&self.accounts.site, email, password).await?;
                let online =
                    SetStatus { status: AgentStatus::Online.into(), reason: String::new() };
                (ParticipantKind::Agent, issued, Request::SetStatus(online))
            }
            ChatSide::Visitor => {
                let issued = self.tokens.issue_visitor_token(&self.accounts.site_key).await?;
                let conversation_id =
                    self.pair_conversations.conversation_ids[pairs[0] as usize].clone();
                let start = StartConversation { conversation_id, ..StartConversation::default() };
                (ParticipantKind::Visitor, issued, Request::Start(start))
            }
        };
        let client_program = concat!("frontdesk-rivals/", env!("CARGO_PKG_VERSION")).to_owned();
        let hello = Hello { token: issued.token, resume_cursors: Vec::new(), client_program };
        let connection_number = self.opened_connections.fetch_add(1, Ordering::Relaxed);
        let gateway = &self.gateways[connection_number % self.gateways.len()];
        let connection =
            GatewayConnection::open_with_hello(Transport::WebSocketProtobuf, gateway, hello)
                .await?;
        let mut connection = FrontdeskConnection {
            connection,
            participant_kind,
            pair_conversations: self.pair_conversations.clone(),
            unanswered: UnansweredMessages::default(),
            queued_frames: vec![ClientFrame { id: 0, request: Some(first_request) }],
            message_bytes: self.message_bytes,
        };
        connection.flush_messages().await?;
        Ok(connection)
    }
}

/// The conversation ids of all pairs, chosen by the client.
struct PairConversationIds {
    conversation_ids: Vec<String>,
    pair_by_conversation_id: HashMap<String, u32>,
}

impl PairConversationIds {
    fn new(pairs: u32) -> Self {
        let ids: Vec<String> = (0..pairs).map(|_| Uuid::now_v7().to_string()).collect();
        Self {
            pair_by_conversation_id: ids.iter().cloned().zip(0..).collect(),
            conversation_ids: ids,
        }
    }
}

pub struct FrontdeskConnection {
    connection: GatewayConnection,
    participant_kind: ParticipantKind,
    pair_conversations: Arc<PairConversationIds>,
    unanswered: UnansweredMessages,
    queued_frames: Vec<ClientFrame>,
    message_bytes: usize,
}

impl FrontdeskConnection {
    fn handle_server_frame(
        &mut self,
        ServerFrame { id, frame }: ServerFrame,
    ) -> Result<Option<AdapterEvent>, SystemConnectionError> {
        match frame {
            Some(Frame::Event(push)) => {
                Ok(push.event.and_then(|event| self.event_to_adapter_event(&event)))
            }
            Some(Frame::Sent(_)) => {
                let (pair, number) = self.unanswered.take_answered_message(id)?;
                Ok(Some(AdapterEvent::MessageAcknowledged { pair, number }))
            }
            Some(Frame::Offer(offer)) => {
                let (conversation_id, offer_id) = (offer.conversation_id, offer.offer_id);
                self.queue_request(Request::AcceptOffer(AcceptOffer { conversation_id, offer_id }));
                Ok(None)
            }
            Some(Frame::Ping(_)) => {
                self.queue_request(Request::Pong(Pong {}));
                Ok(None)
            }
            Some(Frame::Error(Error { message, .. })) if id == 0 => {
                // Frontdesk repeats offers by itself. Any other failure shows when a pair does not
                // become ready.
                eprintln!("Frontdesk refused a request: {message}");
                Ok(None)
            }
            Some(Frame::Error(Error { message, .. })) => {
                Err(SystemConnectionError::Refused(message))
            }
            _ => Ok(None),
        }
    }

    fn event_to_adapter_event(&self, pushed_event: &Event) -> Option<AdapterEvent> {
        let pair =
            *self.pair_conversations.pair_by_conversation_id.get(&pushed_event.conversation_id)?;
        let is_own = |by: &Participant| by.kind() == self.participant_kind;
        match pushed_event.body.as_ref()? {
            Body::Assigned(_) => Some(AdapterEvent::PairReady { pair }),
            // The server also sends users their own messages. They are not deliveries.
            Body::Message(_) if pushed_event.by.as_ref().is_some_and(is_own) => None,
            Body::Message(message) => Some(AdapterEvent::MessageReceived {
                pair,
                label: MessageLabel::parse_message_text(&message.text, self.message_bytes),
            }),
            _ => None,
        }
    }

    /// Sends a request whose answer does not matter.
    fn queue_request(&mut self, request: Request) {
        self.queued_frames.push(ClientFrame { id: 0, request: Some(request) });
    }
}

impl SystemConnection for FrontdeskConnection {
    fn queue_message(&mut self, pair: u32, number: u32, text: String) {
        let id = self.unanswered.assign_request_id(pair, number);
        let send = SendMessage {
            conversation_id: self.pair_conversations.conversation_ids[pair as usize].clone(),
            client_msg_id: format!("{number:x}"),
            text,
            ..SendMessage::default()
        };
        self.queued_frames.push(ClientFrame { id, request: Some(Request::Send(send)) });
    }

    async fn flush_messages(&mut self) -> Result<(), SystemConnectionError> {
        while !self.queued_frames.is_empty() {
            let rest =
                self.queued_frames.split_off(self.queued_frames.len().min(MAX_FRAMES_PER_BATCH));
            let frames = std::mem::replace(&mut self.queued_frames, rest);
            self.connection.sender.send_batch(&ClientBatch { frames }).await?;
        }
        Ok(())
    }

    async fn receive_events(
        &mut self,
        events: &mut Vec<AdapterEvent>,
    ) -> Result<(), SystemConnectionError> {
        for frame in self.connection.receiver.receive_batch().await?.frames {
            events.extend(self.handle_server_frame(frame)?);
        }
        Ok(())
    }
}
