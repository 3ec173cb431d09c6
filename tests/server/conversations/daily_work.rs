//! Tests notes, files of first messages, renamed tags and own canned replies.

use crate::server::conversations::conversation_api::{
    expect_rejection, sign_in_agent, submit_form,
};
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::new_message;
use serde_json::{Value, json};

async fn upload_text_file(caller: &TestCaller, conversation: &str) -> String {
    let file: Value = caller.upload_file(conversation, "margin.txt", b"42").await.parse_json_body();
    file["id"].as_str().expect("the upload has failed").to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn only_its_author_edits_a_note_and_removal_takes_edits_and_files() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let (alex, _) = sign_in_agent(&server, 0).await;
    let id = submit_form(&alex, "").await;
    let it = json!({ "conversationId": id });
    let file = upload_text_file(&alex, id.as_str().expect("no id")).await;
    let note = json!({ "conversationId": id, "attachmentIds": [file] });
    let seq = alex.call_json("CreateNote", note).await["seq"].to_string();

    let edit = json!({ "conversationId": id, "seq": seq, "text": "Card 4242424242424242" });
    expect_rejection(&sam, "UpdateNote", &edit, "NOT_FOUND").await;
    alex.call_json("UpdateNote", edit).await;
    let filter = json!({ "action": "edit_note", "actor": "Alex" });
    assert_eq!(sam.call_json("ListAuditEntries", filter).await["entries"][0]["subject"], id);

    let thread = alex.call_json("GetConversation", it.clone()).await;
    assert!(thread.to_string().contains("Card XXXXXXXXXXXX4242"));
    for with_notes in [false, true] {
        let customer = &thread["conversation"]["visitor"]["id"];
        let request = json!({ "customerId": customer, "includeNotes": with_notes });
        let export = server.run_ctl(&["call", "ExportCustomer", &request.to_string()]);
        assert_eq!(export.contains("margin.txt"), with_notes);
    }

    sam.call_json("RemoveMessage", json!({ "conversationId": id, "seq": seq })).await;
    assert!(!alex.call_json("ListEvents", it).await.to_string().contains("Card X"));
    assert_eq!(alex.download_file(&file).await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_message_takes_only_its_authors_unsent_files() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let (alex, _) = sign_in_agent(&server, 0).await;
    let file = upload_text_file(&alex, "new").await;
    let customer = json!({ "externalId": "ada" });
    let kind = "FIRST_MESSAGE_KIND_WIDGET";
    let first =
        json!({ "kind": kind, "customer": customer, "text": "Hi", "attachmentIds": [file] });

    expect_rejection(&sam, "CreateConversation", &first, "NOT_FOUND").await;
    let id = alex.call_json("CreateConversation", first.clone()).await["conversationId"].take();

    let events = alex.call_json("ListEvents", json!({ "conversationId": id })).await;
    assert!(events.to_string().contains(&file));
    assert_eq!(sam.download_file(&file).await.body_text(), "42");
    expect_rejection(&alex, "CreateConversation", &first, "NOT_FOUND").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn merged_tag_changes_in_conversations_and_views() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let open = submit_form(&sam, "").await;
    let resolved = submit_form(&sam, "").await;
    sam.call_json("ResolveConversation", json!({ "conversationId": resolved })).await;
    for (id, tags) in [(open, json!(["refnd", "refund"])), (resolved, json!(["refnd"]))] {
        sam.call_json("UpdateConversation", json!({ "conversationId": id, "addTags": tags })).await;
    }
    let misspelt = json!({ "tags": ["refnd"] });
    sam.call_json("CreateView", json!({ "name": "Money", "query": misspelt })).await;
    let before = sam.wait_for_list(misspelt, 2).await;
    assert_eq!(sam.call_json("ListTags", json!({})).await, json!({ "tags": ["refnd", "refund"] }));

    let answer = sam.call_json("RenameTag", json!({ "tag": "refnd", "newTag": "refund" })).await;

    assert_eq!(answer, json!({ "changedCount": 2 }));
    let merged = sam.wait_for_list(json!({ "tags": ["refund"] }), 2).await;
    assert!(merged.conversations.iter().all(|state| state.tags == ["refund"]));
    for (old, new) in before.conversations.iter().zip(&merged.conversations) {
        assert_eq!(old.last_event_at, new.last_event_at, "a renamed tag is no activity");
    }
    assert!(sam.call_json("ListViews", json!({})).await.to_string().contains("refund"));
}

#[tokio::test(flavor = "multi_thread")]
async fn canned_reply_belongs_to_its_author() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let (alex, _) = sign_in_agent(&server, 0).await;
    let mut reply = json!({ "replyId": "a", "name": "hi", "text": "Hi {first_name}" });

    alex.call_json("SetOwnCannedReply", json!({ "replyId": "a", "name": "h", "text": "H" })).await;
    alex.call_json("SetOwnCannedReply", reply.clone()).await;
    sam.call_json("DeleteOwnCannedReply", json!({ "replyId": "a" })).await;

    let listed = alex.call_json("ListOwnCannedReplies", json!({})).await;
    reply["version"] = listed["replies"][0]["version"].clone();
    assert_eq!(listed["replies"], json!([reply]));
    assert_eq!(sam.call_json("ListOwnCannedReplies", json!({})).await, json!({}));
}

