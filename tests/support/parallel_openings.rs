//! Tries to exceed a visitor's limit of open conversations with parallel requests.

use crate::gateway::TestGateway;
use crate::test_connection::{TestConnection, new_uuid};
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{ErrorCode, ReopenConversation, StartConversation};

/// From the documentation of `StartConversation`.
const MAX_OPEN_CONVERSATIONS: usize = 5;
const CONNECTION_COUNT: usize = 16;

/// Starts and reopens conversations through all these gateways at once.
pub async fn check_open_conversation_limit(gateways: &[TestGateway]) {
    let token = gateways[0].request_visitor_token().await.token;
    let mut connections = Vec::new();
    for gateway in gateways.iter().cycle().take(CONNECTION_COUNT) {
        connections.push(gateway.connect_with_token(Transport::WebSocketProtobuf, &token).await);
    }

    let mut resolved = Vec::new();
    for _ in 0..2 {
        let ids: Vec<String> = connections.iter().map(|_| new_uuid()).collect();
        let start = |conversation_id| {
            Request::Start(StartConversation { conversation_id, ..Default::default() })
        };
        let started = open_in_parallel(&mut connections, ids, start).await;
        assert_eq!(started.len(), MAX_OPEN_CONVERSATIONS, "parallel starts");
        for (connection, id) in connections.iter_mut().zip(&started) {
            connection.resolve_conversation(id).await;
        }
        resolved.extend(started);
    }

    let reopen = |conversation_id| Request::Reopen(ReopenConversation { conversation_id });
    let reopened = open_in_parallel(&mut connections, resolved, reopen).await;
    assert_eq!(reopened.len(), MAX_OPEN_CONVERSATIONS, "parallel reopenings");
}

/// Sends one request on each connection before it reads any reply. Returns the accepted ids.
async fn open_in_parallel(
    connections: &mut [TestConnection],
    ids: Vec<String>,
    build_request: impl Fn(String) -> Request,
) -> Vec<String> {
    let mut sent = Vec::new();
    for (connection, id) in connections.iter_mut().zip(ids) {
        sent.push((connection.send_request(build_request(id.clone())).await, connection, id));
    }
    let mut opened = Vec::new();
    for (request_id, connection, id) in sent {
        match connection.wait_for_reply(request_id).await {
            Ok(_) => opened.push(id),
            Err(error) => assert_eq!(error.code(), ErrorCode::FailedPrecondition, "{error:?}"),
        }
    }
    opened
}
