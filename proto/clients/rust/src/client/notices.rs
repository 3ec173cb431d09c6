//! Hands out what a client receives besides the events of its chats.

use super::{Client, ClientError};
use crate::v1::server_frame::Frame;
use crate::v1::{SendMessage, Welcome};
use std::sync::Arc;
use tokio::sync::broadcast::{self, error::RecvError};

/// News that is not an event of a chat. A program may ignore all notices.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum ClientNotice {
    /// The client has a new connection.
    Connected(Arc<Welcome>),
    /// The connection is lost for this reason, and the client will try again.
    Disconnected(String),
    /// A push, such as an offer, a queue position or a typing hint.
    Push(Box<Frame>),
    /// The server has rejected a message that an earlier process left in the storage.
    StoredMessageRejected(Box<SendMessage>, ClientError),
    /// The reader fell behind by more than 256 notices, and this many were dropped.
    Missed(u64),
}

/// The notices of a client, from [`Client::notices`].
#[derive(Debug)]
pub struct ClientNotices {
    client: Client,
    receiver: broadcast::Receiver<ClientNotice>,
}

impl ClientNotices {
    pub(super) fn new(client: Client, receiver: broadcast::Receiver<ClientNotice>) -> Self {
        Self { client, receiver }
    }

    /// Waits for the next notice. Safe to cancel.
    ///
    /// # Errors
    ///
    /// Fails when the client has given up for good.
    pub async fn next(&mut self) -> Result<ClientNotice, ClientError> {
        match self.receiver.recv().await {
            Ok(notice) => Ok(notice),
            Err(RecvError::Lagged(count)) => Ok(ClientNotice::Missed(count)),
            Err(RecvError::Closed) => Err(self.client.end_reason()),
        }
    }
}
