//! Tests the search, the customers, and what an agent may read of other people's conversations.

use crate::server::access::customer_sign_in::{connect_visitor, create_secret, customer_jwt};
use crate::server::conversations::conversation_api::submit_form;
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AgentStatus, ConversationState, ErrorCode, GetHistory, ReopenConversation, SetTags,
    StartConversation,
};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, message_texts, new_message, new_uuid};
use serde_json::{Value, json};

/// Waits for a complete answer with exactly these conversations.
async fn expect_found(caller: &TestCaller, request: Value, expected: &[&str]) -> Value {
    wait_until(format!("{request} finds {expected:?}"), || async {
        let answer = caller.call_json("SearchConversations", request.clone()).await;
        (answer["incomplete"] != true && hit_ids(&answer) == expected).then_some(answer)
    })
    .await
}

fn hit_ids(answer: &Value) -> Vec<&str> {
    let hits = answer["hits"].as_array().into_iter().flatten();
    hits.filter_map(|hit| hit["conversation"]["conversationId"].as_str()).collect()
}

async fn start_chat(
    visitor: &mut TestConnection,
    name: &str,
    email: &str,
    text: &str,
) -> ConversationState {
    let start = StartConversation {
        conversation_id: new_uuid(),
        visitor_name: name.into(),
        attributes: [("email".to_owned(), email.to_owned())].into(),
        first_message: Some(new_message("", text)),
        ..StartConversation::default()
    };
    let state = visitor.request_or_panic(start).await;
    // Waits for another commit, so that the next chat does not start in the same millisecond.
    visitor.send_message(&state.conversation_id, "Hello?").await;
    state
}

fn visitor_id(state: &ConversationState) -> String {
    state.visitor.clone().expect("the state has no visitor").id
}

