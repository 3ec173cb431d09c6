//! Clients that connect from a chosen loopback address. Unlike the other test clients, they return
//! each refusal instead of panicking or trying again.

mod live_connection;
mod network_client;
mod rejection;

pub(crate) use live_connection::LiveConnection;
pub(crate) use network_client::{NetworkClient, grpc_message, read_response};
pub(crate) use rejection::Rejection;

use crate::test_connection::{new_message, new_uuid};
use frontdesk_proto::v1::StartConversation;

pub(crate) fn new_chat_request(first_message: &str) -> StartConversation {
    StartConversation {
        conversation_id: new_uuid(),
        first_message: Some(new_message("", first_message)),
        ..StartConversation::default()
    }
}
