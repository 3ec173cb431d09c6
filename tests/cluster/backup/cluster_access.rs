//! Gives the test access to a cluster as its visitors, agents and supervisors have it.

use frontdesk_client::{ClientSession, ClientSessionSettings, Transport};
use frontdesk_proto::v1::AgentStatus;
use frontdesk_tests::gateway::TestGateway;
use serde_json::Value;

pub(super) fn open_session(gateway: &TestGateway, token: &str) -> ClientSession {
    let address = gateway.gateway_address();
    let transport = Transport::WebSocketProtobuf;
    ClientSession::new(ClientSessionSettings::new(address, transport, token.to_owned()))
}

pub(super) async fn connect_online_agent(gateway: &TestGateway) -> ClientSession {
    let mut agent = open_session(gateway, &gateway.sign_in(&gateway.agent_account(0)).await.token);
    agent.set_status(AgentStatus::Online).await.expect("the agent cannot go online");
    agent
}

/// All events as the staff see them, and the original bytes.
pub(super) async fn download_transcript(
    gateway: &TestGateway,
    token: &str,
    conversation_id: &str,
) -> (Vec<Value>, Vec<u8>) {
    let path = format!("/v1/conversations/{conversation_id}/transcript?format=json");
    let answer = gateway.http_client().get_with_token(token, &path).await.expect_ok();
    let transcript: Value = answer.parse_json_body();
    let events = transcript["events"].as_array().expect("the transcript has no events");
    (events.clone(), answer.body.to_vec())
}
