//! Tests the saved tests of the assistant: their files, their command, and their customers' data.

use frontdesk_tests::server::{ServerOptions, TestServer};
use serde_json::json;
use std::fs;

/// The first wording is the README's.
async fn check_demo_wordings(server: &TestServer) {
    let staff = server.supervisor().await;
    let read =
        json!({ "action": "list-orders", "customer": { "email": "robin.hale@post.example" } });
    let orders = server.http_client().post_json("/demo/orders", &read).await.body_text();
    let confirm = json!({ "outcome": "confirm", "action": "cancel-order", "contains": ["10533"] });
    let shipped = json!({ "outcome": "answer", "contains": ["10497"], "excludes": ["10533"] });

    let turns = [
        ("Cancel order 10533", &confirm),
        ("could you cancel #10533 for me?", &confirm),
        ("I ordered 10533 by mistake", &confirm),
        ("I no longer need order 10533", &confirm),
        ("Bitte Bestellung 10533 stornieren", &confirm),
        ("10533这个订单我不想要了", &confirm),
        ("Where is order 10497?", &shipped),
        ("Please do NOT cancel order 10533", &json!({ "excludes": ["10533"] })),
    ];
    let test = json!({
        "signedIn": true,
        "turns": turns.map(|(text, expect)| json!({ "customer": text, "expect": expect })),
        "shopAnswers": [{ "action": "list-orders", "json": orders }],
    });
    let tried = staff.call_json("TryAssistant", json!({ "test": test })).await;
    assert_eq!(tried["passed"], true, "{tried:#}");
}

#[tokio::test(flavor = "multi_thread")]
async fn saved_tests_run_from_files_and_never_reach_the_shop() {
    let server = ServerOptions::default().with_sample_week().start_server().await;
    let folder = server.data_folder().with_file_name("tests");
    let draft = folder.with_file_name("draft.yaml");
    let path = folder.to_str().unwrap();
    let ctl = |arguments: &[&str]| server.try_ctl(&server.supervisor_account(), arguments);

    assert!(ctl(&["tests", "run"]).unwrap().contains("6 passed, 0 failed"));
    check_demo_wordings(&server).await;
    let customer = json!({ "customer": { "email": "robin.hale@post.example" } });
    let orders = server.http_client().post_json("/demo/orders", &customer).await.body_text();
    assert!(orders.contains("10533") && !orders.contains("cancelled"), "{orders}");

    ctl(&["tests", "export", path]).unwrap();
    let settings = ctl(&["config", "get"]).unwrap();
    fs::write(&draft, settings.replace("is cancelled", "is gone")).unwrap();
    let with_draft = ctl(&["tests", "run", path, "--draft", draft.to_str().unwrap()]);
    assert!(with_draft.unwrap_err().contains("1 test failed"));
    assert!(ctl(&["tests", "run", path]).unwrap().contains("6 passed"));

    let file = folder.join("hello.yaml");
    fs::write(&file, "turns: [{ customer: Hello, expect: { outcom: answer } }]").unwrap();
    assert!(ctl(&["tests", "run", path]).unwrap_err().contains("outcom"));
    fs::write(&file, "turns: [{ customer: Hello, expect: { outcome: ask } }]").unwrap();
    ctl(&["tests", "import", path]).unwrap();
    assert!(ctl(&["tests", "run"]).unwrap().contains("7 passed"));
    fs::write(folder.join("hello.yml"), "turns: [{ customer: no }]").unwrap();
    assert!(ctl(&["tests", "import", path]).unwrap_err().contains("two tests"));
}

#[tokio::test(flavor = "multi_thread")]
async fn saved_test_is_exported_and_erased_with_its_conversation() {
    let server = TestServer::start().await;
    let staff = server.supervisor().await;
    let ctl = |arguments: &[&str]| server.try_ctl(&server.supervisor_account(), arguments);
    let messages = json!([{ "at": "2025-03-01T09:00:00Z", "text": "Where is my zither?" }]);
    let history = json!({ "externalId": "1", "messages": messages });
    let imported =
        staff.call_json("ImportRecords", json!({ "records": [{ "conversation": history }] })).await;
    let source = json!({ "conversationId": imported["results"][0]["id"] });
    let state = staff.call_json("GetConversation", source.clone()).await;
    let customer = &state["conversation"]["visitor"]["id"];

    let mut test = staff.call_json("DraftAssistantTest", source).await;
    assert_eq!(test["turns"], json!([{ "customer": "Where is my zither?" }]));
    test["name"] = "Lost instrument".into();
    let mut saved = staff.call_json("SaveAssistantTest", json!({ "test": test })).await;
    saved["conversationId"] = "".into();
    staff.call_json("SaveAssistantTest", json!({ "test": saved })).await;

    let export = json!({ "customerId": customer, "includeNotes": true }).to_string();
    assert!(ctl(&["call", "ExportCustomer", &export]).unwrap().contains("Lost instrument"));

    staff.call_json("EraseCustomer", json!({ "customerId": customer })).await;
    for late in [test, saved] {
        assert!(ctl(&["call", "SaveAssistantTest", &json!({ "test": late }).to_string()]).is_err());
    }
    assert_eq!(staff.call_json("ListAssistantTests", json!({})).await, json!({}));
}
