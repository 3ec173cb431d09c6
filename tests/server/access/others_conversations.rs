//! Tests each way on which an agent reads a resolved conversation: the audit log and the queue
//! limit.

use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{Cursor, GetHistory, Hello, StartConversation, Subscribe};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::{new_message, new_uuid};
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread")]
async fn agents_reads_are_logged_and_can_be_limited_to_own_queues() {
    let server = TestServer::start().await;
    let token = server.request_visitor_token().await.token;
    let id = new_uuid();
    let mut visitor = server.connect_with_token(Transport::Grpc, &token).await;
    let start = StartConversation {
        conversation_id: id.clone(),
        visitor_name: "Zora".into(),
        first_message: Some(new_message("", "Zora here")),
        ..StartConversation::default()
    };
    let visitor_id = visitor.request_or_panic(start).await.visitor.expect("no visitor").id;
    let file = server.caller(&token).upload_file(&id, "Zora.txt", b"text").await;
    let file: Value = file.parse_json_body();
    visitor.resolve_conversation(&id).await;

    let agent = server.caller(&server.sign_in(&server.agent_account(0)).await.token);
    let finds = async |method: &str, request: Value| {
        agent.call_over_http(method, request).await.body_text().contains("Zora")
    };
    wait_until("the index has the chat", || async {
        let is_indexed = finds("SearchConversations", json!({})).await;
        (is_indexed && finds("ListCustomers", json!({})).await).then_some(())
    })
    .await;
    let read_on_each_way = async || {
        let mut connection = server.connect_with_token(Transport::Grpc, &agent.token).await;
        let cursor = Cursor { conversation_id: id.clone(), ..Cursor::default() };
        let token = agent.token.clone();
        let resume_cursors = vec![cursor.clone()];
        let hello = Request::Hello(Hello { token, resume_cursors, ..Hello::default() });
        let mut resumed = server.connect_without_hello(Transport::Grpc).await;
        let history = GetHistory { conversation_id: id.clone(), ..GetHistory::default() };
        let subscribe = Subscribe { cursor: Some(cursor) };
        let transcript = format!("/v1/conversations/{id}/transcript");
        [
            finds("SearchConversations", json!({ "text": "Zora" })).await,
            finds("ListCustomers", json!({ "query": "Zora" })).await,
            finds("GetCustomer", json!({ "customerId": visitor_id })).await,
            format!("{:?}", resumed.request_reply(hello).await).contains("Zora"),
            connection.request_reply(Request::Subscribe(subscribe)).await.is_ok(),
            connection.request_reply(Request::GetHistory(history)).await.is_ok(),
            server.http_client().get_with_token(&agent.token, &transcript).await.status == 200,
            agent.download_file(file["id"].as_str().expect("no file")).await.status == 200,
        ]
    };
    assert_eq!(read_on_each_way().await, [true; 8]);
    let log =
        server.supervisor().await.call_json("ListAuditEntries", json!({ "actor": "Alex" })).await;
    let entries = log["entries"].as_array().expect("no entries");
    let expected = "search list_customers read_customer watch read_conversation \
                    download_transcript download_file";
    for action in expected.split_whitespace() {
        assert!(entries.iter().any(|entry| entry["action"] == action), "{action}: {log}");
    }
    assert!(!log.to_string().contains("Zora"), "{log}");

    for (is_limited, queue, may_read) in
        [(false, "sales", true), (true, "general", true), (true, "sales", false)]
    {
        server.apply_document(&format!(
            "limit_agents_to_own_queues: {is_limited}\n\
             agents: [{{ email: agent@demo.example, name: Alex, queues: [{queue}] }}]"
        ));
        assert_eq!(read_on_each_way().await, [may_read; 8], "{is_limited} {queue}");
    }

    // The owner drops hidden hits, so only the page token would show that the index has found them.
    let _second_chat = server.start_chat(Transport::Grpc, "Zora again").await;
    let supervisor = server.supervisor().await;
    let search = json!({ "text": "Zora", "pageSize": 1 });
    wait_until("the index has both chats", || async {
        let found = supervisor.call_json("SearchConversations", search.clone()).await;
        found["nextPageToken"].is_string().then_some(())
    })
    .await;
    let found = agent.call_json("SearchConversations", search).await;
    assert!(found["nextPageToken"].is_null(), "{found}");
}
