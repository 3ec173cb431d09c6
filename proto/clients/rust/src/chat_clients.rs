//! What visitors and agents do, in their words: each call waits for its answer
//! and is repeated by the session until there is one.

use super::codec::Transport;
use super::gateway_address::GatewayAddress;
use super::session::{ClientSession, ClientSessionSettings, RequestError, SessionUpdate};
use super::token_client::{TokenClient, TokenError};
use super::typed_request::TypedRequest;
use frontdesk_schema::v1::server_frame::Frame;
use frontdesk_schema::v1::{
    AcceptOffer, AddNote, AgentState, AgentStatus, CloseConversation, ConversationState, Cursor,
    EventPush, GetHistory, History, OfferPush, RateConversation, SendMessage, Sent, SetStatus,
    StartConversation, Subscribe, TransferConversation, transfer_conversation,
};
use std::ops::ControlFlow;
use uuid::Uuid;

/// Events of one page of history.
const HISTORY_PAGE_EVENTS: u32 = 200;

fn unexpected_answer_error(frame: &Frame) -> RequestError {
    RequestError::UnexpectedAnswer(format!("{frame:?}").chars().take(200).collect())
}

impl ClientSession {
    /// Has a request carried out, as [`ClientSession::send_request`] does; gives its answer.
    pub async fn send_typed_request<R: TypedRequest>(
        &mut self,
        request: R,
    ) -> Result<R::Answer, RequestError> {
        R::parse_answer(self.send_request(request.into_request()).await?)
            .map_err(|frame| unexpected_answer_error(&frame))
    }

    /// Sends a message; a repeat under the same `client_msg_id` is appended once.
    pub async fn send_message(
        &mut self,
        conversation: &str,
        client_msg_id: &str,
        text: &str,
    ) -> Result<Sent, RequestError> {
        self.send_typed_request(SendMessage {
            conversation_id: conversation.to_owned(),
            client_msg_id: client_msg_id.to_owned(),
            text: text.to_owned(),
            attachment_ids: Vec::new(),
            previous_client_msg_id: String::new(),
        })
        .await
    }

    /// Ends a conversation.
    pub async fn close_conversation(&mut self, conversation: &str) -> Result<(), RequestError> {
        let conversation_id = conversation.to_owned();
        self.send_typed_request(CloseConversation { conversation_id }).await.map(drop)
    }

    /// Follows a conversation from the last event seen.
    pub async fn follow_conversation(
        &mut self,
        conversation: &str,
    ) -> Result<ConversationState, RequestError> {
        let seq = self.last_seen_seq(conversation);
        let cursor = Cursor { conversation_id: conversation.to_owned(), seq, event_at: None };
        self.send_typed_request(Subscribe { cursor: Some(cursor) }).await
    }

    /// One page of events after a seq.
    pub async fn read_events_after(
        &mut self,
        conversation: &str,
        after_seq: u32,
    ) -> Result<History, RequestError> {
        self.read_event_page(conversation, after_seq, false).await
    }

    /// The page of events before a seq, or the last one (0); in rising order too.
    pub async fn read_events_before(
        &mut self,
        conversation: &str,
        before_seq: u32,
    ) -> Result<History, RequestError> {
        self.read_event_page(conversation, before_seq, true).await
    }

    async fn read_event_page(
        &mut self,
        conversation: &str,
        from_seq: u32,
        backwards: bool,
    ) -> Result<History, RequestError> {
        let conversation_id = conversation.to_owned();
        self.send_typed_request(GetHistory {
            conversation_id,
            after_seq: from_seq,
            limit: HISTORY_PAGE_EVENTS,
            backwards,
        })
        .await
    }

    /// Waits for the next event; what else comes in stays for later.
    pub async fn next_event(&mut self) -> Result<EventPush, RequestError> {
        self.wait_for_update(|incoming| match incoming {
            SessionUpdate::Event(push) => ControlFlow::Break(*push),
            other => ControlFlow::Continue(other),
        })
        .await
    }
}

