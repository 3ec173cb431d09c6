//! A connection that heals itself. It reconnects with full-jitter back-off as the close codes say,
//! resumes every conversation from the last event seen, repeats unanswered requests in order under
//! the same ids, repeats what was refused for the moment, renews its token, and follows Reconnect.
//!
//! A session is a value driven by its owner through [`ClientSession::next_update`]: no task
//! and no channel of its own. Events come out once and in order; a breach of
//! their order is handed out too. Requests that were under way together may be
//! carried out in another order when one of them had to be repeated.

mod connection;
mod frame_handling;
mod next_connection;
mod pending_requests;
mod requests;

use super::codec::{BatchLimits, Transport};
use super::disconnect::DisconnectReason;
use super::event_order::{EventOrderTracker, EventOrderViolation};
use super::gateway_address::GatewayAddress;
use super::login::Login;
use super::reconnect_backoff::ReconnectBackoff;
use super::token_client::TokenError;
use connection::{OpenConnection, OutgoingItem};
use frontdesk_schema::v1::client_frame::Request;
use frontdesk_schema::v1::server_frame::Frame;
use frontdesk_schema::v1::{Cursor, Error, EventPush, Welcome};
use next_connection::{NextConnection, SessionTokenState};
use pending_requests::{PendingRequests, RequestInitiator};
use std::collections::{HashMap, VecDeque};
use std::future::poll_fn;
use std::ops::ControlFlow;
use std::pin::Pin;
use std::time::Duration;
use tokio::time::{Instant, Sleep};

/// The longest wait for one thing, reconnecting included.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// What may come in during one such wait.
const MAX_SKIPPED_UPDATES: usize = 100_000;
/// Conversations that are remembered as forgotten: events may still be on
/// their way for a moment.
const MAX_UNFOLLOWED_CONVERSATIONS: usize = 256;

/// Whom to connect to, as whom and how.
#[derive(Debug, Clone)]
pub struct ClientSessionSettings {
    /// Gateways; each new connection goes to the next one. At least one.
    pub addresses: Vec<GatewayAddress>,
    /// How the connection is carried.
    pub transport: Transport,
    /// The token; refreshed in band before it ends.
    pub token: String,
    /// Gets a new token when the server refuses this one or cannot extend it. Without a login, the
    /// session gives up then.
    pub login: Option<Login>,
    /// Name and version of the program, at most 100 bytes.
    pub client_program: String,
    /// Requests that may be under way.
    pub max_pending_requests: usize,
}

impl ClientSessionSettings {
    /// With the defaults of this crate.
    pub fn new(address: GatewayAddress, transport: Transport, token: String) -> Self {
        Self {
            addresses: vec![address],
            transport,
            token,
            login: None,
            client_program: concat!("frontdesk-client/", env!("CARGO_PKG_VERSION")).to_owned(),
            max_pending_requests: 16_384,
        }
    }

    /// Signs in, and keeps the login for later tokens. An anonymous visitor stays the same person
    /// with `previous_token`; it is empty for everybody else.
    pub async fn sign_in(
        address: GatewayAddress,
        transport: Transport,
        login: Login,
        previous_token: &str,
    ) -> Result<Self, TokenError> {
        let token =
            next_connection::fetch_token(&address, transport, &login, previous_token).await?;
        Ok(Self { login: Some(login), ..Self::new(address, transport, token.token) })
    }
}

/// Events and replies that a session hands to its user.
#[derive(Debug)]
pub enum SessionUpdate {
    /// A new connection is open; conversations go on from their cursors.
    Connected(Box<Welcome>),
    /// An event, once and in order.
    Event(Box<EventPush>),
    /// The server broke the order of a conversation's events. It is healed.
    OrderViolation {
        /// The conversation.
        conversation: String,
        /// What was wrong.
        violation: EventOrderViolation,
    },
    /// The final answer to a request: a reply, or an error that is not retried.
    Answer {
        /// As [`ClientSession::queue_request`] returned it.
        id: u32,
        /// What was answered.
        frame: Box<Frame>,
    },
    /// A request was refused for the moment and will be repeated.
    RetryScheduled {
        /// As [`ClientSession::queue_request`] returned it.
        id: u32,
        /// The error.
        error: Error,
    },
    /// A conversation is followed no longer: the server refuses for good.
    SubscriptionRefused {
        /// The conversation.
        conversation: String,
        /// Why.
        error: Error,
    },
    /// Any other push, or the answer to the session's own refresh of its token.
    Push(Box<Frame>),
    /// The connection is gone or could not be opened; another try follows.
    Disconnected(String),
}

