//! Tests that a call with a misspelt field or an invalid document is refused and changes nothing.

use frontdesk_client::Transport;
use frontdesk_proto::v1::Error;
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::message_texts;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn rejected_call_names_its_field_and_changes_nothing() {
    let server = TestServer::start().await;
    let mut visitor = server.connect_visitor(Transport::Grpc).await;
    let chat = visitor.start_conversation("Keep this").await;
    let supervisor = server.supervisor().await;
    let visitor_id = chat.visitor.unwrap_or_default().id;
    let configuration = supervisor.call_json("GetConfiguration", json!({})).await;
    let invalid_document = "title: New\nqueues: [{ name: a, slots_per_chat: 500 }]";
    for (method, request, field) in [
        ("EraseCustomer", json!({ "customerId": visitor_id, "dryrun": true }), "dryrun"),
        ("ApplyConfiguration", json!({ "document": "title: New", "dry-run": true }), "dry-run"),
        ("ApplyConfiguration", json!({ "document": invalid_document }), "queues"),
        ("TryRules", json!({ "document": invalid_document }), "queues"),
        ("CreateApiKey", json!({ "bot": "Bot", "scope": ["API_KEY_SCOPE_READ"] }), "scope"),
        ("CreateApiKey", json!({ "bot": "Bot", "scopes": ["READ"] }), "scopes"),
        ("SearchConversations", json!({ "tags": "late" }), "tags"),
        (
            "CreateMessage",
            json!({ "conversationId": chat.conversation_id, "requestId": "~again:1" }),
            "request",
        ),
    ] {
        let answer = supervisor.call_over_http(method, request).await;
        assert_eq!(answer.status, 400, "{method}: {}", answer.body_text());
        let error: Error = answer.parse_json_body();
        assert!(error.problems.iter().any(|problem| problem.field.starts_with(field)), "{error:?}");
    }
    assert_eq!(message_texts(&visitor.read_history(&chat.conversation_id).await), ["Keep this"]);
    assert_eq!(supervisor.call_json("GetConfiguration", json!({})).await, configuration);
    assert_eq!(supervisor.call_json("ListApiKeys", json!({})).await, json!({}));
}
