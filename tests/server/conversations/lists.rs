//! Tests that lists follow the conversations, for agents and for a program that keeps a copy.

use frontdesk_client::Transport;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_proto::v1::{AgentStatus, ListPush, WatchInbox, server_frame::Frame};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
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

fn watch_everything() -> WatchInbox {
    let list = json!({ "listId": 7, "query": { "state": "LISTED_STATE_OPEN" } });
    let request = json!({ "enabled": true, "views": true, "alerts": true, "lists": [list] });
    serde_json::from_value(request).expect("the request does not fit the schema")
}

fn select_list(is_wanted: fn(&ListPush) -> bool) -> impl Fn(&Frame) -> Option<ListPush> {
    move |frame| match frame {
        Frame::List(push) if is_wanted(push) => Some(push.clone()),
        _ => None,
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn pushed_list_loses_rows_that_the_agent_may_no_longer_see() {
    let server = TestServer::start().await;
    let account = server.agent_account(0);
    let mut agent = server.connect_staff(Transport::WebSocketJson, &account).await;
    agent.request_or_panic(watch_everything()).await;
    let has_removal = select_list(|push| !push.removed_ids.is_empty());

    let (_visitor, id) = server.start_chat(Transport::Grpc, "Hello").await;
    let push = agent.wait_for_push("the new row", select_list(|push| push.total_size == 1)).await;
    assert_eq!((push.list_id, push.is_snapshot), (7, false));
    assert_eq!(push.rows[0].conversation.as_ref().unwrap().conversation_id, id);

    let mut colleague = server.connect_supervisor(Transport::Grpc).await;
    colleague.set_status(AgentStatus::Online).await;
    colleague.wait_for_offer_and_accept(&id).await;
    assert_eq!(agent.wait_for_push("the chat is private", &has_removal).await.removed_ids, [id]);

    colleague.set_status(AgentStatus::Away).await;
    let _second_chat = server.start_chat(Transport::Grpc, "Hi").await;
    let has_second_chat = select_list(|push| {
        push.rows.iter().filter_map(|row| row.conversation.as_ref()).any(|row| row.preview == "Hi")
    });
    agent.wait_for_push("the second row", has_second_chat).await;
    let limited = json!({
        "limit_agents_to_own_queues": true,
        "queues": [{ "name": "sales" }],
        "agents": [{ "email": account.email, "name": "Alice", "queues": ["sales"] }],
    });
    server.apply_document(&limited.to_string());
    assert_eq!(agent.wait_for_close().await, u32::from(CloseCode::AccessChanged.as_u16()));

    let mut agent = server.connect_staff(Transport::WebSocketJson, &account).await;
    agent.request_or_panic(watch_everything()).await;
    let push = agent.wait_for_push("the new list", select_list(|push| push.is_snapshot)).await;
    assert_eq!((push.rows.len(), push.total_size), (0, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn new_shared_view_is_pushed_and_then_only_its_count() {
    let server = TestServer::start().await;
    let mut agent = server.connect_staff(Transport::Grpc, &server.agent_account(0)).await;
    agent.request_or_panic(watch_everything()).await;
    let select_count = |count: u32| {
        move |frame: &Frame| match frame {
            Frame::Views(push) if push.unresolved_counts.get(5) == Some(&count) => {
                Some(push.views.len())
            }
            _ => None,
        }
    };

    let view = json!({ "name": "General", "shared": true, "query": { "queue": "general" } });
    server.supervisor().await.call_json("CreateView", view).await;
    assert_eq!(agent.wait_for_push("the new view", select_count(0)).await, 6);

    let _chat = server.start_chat(Transport::Grpc, "Hello").await;
    assert_eq!(agent.wait_for_push("the new count", select_count(1)).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn answered_chat_moves_behind_one_that_waits() {
    let server =
        ServerOptions::default().with_setting("courier.check_secs", 1).start_server().await;
    let supervisor = server.supervisor().await;
    let mut agent = server.connect_supervisor(Transport::Grpc).await;
    agent.set_status(AgentStatus::Online).await;
    let (mut visitor, first) = server.start_chat(Transport::Grpc, "Where is my parcel?").await;
    agent.wait_for_offer_and_accept(&first).await;
    agent.send_message(&first, "One moment, please.").await;
    visitor.send_message(&first, "It is order 4711.").await;
    let (_second_visitor, second) = server.start_chat(Transport::Grpc, "And mine?").await;

    agent.send_message(&first, "It comes today.").await;

    wait_until("the unanswered chat comes first", || async {
        let list = supervisor.wait_for_list(json!({ "order": "LIST_ORDER_WAITING" }), 2).await;
        (list.conversations[0].conversation_id == second).then_some(())
    })
    .await;
}
