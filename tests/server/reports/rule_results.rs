//! Tests the counts of invitations and canned replies, and the trial of rules.

use bytes::Bytes;
use frontdesk_client::Transport;
use frontdesk_tests::server::{ServerOptions, TestServer};
use http::Method;
use serde_json::{Value, json};

const COUNTED_RULES: &str = "
queues: [{ name: general }]
rules:
  - name: help
    on: visit
    do: [{ invite: { a: { en: Can I help }, nothing: 50% } }]
  - { name: refund, on: hand, do: [{ message: { en: It is on its way. } }] }
";
const DRAFT_RULES: &str = "
rules:
  - { name: refunds, on: message, when: { text: [refund] }, do: [{ tag: refund }] }
  - { name: goodbye, on: resolved, when: { by: agent }, do: [{ tag: done }] }
  - { name: help, on: visit, do: [{ invite: { a: { en: Can I help } } }] }
";

/// Sends a count as `navigator.sendBeacon` does. Returns the status.
async fn send_beacon(server: &TestServer, rule: &str, variant: &str, step: &str) -> u16 {
    let http = server.http_client();
    let request = http.build_request(Method::POST, "/v1/invitations:count");
    let step = format!("INVITATION_STEP_{}", step.to_uppercase());
    let body =
        json!({ "siteKey": server.site_key, "rule": rule, "variant": variant, "step": step });
    let request = request.header("content-type", "text/plain");
    http.send_request(request, Bytes::from(body.to_string())).await.status.as_u16()
}

#[tokio::test(flavor = "multi_thread")]
async fn counts_of_existing_rules_survive_a_restart() {
    let mut server = TestServer::start().await;
    let agent = server.agent_account(0);
    let supervisor = server.supervisor_account();
    let agent_token = server.sign_in(&agent).await.token;
    let supervisor_token = server.sign_in(&supervisor).await.token;
    server.replace_document(COUNTED_RULES);
    for (variant, step, times) in
        [("a", "shown", 100), ("a", "clicked", 30), ("a", "started", 25), ("nothing", "shown", 100)]
    {
        for _ in 0..times {
            assert_eq!(send_beacon(&server, "help", variant, step).await, 200);
        }
    }
    for (rule, variant, step, status) in [
        ("help", "b", "shown", 404),
        ("other", "a", "shown", 404),
        ("refund", "", "shown", 404),
        ("refund", "", "used", 400),
        ("x".repeat(40_000).as_str(), "a", "shown", 413),
    ] {
        assert_eq!(send_beacon(&server, rule, variant, step).await, status, "{rule} {step}");
    }
    let visitor_token = server.request_visitor_token().await.token;
    for (token, rule, status) in [
        (&agent_token, "refund", 200),
        (&supervisor_token, "refund", 200),
        (&agent_token, "help", 404),
        (&visitor_token, "refund", 403),
    ] {
        let request = json!({ "rule": rule });
        let answer = server.caller(token).call_over_http("CountCannedReplyUse", request).await;
        assert_eq!(answer.status, status, "{answer:?}");
    }

    // A stop stores the counts that the gateway still holds.
    assert!(server.terminate().success());
    server.start_again().await;
    let uses = server.caller(&agent_token).call_json("GetCannedReplyUses", json!({})).await;
    assert_eq!(uses, json!({ "uses": { "refund": 2 } }));
    let mut counts = server.caller(&supervisor_token).call_json("GetRuleCounts", json!({})).await;
    let variants = &mut counts["invitations"][0]["variants"];
    assert_eq!(variants[0]["chatRate"].take()["rate"], 0.25);
    assert!(variants[1]["chatRate"].take()["high"].as_f64().is_some_and(|high| high < 0.04));
    let variants = json!([
        { "variant": "a", "shown": 100, "clicked": 30, "started": 25, "chatRate": null, "betterThan": ["nothing"] },
        { "variant": "nothing", "shown": 100, "chatRate": null },
    ]);
    assert_eq!(counts["invitations"], json!([{ "rule": "help", "variants": variants }]));
}