/// A visitor.
pub struct VisitorClient {
    /// The visitor's session: it receives events and sends all other requests.
    pub session: ClientSession,
}

impl VisitorClient {
    /// A new visitor; connects when first used.
    pub async fn new(
        address: &GatewayAddress,
        transport: Transport,
        tokens: &TokenClient,
        site_key: &str,
    ) -> Result<Self, TokenError> {
        let token = tokens.issue_visitor_token(site_key).await?.token;
        let settings = ClientSessionSettings::new(address.clone(), transport, token);
        Ok(Self { session: ClientSession::new(settings) })
    }

    /// Opens a conversation under an id of its own, so that repeats open one.
    pub async fn start_conversation(
        &mut self,
        queue: &str,
    ) -> Result<ConversationState, RequestError> {
        self.session
            .send_typed_request(StartConversation {
                conversation_id: Uuid::now_v7().to_string(),
                queue: queue.to_owned(),
                ..StartConversation::default()
            })
            .await
    }

    /// Rates a conversation, 1–5.
    pub async fn rate_conversation(
        &mut self,
        conversation: &str,
        score: u32,
    ) -> Result<(), RequestError> {
        let rate = RateConversation {
            conversation_id: conversation.to_owned(),
            score,
            comment: String::new(),
        };
        self.session.send_typed_request(rate).await.map(drop)
    }
}

/// An agent or supervisor.
pub struct AgentClient {
    /// The agent's session: it receives events and sends all other requests.
    pub session: ClientSession,
}

impl AgentClient {
    /// Signs in; connects when first used.
    pub async fn new(
        address: &GatewayAddress,
        transport: Transport,
        tokens: &TokenClient,
        (site, email, password): (&str, &str, &str),
    ) -> Result<Self, TokenError> {
        let token = tokens.sign_in(site, email, password).await?.token;
        let settings = ClientSessionSettings::new(address.clone(), transport, token);
        Ok(Self { session: ClientSession::new(settings) })
    }

    /// Sets the status.
    pub async fn set_status(&mut self, status: AgentStatus) -> Result<AgentState, RequestError> {
        self.session
            .send_typed_request(SetStatus { status: status.into(), reason: String::new() })
            .await
    }

    /// Waits for an offer; what else comes in stays for later.
    pub async fn next_offer(&mut self) -> Result<OfferPush, RequestError> {
        self.session
            .wait_for_update(|incoming| match incoming {
                SessionUpdate::Push(frame) => match *frame {
                    Frame::Offer(offer) => ControlFlow::Break(offer),
                    other => ControlFlow::Continue(SessionUpdate::Push(Box::new(other))),
                },
                other => ControlFlow::Continue(other),
            })
            .await
    }

    /// Takes an offered conversation.
    pub async fn accept_offer(
        &mut self,
        offer: &OfferPush,
    ) -> Result<ConversationState, RequestError> {
        let accept = AcceptOffer {
            conversation_id: offer.conversation_id.clone(),
            offer_id: offer.offer_id.clone(),
        };
        self.session.send_typed_request(accept).await
    }

    /// Adds a private note; a repeat under the same `client_msg_id` adds it once.
    pub async fn add_note(
        &mut self,
        conversation: &str,
        client_msg_id: &str,
        text: &str,
    ) -> Result<Sent, RequestError> {
        self.session
            .send_typed_request(AddNote {
                conversation_id: conversation.to_owned(),
                client_msg_id: client_msg_id.to_owned(),
                text: text.to_owned(),
                ..AddNote::default()
            })
            .await
    }

    /// Hands a conversation over, with a note for the next agent.
    pub async fn transfer_conversation(
        &mut self,
        conversation: &str,
        target: transfer_conversation::Target,
        note: &str,
    ) -> Result<(), RequestError> {
        let transfer = TransferConversation {
            conversation_id: conversation.to_owned(),
            target: Some(target),
            note: note.to_owned(),
            warm: false,
        };
        self.session.send_typed_request(transfer).await.map(drop)
    }
}
