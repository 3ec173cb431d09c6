//! Tests the calls that create and change conversations.

use frontdesk_client::Transport;
use frontdesk_proto::v1::{AgentStatus, ErrorCode};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{new_message, new_uuid};
use serde_json::{Value, json};

pub(crate) async fn sign_in_agent(server: &TestServer, number: usize) -> (TestCaller, String) {
    let token = server.sign_in(&server.agent_account(number)).await;
    (server.caller(&token.token), token.subject.expect("the token names nobody").id)
}

pub(crate) async fn submit_form(caller: &TestCaller, request_id: &str) -> Value {
    let kind = "FIRST_MESSAGE_KIND_FORM";
    let customer = json!({ "email": "ada@customer.test" });
    let form = json!({ "kind": kind, "customer": customer, "text": "Hi", "requestId": request_id });
    caller.call_json("CreateConversation", form).await["conversationId"].take()
}

pub(crate) async fn expect_rejection(
    caller: &TestCaller,
    method: &str,
    request: &Value,
    words: &str,
) {
    let answer = caller.call_over_http(method, request.clone()).await;
    let text = answer.body_text();
    assert!(answer.status.is_client_error() && text.contains(words), "{method}: {text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn one_of_two_picks_wins_and_an_unseen_note_holds_the_reply_back() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    let (alex, _) = sign_in_agent(&server, 0).await;
    let (kim, _) = sign_in_agent(&server, 1).await;
    let id = submit_form(&alex, "one").await;
    assert_eq!(submit_form(&alex, "one").await, id);
    let it = json!({ "conversationId": id });
    let picks = [&alex, &kim].map(|agent| agent.call_over_http("PickConversation", it.clone()));
    let picks = futures::future::join_all(picks).await;
    assert!(matches!([0, 1].map(|n| picks[n].status.as_u16()), [200, 409] | [409, 200]));

    let resolved = alex.call_json("ResolveConversation", it.clone()).await;
    assert_eq!(resolved["visitor"]["name"], "ada@customer.test");
    let note = kim.call_json("CreateNote", json!({ "conversationId": id, "text": "Wait" })).await;
    assert_eq!(alex.call_json("ReopenConversation", it).await["assignee"], resolved["assignee"]);
    let reply = |seen: &Value| json!({ "conversationId": id, "text": "Yes", "seenSeq": seen });
    expect_rejection(&alex, "CreateMessage", &reply(&resolved["headSeq"]), "unseen_messages").await;
    alex.call_json("CreateMessage", reply(&note["seq"])).await;

    let page = alex.call_json("ListEvents", json!({ "conversationId": id, "pageSize": 2 })).await;
    let next = |id: Value| json!({ "conversationId": id, "pageToken": page["nextPageToken"] });
    assert_eq!(alex.call_json("ListEvents", next(id)).await["events"][0]["seq"], 3);
    expect_rejection(&alex, "ListEvents", &next(submit_form(&alex, "").await), "page_token").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn changes_respect_capacity_accounts_and_queues() {
    let server = TestServer::start().await;
    let configure_alex = |more: &str| {
        let alex = format!("{{ email: agent@demo.example, name: Alex, capacity: 1, {more} }}");
        server.apply_document(&format!("limit_agents_to_own_queues: true\nagents: [{alex}]"));
    };
    configure_alex("queues: [sales]");
    let sam = server.supervisor().await;
    let (alex, alex_id) = sign_in_agent(&server, 0).await;
    let forms = [submit_form(&sam, "").await, submit_form(&sam, "").await];
    let (_ada, first) = server.start_chat(Transport::Grpc, "one").await;
    let (_bob, second) = server.start_chat(Transport::Grpc, "two").await;
    let first = json!(first);
    let second = json!(second);
    for method in ["GetConversation", "PickConversation", "ResolveConversation", "CreateMessage"] {
        for id in [&forms[0], &first] {
            expect_rejection(&alex, method, &json!({ "conversationId": id }), "NOT_FOUND").await;
        }
    }

    let kind = "FIRST_MESSAGE_KIND_EMAIL";
    let customer = json!({ "email": "eve@customer.test" });
    let email = json!({ "kind": kind, "customer": customer, "text": "Hi" });
    sam.call_json("CreateConversation", email.clone()).await;
    let written = alex.call_json("CreateConversation", email).await;
    let edit = json!({ "customerId": written["visitor"]["id"], "note": "Mine" });
    expect_rejection(&alex, "UpdateCustomer", &edit, "ask a supervisor").await;

    let to_alex = |id: &Value| json!({ "conversationId": id, "agentId": alex_id });
    expect_rejection(&sam, "AssignConversation", &to_alex(&first), "PRECONDITION").await;
    sam.call_json("AssignConversation", to_alex(&forms[0])).await;
    let mut connection = server.connect_with_token(Transport::Grpc, &alex.token).await;
    let reply = new_message(forms[1].as_str().unwrap(), "Mine");
    assert_eq!(connection.request_rejection(reply).await, ErrorCode::NotFound);
    connection.set_status(AgentStatus::Online).await;
    sam.call_json("AssignConversation", to_alex(&first)).await;
    expect_rejection(&sam, "AssignConversation", &to_alex(&second), "PRECONDITION").await;

    let batch = json!({ "conversationIds": forms, "update": { "addTags": ["late"] } });
    let results = alex.call_json("BatchUpdateConversations", batch).await["results"].take();
    assert_eq!(results[0], json!({ "conversationId": forms[0] }));
    assert_eq!(results[1]["error"]["code"], "ERROR_CODE_NOT_FOUND");
    let snoozed = alex.call_json("SnoozeConversation", json!({ "conversationId": forms[0] })).await;
    assert_eq!(snoozed["tags"], json!(["late"]));

    configure_alex("disabled: true");
    expect_rejection(&sam, "AssignConversation", &to_alex(&forms[1]), "disabled").await;
    let to_nobody = json!({ "conversationId": forms[1], "agentId": new_uuid() });
    expect_rejection(&sam, "AssignConversation", &to_nobody, "not found: agent").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn conversation_of_a_disabled_assignee_goes_to_an_online_colleague() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    let (alex, _) = sign_in_agent(&server, 0).await;
    let (kim, _) = sign_in_agent(&server, 1).await;
    let id = submit_form(&alex, "").await;
    alex.call_json("PickConversation", json!({ "conversationId": id })).await;
    let mut connection = server.connect_with_token(Transport::Grpc, &kim.token).await;
    connection.set_status(AgentStatus::Online).await;

    server.apply_document(
        "queues: [{ name: general, round_robin_limit: 1 }]\n\
         agents: [{ email: agent@demo.example, name: Alex, disabled: true }]",
    );
    let mine = kim.wait_for_list(json!({ "assignee": "me" }), 1).await;
    assert_eq!(json!(mine.conversations[0].conversation_id), id);
}

#[tokio::test(flavor = "multi_thread")]
async fn known_request_id_with_other_content_is_a_conflict() {
    let server = TestServer::start().await;
    let (alex, _) = sign_in_agent(&server, 0).await;
    let id = submit_form(&alex, "").await;
    let room = alex.call_json("EnsureRoom", json!({ "name": "All" })).await;
    let customer = json!({ "email": "bob@customer.test" });

    for (method, mut request) in [
        ("CreateConversation", json!({ "kind": "FIRST_MESSAGE_KIND_FORM", "customer": customer })),
        ("CreateMessage", json!({ "conversationId": id })),
        ("CreateNote", json!({ "conversationId": id })),
        ("PostToRoom", json!({ "roomId": room["roomId"] })),
    ] {
        request["requestId"] = method.into();
        let card = "Card 4111111111111111";
        for (text, status) in [(card, 200), ("Another text", 409), (card, 200)] {
            request["text"] = text.into();
            let answer = alex.call_over_http(method, request.clone()).await;
            assert_eq!(answer.status.as_u16(), status, "{method}: {}", answer.body_text());
        }
    }
}
