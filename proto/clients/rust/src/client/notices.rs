//! The kinds of news that a client receives besides the events of its chats.

use super::ClientError;
use crate::v1::server_frame::Frame;
use crate::v1::{SendMessage, Welcome};
use std::sync::Arc;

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
