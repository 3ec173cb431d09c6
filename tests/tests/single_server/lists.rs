//! Tests that lists follow the conversations, for agents and for a program that keeps a copy.

use frontdesk_client::Transport;
use frontdesk_proto::v1::{AgentStatus, WatchInbox, server_frame::Frame};
use frontdesk_tests::server::TestServer;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn lists_follow_a_conversation_until_it_is_erased() {
    let server = TestServer::start().await;
    let supervisor = server.supervisor().await;
    let colleague = server.caller(&server.sign_in(&server.agent_account(0)).await.token);
    let mut agent = server.connect_staff(Transport::Grpc, &server.supervisor_account()).await;
    agent.request_or_panic(WatchInbox { enabled: true, ..Default::default() }).await;
    let (_visitor, id) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    let find_change = |frame: &Frame| match frame {
        Frame::Inbox(push) => push.changed_at,
        _ => None,
    };
    agent.wait_for_push("the lists change", find_change).await;
    let views = colleague.call_json("ListViews", json!({})).await;
    assert_eq!(views["views"][1]["unresolvedCount"], 1, "{views}");
    for (caller, messages) in [(&supervisor, 1), (&colleague, 0)] {
        let list = caller.wait_for_list(json!({ "includeMessages": true }), 1).await;
        assert_eq!(list.conversations[0].messages.len(), messages);
    }

    agent.set_status(AgentStatus::Online).await;
    agent.wait_for_offer_and_accept(&id).await;
    supervisor.wait_for_list(json!({ "assignee": "me" }), 1).await;
    assert_eq!(colleague.call_json("ListConversations", json!({})).await, json!({}));
    agent.set_status(AgentStatus::Away).await;
    agent.resolve_conversation(&id).await;
    let _second_chat = server.start_chat(Transport::WebSocketJson, "Hi").await;
    colleague.wait_for_list(json!({}), 2).await;
    let token = colleague.wait_for_list(json!({ "pageSize": 1 }), 1).await.next_page_token;
    let second_page = colleague.wait_for_list(json!({ "pageToken": token }), 1).await;
    assert_eq!(second_page.conversations[0].conversation_id, id);
    let other_list = json!({ "pageToken": token, "queue": "general" });
    let rejection = colleague.call_over_http("ListConversations", other_list).await;
    assert!(rejection.status == 400 && rejection.body_text().contains("belongs to another list"));

    let copy = supervisor.wait_for_list(json!({ "changedSince": "1970-01-01T00:00:00Z" }), 2).await;
    supervisor.call_json("RemoveConversation", json!({ "conversationId": id })).await;
    let changes = supervisor.wait_for_list(json!({ "changedSince": copy.next_changed_since }), 1);
    assert!(changes.await.conversations[0].erased);
    assert_eq!(supervisor.wait_for_list(json!({}), 1).await.total_size, 1);
}
