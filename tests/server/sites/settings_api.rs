//! Tests what the settings pages and `frontdesk ctl config` need: the document with its versions,
//! images, and the public document of the widget.

use bytes::Bytes;
use frontdesk_client::Transport;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use http::Method;
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread")]
async fn page_and_terminal_edit_one_document_that_survives_a_restart() {
    let mut server = TestServer::start().await;
    let page = server.supervisor().await;
    let first = page.call_json("GetConfiguration", json!({})).await;
    let document = "queues: [{ name: general, title: Questions }]";
    let applied = server.run_ctl_with_document(&["apply"], document);
    assert!(applied.contains("kept queue sales; --prune deletes it"), "{applied}");
    let planned = server.run_ctl_with_document(&["apply", "--prune", "--dry-run"], document);
    assert!(planned.contains("- queue sales\n") && planned.contains("\ndry run"), "{planned}");

    let stale = json!({ "document": first["json"], "expectedVersion": first["version"] });
    let rejected = page.call_over_http("ApplyConfiguration", stale).await;
    assert_eq!(rejected.status, 409);
    assert_eq!(rejected.parse_json_body::<Value>()["code"], "ERROR_CODE_FAILED_PRECONDITION");

    server.terminate();
    server.start_again().await;
    let printed = server.run_ctl(&["config", "get"]);
    assert!(printed.contains("title: Questions\n  - name: sales\n"), "{printed}");
    assert!(
        server.run_ctl_with_document(&["apply", "--prune"], &printed).starts_with("no changes")
    );
    let history = server.run_ctl(&["config", "history"]);
    assert!(history.contains("Sam\n  ~ queue general: title null -> Questions\n"), "{history}");
    assert_eq!(server.run_ctl(&["config", "get", "--version", "1"]), first["yaml"]);

    let token = server.sign_in(&server.agent_account(0)).await.token;
    let (_agent, welcome) =
        server.connect_and_resume(Transport::WebSocketJson, &token, Vec::new()).await;
    assert_eq!(welcome.queue_titles["general"], "Questions");
    let queues = server.supervisor().await.call_json("ListQueues", json!({})).await;
    assert_eq!(queues["queues"][0]["title"], "Questions");
}

#[tokio::test(flavor = "multi_thread")]
async fn widget_gets_its_look_and_its_page_is_seen() {
    let server = TestServer::start().await;
    let page = server.supervisor().await;
    let http = server.http_client();
    let logo = page.call_json("UploadImage", json!({ "content": crate::server::PIXEL_PNG })).await
        ["imageId"]
        .take();
    let widget =
        json!({ "color": "#7A1FA2", "logo": logo, "texts": { "de": { "chatTitle": "Hallo" } } });
    page.call_json(
        "ApplyConfiguration",
        json!({ "document": json!({ "widget": widget }).to_string() }),
    )
    .await;
    let status = page.call_json("GetSetupStatus", json!({})).await;
    assert_eq!((&status["seenOrigins"], &status["hasConversations"]), (&Value::Null, &Value::Null));

    let path = format!("/v1/widget/{}", status["widgetKey"].as_str().expect("no key"));
    let from_shop =
        || http.build_request(Method::GET, &path).header("origin", "https://shop.example");
    let answer = http.send_request(from_shop(), Bytes::new()).await.expect_ok();
    assert_eq!(answer.header("access-control-allow-origin"), "*");
    assert_eq!(answer.header("cache-control"), "no-cache");
    let document: Value = answer.parse_json_body();
    assert_eq!((&document["color"], &document["logo"]), (&json!("#7a1fa2"), &logo));
    assert_eq!(document["texts"], widget["texts"]);
    let again = from_shop().header("if-none-match", answer.header("etag"));
    assert_eq!(http.send_request(again, Bytes::new()).await.status, 304);
    assert_eq!(http.get("/v1/widget/pk_unknown").await.status, 404);
    let image =
        http.get(&format!("/v1/images/{}", logo.as_str().expect("no id"))).await.expect_ok();
    assert_eq!((image.header("content-type"), image.body.len()), ("image/png", 69));

    let seen_origin =
        async || page.call_json("GetSetupStatus", json!({})).await["seenOrigins"][0].take();
    let seen = wait_until("the origin of the shop", || async {
        Some(seen_origin().await).filter(|origin| !origin.is_null())
    })
    .await;
    assert_eq!((&seen["origin"], &seen["allowed"]), (&json!("https://shop.example"), &Value::Null));
    page.call_json("ApplyConfiguration", json!({ "document": "origins: [https://shop.example]" }))
        .await;
    assert_eq!(seen_origin().await["allowed"], true);

    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    visitor.start_conversation("Hello").await;
    assert_eq!(page.call_json("GetSetupStatus", json!({})).await["hasConversations"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn key_survives_a_document_that_does_not_mention_its_bot() {
    let server = TestServer::start().await;
    let key =
        server.caller(server.run_ctl(&["bots", "create", "CI", "--scope", "configure"]).trim());
    // A key may not prune the demo's email addresses.
    let pruning = json!({ "document": "queues: [{ name: general }]", "prune": true });
    server.supervisor().await.call_json("ApplyConfiguration", pruning).await;

    let request = json!({ "document": "title: New\nqueues: [{ name: general }]", "prune": true });
    for has_changes in [true, false] {
        let applied = key.call_json("ApplyConfiguration", request.clone()).await;
        assert_eq!(applied["changes"].is_array(), has_changes, "{applied}");
    }
}