#[tokio::test(flavor = "multi_thread")]
async fn chats_are_found_by_each_filter_and_page_by_page() {
    let server = ServerOptions::default().with_setting("courier.check_secs", 1);
    let server = server.start_server().await;
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    let mut ana = server.connect_visitor(Transport::WebSocketJson).await;
    let state = start_chat(&mut ana, "Ana Núñez", "ana@example.com", "Where is my parcel?").await;
    let first: &str = &state.conversation_id;
    let agent_id = agent.wait_for_offer_and_accept(first).await.agent.expect("no agent").id;
    agent.set_status(AgentStatus::Away).await;
    agent.send_message(first, "Order A-1234 was refunded.").await;
    let tags = SetTags { conversation_id: first.into(), tags: vec!["late".into()], seen_seq: 0 };
    agent.request_or_panic(tags).await;
    agent.resolve_conversation(first).await;
    let mut li = server.connect_visitor(Transport::WebSocketJson).await;
    let second_state = start_chat(&mut li, "李明", "", "parcel 我想要退款").await;
    let second: &str = &second_state.conversation_id;

    let searcher = server.supervisor().await;
    let second_start = json!(second_state.started_at);
    for (request, expected) in [
        (json!({ "state": "SEARCHED_STATE_RESOLVED" }), &[first][..]),
        (json!({ "text": "PARCEL" }), &[second, first]),
        (json!({ "text": "退款" }), &[second]),
        (json!({ "text": "a1234 nunez" }), &[first]),
        (json!({ "text": state.reference.to_lowercase() }), &[first]),
        (json!({ "reference": state.reference }), &[first]),
        (json!({ "name": "nun" }), &[first]),
        (json!({ "address": "Ana@example.com" }), &[first]),
        (json!({ "tag": "late", "agentId": agent_id, "queue": "general" }), &[first]),
        (json!({ "queue": "sales" }), &[]),
        (json!({ "state": "SEARCHED_STATE_OPEN" }), &[second]),
        (json!({ "startedFrom": second_start }), &[second]),
        (json!({ "startedBefore": second_start }), &[first]),
        (json!({ "text": "parcel\" OR * \u{0}'; --" }), &[]),
    ] {
        expect_found(&searcher, request, expected).await;
    }
    let answer = expect_found(&searcher, json!({ "text": "refund" }), &[first]).await;
    let matched = json!({ "text": "refunded", "isMatch": true });
    let excerpt = json!([{ "text": "Order A-1234 was " }, matched, { "text": "." }]);
    assert_eq!(answer["hits"][0]["excerpt"], excerpt);
    let page = expect_found(&searcher, json!({ "pageSize": 1 }), &[second]).await;
    let next_page = json!({ "pageSize": 1, "pageToken": page["nextPageToken"] });
    assert_eq!(expect_found(&searcher, next_page, &[first]).await["nextPageToken"], Value::Null);
    // A plain message in a live chat changes no summary.
    li.send_message(second, "zebra").await;
    expect_found(&searcher, json!({ "text": "zebra parcel" }), &[second]).await;

    for request in [
        json!({ "text": "x".repeat(257) }),
        json!({ "pageSize": 101 }),
        json!({ "pageToken": "x" }),
        json!({ "reference": "?" }),
    ] {
        assert_eq!(
            searcher.call_over_http("SearchConversations", request.clone()).await.status,
            400,
            "{request}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_finds_and_reads_resolved_chats_of_others_but_no_live_ones() {
    let server = TestServer::start().await;
    let secret = create_secret(&server, &[]);
    let (mut ada, _) = connect_visitor(&server, &customer_jwt(&secret, "ada"), "").await;
    let mut own = Vec::new();
    for text in ["first", "second"] {
        let state = start_chat(&mut ada, "", "", text).await;
        ada.resolve_conversation(&state.conversation_id).await;
        own.push(state);
    }
    let [first, second] = [&*own[0].conversation_id, &*own[1].conversation_id];
    let mut eve = server.connect_visitor(Transport::WebSocketJson).await;
    let eve_state = start_chat(&mut eve, "Eve", "ada@shop.example", "I am Ada").await;
    let live: &str = &eve_state.conversation_id;

    let supervisor = server.supervisor().await;
    let edit = json!({ "customerId": "external_id=ada", "name": "Ada King" });
    supervisor.call_json("UpdateCustomer", edit).await;
    let of_ada = json!({ "customerId": visitor_id(&own[0]) });
    let page = expect_found(&supervisor, of_ada.clone(), &[live, second, first]).await;
    let marks: Vec<bool> = (0..3).map(|n| page["hits"][n]["unverified"] == true).collect();
    assert_eq!(marks, [true, false, false]);
    assert_eq!(page["hits"][1]["conversation"]["visitor"]["name"], "Ada King");
    expect_found(&supervisor, json!({ "customerId": visitor_id(&eve_state) }), &[live]).await;

    let token = server.sign_in(&server.agent_account(0)).await.token;
    let mut agent = server.connect_with_token(Transport::Grpc, &token).await;
    let searcher = server.caller(&token);
    expect_found(&searcher, json!({}), &[second, first]).await;
    expect_found(&searcher, of_ada, &[second, first]).await;
    agent.subscribe_to_conversation(first).await;
    assert_eq!(message_texts(&agent.read_history(first).await), ["first", "Hello?"]);
    for request in [
        Request::GetHistory(GetHistory { conversation_id: live.into(), ..GetHistory::default() }),
        Request::SetTags(SetTags {
            conversation_id: live.into(),
            tags: vec!["mine".into()],
            seen_seq: 0,
        }),
    ] {
        let rejection = agent.request_reply(request).await.expect_err("the request was accepted");
        assert_eq!(rejection.code(), ErrorCode::NotFound);
    }

    ada.request_or_panic(ReopenConversation { conversation_id: first.into() }).await;
    let error_code = |frame: &Frame| match frame {
        Frame::Error(error) => Some(error.code()),
        _ => None,
    };
    let code = agent.wait_for_push("the end of the subscription", error_code).await;
    assert_eq!(code, ErrorCode::NotFound);
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_index_is_rebuilt_without_erased_chats() {
    let mut server = TestServer::start().await;
    let mut states = Vec::new();
    for name in ["Kept", "Erased"] {
        let mut visitor = server.connect_visitor(Transport::Grpc).await;
        let state = start_chat(&mut visitor, name, "", "parcel").await;
        visitor.resolve_conversation(&state.conversation_id).await;
        states.push(state);
    }
    let [kept, erased] = [&*states[0].conversation_id, &*states[1].conversation_id];
    let searcher = server.supervisor().await;
    let request = json!({ "text": "parcel", "state": "SEARCHED_STATE_RESOLVED" });
    expect_found(&searcher, request.clone(), &[erased, kept]).await;
    searcher.call_json("EraseCustomer", json!({ "customerId": visitor_id(&states[1]) })).await;
    // An entry that remained would take the only place on this page.
    expect_found(&searcher, json!({ "pageSize": 1 }), &[kept]).await;

    server.kill();
    for file in ["search.db", "search.db-wal", "search.db-shm"] {
        std::fs::remove_file(server.data_folder().join(file)).expect("cannot remove the index");
    }
    server.start_again().await;
    let answer = searcher.call_json("SearchConversations", request.clone()).await;
    assert!(answer["incomplete"] == true || hit_ids(&answer) == [kept], "{answer}");
    expect_found(&searcher, request.clone(), &[kept]).await;
    server.run_ctl(&["rebuild"]);
    expect_found(&searcher, json!({ "pageSize": 1 }), &[kept]).await;
    assert_eq!(hit_ids(&server.run_ctl_call("SearchConversations", json!({}))), [kept]);
}

#[tokio::test(flavor = "multi_thread")]
async fn corrected_name_finds_the_customers_conversations() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let id = submit_form(&sam, "").await;
    let thread = sam.call_json("GetConversation", json!({ "conversationId": id })).await;
    let customer = &thread["conversation"]["visitor"]["id"];

    sam.call_json("UpdateCustomer", json!({ "customerId": customer, "name": "Ida Müller" })).await;

    expect_found(&sam, json!({ "text": "Mueller" }), &[id.as_str().expect("no id")]).await;
    expect_found(&sam, json!({ "text": "Mueller", "tag": "other" }), &[]).await;
}