#[tokio::test(flavor = "multi_thread")]
async fn visitor_gets_a_file_of_the_staff_only_through_a_reply() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let token = server.request_visitor_token().await.token;
    let mut visitor = server.connect_with_token(Transport::Grpc, &token).await;
    let id = visitor.start_conversation("Hello").await.conversation_id;
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    agent.wait_for_offer_and_accept(&id).await;
    let file = upload_text_file(&sam, &id).await;
    let mut message = new_message(&id, &file);
    message.attachment_ids = vec![file.clone()];

    sam.call_json(
        "CreateNote",
        json!({ "conversationId": id, "text": "Margin", "attachmentIds": [file] }),
    )
    .await;
    assert!(visitor.request_reply(Request::Send(message.clone())).await.is_err());
    assert_eq!(server.caller(&token).download_file(&file).await.status, 404);

    agent.request_reply(Request::Send(message)).await.expect("the reply failed");
    assert_eq!(server.caller(&token).download_file(&file).await.body_text(), "42");
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_log_has_an_agents_own_small_actions() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let (alex, _) = sign_in_agent(&server, 0).await;
    let id = submit_form(&alex, "").await;
    alex.call_json("PickConversation", json!({ "conversationId": id })).await;

    for (method, mut request, action) in [
        ("UpdateConversation", json!({ "subject": "Lamp" }), "edit_subject"),
        ("UpdateConversation", json!({ "following": true }), "set_following"),
        ("MarkUnread", json!({}), "mark_unread"),
        ("MarkSpam", json!({}), "mark_spam"),
        ("ReopenConversation", json!({}), "unmark_spam"),
        ("ScheduleReply", json!({ "text": "Lamp", "delaySeconds": 3600 }), "schedule_reply"),
    ] {
        request["conversationId"] = id.clone();
        alex.call_json(method, request).await;

        let log = sam.call_json("ListAuditEntries", json!({ "action": action })).await;
        assert_eq!(log["entries"][0]["subject"], id, "{action}");
        assert!(!log.to_string().contains("Lamp"), "{log}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn renamed_tag_changes_in_rules_only_for_an_administrator() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let key = server.run_ctl(&["bots", "create", "Shop", "--scope", "conversations_write"]);
    server.apply_document(
        "rules: [{ name: mark, on: started, do: [{ tag: refnd }] },
          { name: close, on: resolved, when: { tag: [refnd, refund] }, do: [{ tag: done }] }]",
    );
    let rename = json!({ "tag": "refnd", "newTag": "refund" });

    let of_key = server.caller(key.trim()).call_json("RenameTag", rename.clone()).await;
    let of_administrator = sam.call_json("RenameTag", rename).await;

    assert_eq!(of_key, json!({ "skippedRules": ["mark", "close"] }));
    assert_eq!(of_administrator, json!({}));
    let configuration = sam.call_json("GetConfiguration", json!({})).await;
    let document: Value = serde_json::from_str(configuration["json"].as_str().unwrap()).unwrap();
    let rules = document["rules"].to_string();
    assert_eq!(rules.matches("refund").count(), 2, "{rules}");
    assert!(!rules.contains("refnd"), "{rules}");
}
