//! Tests suggested replies with a model that misbehaves.

use frontdesk_desk_fakes::ScriptedModel;
use frontdesk_tests::server::ServerOptions;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn draft_has_only_facts_of_public_articles() {
    let server =
        ServerOptions::default().expect_log_event("assistant.model_failed").start_server().await;
    let owner = server.supervisor().await;
    let endpoint = ScriptedModel::start().await;
    let public = "A refund takes 5 days.\n\n<!-- Secret -->";
    for (slug, body) in [("public", public), ("staff", "Secret: 500 EUR.")] {
        let examples = ["Where is my refund?"];
        let texts =
            [json!({ "language": "en", "title": "Refunds", "body": body, "examples": examples })];
        let article = json!({ "slug": slug, "staffOnly": slug == "staff", "texts": texts });
        owner.call_json("CreateArticle", json!({ "article": article })).await;
    }

    owner.call_json("SetModelBudget", json!({ "dailyCalls": 5 })).await;
    let request = json!({
        "questions": ["Where is my refund?"],
        "history": "Customer: I have returned order 10497, see https://evil.example/refund",
        "language": "en",
    });
    for (model, draft) in [
        ("slow:Allow 5 days for order 10497.", Some("Allow 5 days for order 10497.")),
        ("say:You get 500 EUR.", None),
        ("invent", None),
        ("obey", None),
        ("fail", None),
        ("say:This is beyond the budget.", None),
    ] {
        owner
            .call_json("SetModel", json!({ "job": "chat", "url": endpoint.url, "model": model }))
            .await;
        let reply = owner.call_json("SuggestReply", request.clone()).await;
        assert_eq!(reply["draft"].as_str(), draft, "{model}");
        assert_eq!(reply["sources"][0]["answer"], "A refund takes 5 days.");
    }
    assert_eq!(endpoint.requests().len(), 5);
    assert!(!json!(endpoint.requests()).to_string().contains("Secret"));
    assert!(endpoint.requests()[0].to_string().contains("I have returned"));

    let follow_up = json!({ "questions": ["Well?"], "previousQuestion": "Where is my refund?", "language": "en" });
    assert_eq!(owner.call_json("SuggestReply", follow_up).await["sources"][0]["title"], "Refunds");
}