#[tokio::test(flavor = "multi_thread")]
async fn goals_count_each_member_once_and_every_value() {
    let mut server = TestServer::start().await;
    let token = server.sign_in(&server.supervisor_account()).await.token;
    server.replace_document(&format!("{COUNTED_RULES}widget: {{ goals: [order] }}"));

    for (goal, value, is_repeat, status) in [
        ("", 0.0, false, 200),
        ("", 0.0, false, 200),
        ("order", 19.99, false, 200),
        ("order", 0.51, true, 200),
        ("order", -1.0, false, 400),
        ("order", 1e300, false, 400),
        ("other", 1.0, false, 404),
    ] {
        let group = |rule: &str| json!({ "rule": rule, "variant": "a", "isRepeat": is_repeat });
        let key = &server.site_key;
        let groups = ["help", "help", "invented"].map(group);
        let body = json!({ "siteKey": key, "goal": goal, "value": value, "groups": groups });
        let answer = server.http_client().post_json("/v1/goals:count", &body).await;
        assert_eq!(answer.status.as_u16(), status, "{body}");
    }
    assert!(server.terminate().success());

    server.start_again().await;
    let period = json!({ "from": "2020-01-01T00:00:00Z" });
    let mut results = server.caller(&token).call_json("GetGoalResults", period).await;
    let groups = &mut results["comparisons"][1]["groups"];
    assert_eq!(groups[0]["rate"].take()["rate"], 0.5);
    let greeted = json!({ "variant": "a", "size": 2, "successes": 1, "value": 20.5, "rate": null });
    assert_eq!(*groups, json!([greeted, { "variant": "nothing" }]));
    let counts = server.caller(&token).call_json("GetRuleCounts", json!({})).await;
    assert_eq!(counts["invitations"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_network_cannot_flood_the_counts() {
    let limit = "gateway.limits.network_invitation_counts_per_minute";
    let options = ServerOptions::default().with_default_limits().with_setting(limit, 1);
    let server = options.start_server().await;
    server.replace_document(COUNTED_RULES);
    assert_eq!(send_beacon(&server, "help", "a", "shown").await, 200);
    assert_eq!(send_beacon(&server, "help", "a", "shown").await, 429);
}

#[tokio::test(flavor = "multi_thread")]
async fn draft_rules_are_tried_on_stored_conversations() {
    let server = TestServer::start().await;
    let (mut visitor, other_id) =
        server.start_chat(Transport::WebSocketJson, "Where is my parcel?").await;
    visitor.resolve_conversation(&other_id).await;
    let mut refund_ids = Vec::new();
    for _ in 0..11 {
        let id = visitor.start_conversation("I want a refund").await.conversation_id;
        visitor.resolve_conversation(&id).await;
        refund_ids.push(id);
    }
    let try_rules =
        |request: Value| server.run_ctl_json(&["call", "TryRules", &request.to_string()]);
    let tried = try_rules(json!({ "document": DRAFT_RULES }));
    assert_eq!((&tried["conversationCount"], &tried["isPartial"]), (&json!(12), &Value::Null));
    assert_eq!(tried["rules"][0]["firedCount"], 11);
    let examples = tried["rules"][0]["examples"].as_array().expect("the rule has no examples");
    assert_eq!(examples.len(), 10);
    assert!(examples.iter().all(|e| refund_ids.iter().any(|id| e["conversationId"] == *id)));
    assert_eq!(tried["rules"][1], json!({ "name": "goodbye", "isReplayable": true }));
    assert_eq!(tried["rules"][2], json!({ "name": "help" }));

    let tried = try_rules(json!({ "document": DRAFT_RULES, "from": "2200-01-01T00:00:00Z" }));
    assert!(tried["conversationCount"].is_null(), "{tried}");
    // The draft is not in force.
    assert_eq!(send_beacon(&server, "help", "a", "shown").await, 404);

    let invalid =
        json!({ "document": DRAFT_RULES.replace("on: resolved", "on: never") }).to_string();
    let errors = server.try_ctl(&server.supervisor_account(), &["call", "TryRules", &invalid]);
    assert!(errors.as_ref().is_err_and(|errors| errors.contains("line 4:")), "{errors:?}");
}
