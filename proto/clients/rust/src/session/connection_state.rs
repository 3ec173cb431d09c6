//! The state of a session's open connection and of its next one.

use crate::connection::GatewayConnection;
use crate::disconnect::DisconnectReason;
use crate::token_client::TokenError;
use frontdesk_schema::v1::client_frame::Request;
use frontdesk_schema::v1::{ServerBatch, Token};
use futures::future::BoxFuture;
use tokio::time::Instant;

/// A connection that has had its Welcome.
pub(super) struct OpenConnection {
    pub(super) halves: GatewayConnection,
    /// Something was handed to the sender and not yet flushed.
    pub(super) needs_flush: bool,
}

/// An entry in the queue of frames to send.
pub(super) enum OutgoingItem {
    /// The id of a pending request.
    Request(u32),
    /// A request that is sent once and never repeated.
    BestEffortRequest(Box<Request>),
}

pub(super) enum NextConnection {
    NotNeeded,
    DueAt(Instant),
    SigningIn(BoxFuture<'static, Result<Token, TokenError>>),
    Opening(BoxFuture<'static, Result<WelcomedConnection, DisconnectReason>>),
}

pub(super) struct WelcomedConnection {
    pub(super) connection: GatewayConnection,
    /// Begins with the Welcome.
    pub(super) first_batch: ServerBatch,
    /// The conversations whose cursors the Hello had.
    pub(super) resumed_ids: Vec<String>,
    /// The previous connection was still open when the Hello was written.
    pub(super) has_overlapped: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SessionTokenState {
    Usable,
    /// The session must sign in before it connects again.
    Stale,
    /// The session has signed in again, and no gateway has accepted the new token yet.
    Untried,
}