/// Why a session has given up. It stays so.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ClientSessionError {
    /// The server ended it with a code that forbids coming back.
    #[error(transparent)]
    Disconnected(#[from] DisconnectReason),
    /// The token has ended, and the server refuses the login for good.
    #[error("{0}")]
    SignIn(String),
    /// A request cannot be written in the transport's format.
    #[error(transparent)]
    Encode(#[from] super::codec::FrameEncodeError),
}

/// Too many requests are under way.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("too many unanswered requests")]
pub struct TooManyRequestsError;

/// Why a request has no good answer.
#[derive(Debug, Clone, thiserror::Error)]
pub enum RequestError {
    /// The session has given up.
    #[error(transparent)]
    Session(#[from] ClientSessionError),
    /// The server refuses for good.
    #[error("refused: {} ({:?})", .0.message, .0.code())]
    Refused(Box<Error>),
    /// Another kind of answer than the protocol says.
    #[error("unexpected answer: {0}")]
    UnexpectedAnswer(String),
    /// Too many requests are under way.
    #[error(transparent)]
    TooManyRequests(#[from] TooManyRequestsError),
    /// No answer came in time.
    #[error("no answer within {0:?}")]
    Timeout(Duration),
    /// Too much came in meanwhile.
    #[error("more than {0} things came in before the answer")]
    TooManyUpdates(usize),
}

/// One person's client.
pub struct ClientSession {
    settings: ClientSessionSettings,
    connection: Option<Box<OpenConnection>>,
    next_connection: NextConnection,
    failure: Option<Box<ClientSessionError>>,
    token_state: SessionTokenState,
    timer: Pin<Box<Sleep>>,
    /// When the timer fires.
    timer_fires_at: Instant,
    backoff: ReconnectBackoff,
    pending_requests: PendingRequests,
    event_trackers: HashMap<String, EventOrderTracker>,
    unfollowed_conversations: VecDeque<String>,
    outgoing_items: VecDeque<OutgoingItem>,
    updates: VecDeque<SessionUpdate>,
    /// What a wait for something else has passed over.
    skipped_updates: VecDeque<SessionUpdate>,
    batch_limits: BatchLimits,
    ping_interval: Duration,
    last_received_at: Instant,
    /// When to look whether the server is silent.
    silence_check_at: Instant,
    /// The server's clock at the Welcome, since the Unix epoch.
    server_time_at_welcome: Option<(Duration, Instant)>,
    token_refresh_at: Option<Instant>,
    next_address_index: usize,
    welcome_count: u32,
}

impl ClientSession {
    /// A session that connects when it is first driven.
    ///
    /// # Panics
    ///
    /// Panics without any address, or outside a runtime.
    pub fn new(settings: ClientSessionSettings) -> Self {
        assert!(!settings.addresses.is_empty(), "a session needs a gateway");
        let now = Instant::now();
        Self {
            connection: None,
            next_connection: NextConnection::DueAt(now),
            failure: None,
            token_state: SessionTokenState::Usable,
            timer: Box::pin(tokio::time::sleep_until(now)),
            timer_fires_at: now,
            backoff: ReconnectBackoff::default(),
            pending_requests: PendingRequests::new(settings.max_pending_requests),
            event_trackers: HashMap::new(),
            unfollowed_conversations: VecDeque::new(),
            outgoing_items: VecDeque::new(),
            updates: VecDeque::new(),
            skipped_updates: VecDeque::new(),
            batch_limits: BatchLimits::default(),
            ping_interval: Duration::from_secs(25),
            last_received_at: now,
            silence_check_at: now,
            server_time_at_welcome: None,
            token_refresh_at: None,
            next_address_index: 0,
            welcome_count: 0,
            settings,
        }
    }

    /// How often it has been welcomed.
    pub fn welcome_count(&self) -> u32 {
        self.welcome_count
    }

    /// The present token.
    pub fn token(&self) -> &str {
        &self.settings.token
    }

    /// Requests without a final answer.
    pub fn pending_request_count(&self) -> usize {
        self.pending_requests.len()
    }

    /// Whether [`ClientSession::queue_request`] would refuse.
    pub fn has_too_many_requests(&self) -> bool {
        self.pending_requests.len() >= self.settings.max_pending_requests
    }

    /// The last event seen of a conversation; 0 for none.
    pub fn last_seen_seq(&self, conversation: &str) -> u32 {
        self.event_trackers.get(conversation).map_or(0, EventOrderTracker::last_seen_seq)
    }

    /// The position from which a conversation is resumed.
    pub fn cursor_after_last_event(&self, conversation: &str) -> Cursor {
        let tracker = self.event_trackers.get(conversation);
        Cursor {
            conversation_id: conversation.to_owned(),
            seq: tracker.map_or(0, EventOrderTracker::last_seen_seq),
            event_at: tracker.and_then(EventOrderTracker::last_event_time),
        }
    }

    /// Queues a request; [`ClientSession::next_update`] sends it and repeats it until there
    /// is an answer, handed out under the id given here.
    pub fn queue_request(&mut self, request: Request) -> Result<u32, TooManyRequestsError> {
        let subscribe = match &request {
            Request::Subscribe(subscribe) => subscribe.cursor.clone(),
            _ => None,
        };
        let id = self
            .pending_requests
            .add_request(request, RequestInitiator::User)
            .ok_or(TooManyRequestsError)?;
        if let Some(cursor) = subscribe {
            let tracker = self.event_trackers.entry(cursor.conversation_id).or_default();
            tracker.start_resubscription(cursor.seq);
            tracker.set_last_event_time(cursor.event_at);
        }
        self.queue_item_if_connected(OutgoingItem::Request(id));
        Ok(id)
    }

    /// Queues what is worth nothing later (typing): never repeated, never
    /// answered, dropped without a connection or when too much waits.
    pub fn queue_best_effort_request(&mut self, request: Request) {
        if self.outgoing_items.len() < self.settings.max_pending_requests {
            self.queue_item_if_connected(OutgoingItem::BestEffortRequest(Box::new(request)));
        }
    }

    /// Stops following a conversation, so that a reconnect does not resume it. The session drops
    /// its further events, unless the server sends the conversation again from its first event.
    pub fn unfollow_conversation(&mut self, conversation: &str) {
        if self.event_trackers.remove(conversation).is_some() {
            if self.unfollowed_conversations.len() == MAX_UNFOLLOWED_CONVERSATIONS {
                self.unfollowed_conversations.pop_front();
            }
            self.unfollowed_conversations.push_back(conversation.to_owned());
        }
    }

    /// Loses the connection as if the network had broken, and comes back as
    /// after any other loss. Without a connection nothing happens.
    pub fn drop_connection_and_reconnect(&mut self) {
        if self.connection.is_some() || matches!(self.next_connection, NextConnection::Opening(_)) {
            self.next_connection = NextConnection::NotNeeded;
            self.handle_disconnect(&DisconnectReason::ConnectionLost("on purpose".into()));
        }
    }

    /// The next thing that comes in. Drives the connection; safe to cancel.
    pub async fn next_update(&mut self) -> Result<SessionUpdate, ClientSessionError> {
        self.restore_skipped_updates();
        poll_fn(|cx| self.poll_update(cx)).await
    }

    /// The next thing that has come in already, without touching the network.
    pub fn next_buffered_update(&mut self) -> Option<SessionUpdate> {
        self.restore_skipped_updates();
        self.updates.pop_front()
    }

    /// Has a request carried out, however often it takes; what else comes in
    /// stays for [`ClientSession::next_update`].
    pub async fn send_request(&mut self, request: Request) -> Result<Frame, RequestError> {
        let id = self.queue_request(request)?;
        self.wait_for_update(|incoming| match incoming {
            SessionUpdate::Answer { id: answered_id, frame } if answered_id == id => {
                ControlFlow::Break(match *frame {
                    Frame::Error(error) => Err(RequestError::Refused(Box::new(error))),
                    frame => Ok(frame),
                })
            }
            other => ControlFlow::Continue(other),
        })
        .await?
    }

    /// Waits until `pick` breaks off; what it lets pass stays for [`ClientSession::next_update`],
    /// in order. Safe to cancel.
    pub async fn wait_for_update<T>(
        &mut self,
        mut pick: impl FnMut(SessionUpdate) -> ControlFlow<T, SessionUpdate>,
    ) -> Result<T, RequestError> {
        self.restore_skipped_updates();
        let picking = async {
            loop {
                match pick(poll_fn(|cx| self.poll_update(cx)).await?) {
                    ControlFlow::Break(picked) => return Ok(picked),
                    ControlFlow::Continue(_)
                        if self.skipped_updates.len() >= MAX_SKIPPED_UPDATES =>
                    {
                        return Err(RequestError::TooManyUpdates(MAX_SKIPPED_UPDATES));
                    }
                    ControlFlow::Continue(other) => self.skipped_updates.push_back(other),
                }
            }
        };
        let picked = tokio::time::timeout(REQUEST_TIMEOUT, picking).await;
        self.restore_skipped_updates();
        picked.unwrap_or(Err(RequestError::Timeout(REQUEST_TIMEOUT)))
    }

    /// What was set aside comes before what is in the inbox.
    fn restore_skipped_updates(&mut self) {
        if !self.skipped_updates.is_empty() {
            self.skipped_updates.append(&mut self.updates);
            std::mem::swap(&mut self.skipped_updates, &mut self.updates);
        }
    }
}
