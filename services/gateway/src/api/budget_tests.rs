//! Tests the bounds on what a request can make Frontdesk store, pass on or repeat.

use super::tests::call;
use crate::testing::{GatewayFixture, send_request, test_principal};
use axum::http::Method;
use frontdesk_conversation::MAX_TEXT_BYTES;
use frontdesk_core::principal::UserRole;
use serde_json::json;

#[tokio::test]
async fn used_budget_rejects_only_its_person_and_its_methods() {
    let text = r#"{"text": "Hello"}"#;
    for (limit, route, body) in [
        ("person_api_write_bytes_per_hour", "POST /v1/conversations", text),
        ("person_broadcasts_per_minute", "POST /v1/rooms/1/messages", text),
        ("person_outbound_calls_per_minute", "GET /v1/customers/1/cards/orders", ""),
    ] {
        let fixture = GatewayFixture::start_with_limit(limit, 1).await;
        let token = fixture.supervisor_token();
        let colleague = fixture.agent_token();
        for (token, route, body, status) in [
            (&token, route, body, 200),
            (&token, route, body, 429),
            (&colleague, route, body, 200),
            (&token, "GET /v1/customers/1", "", 200),
            (&token, "POST /v1/records:import", r#"{"records": [{}]}"#, 200),
        ] {
            assert_eq!(call(&fixture, token, route, body).await.status, status, "{limit} {route}");
        }
    }
}

#[tokio::test]
async fn long_field_neither_fills_the_audit_log_nor_hides_the_others() {
    let fixture = GatewayFixture::start().await;
    for length in [10_000, 20_000] {
        let body = json!({ "articleId": "a".repeat(length) }).to_string();
        call(&fixture, &fixture.supervisor_token(), "POST /v1/questions/4711:sort", &body).await;
        let details = fixture.desk.audit_entries().pop().unwrap().details;
        assert!(details.len() < 400 && details.contains("4711"), "{details}");
    }
}

#[tokio::test]
async fn large_unsigned_hooks_are_limited_and_keep_no_small_one_out() {
    let fixture =
        GatewayFixture::start_with_limit("network_unsigned_hook_bytes_per_second", 1).await;
    for (bytes, is_limited) in [(20_000, false), (20_000, true), (2_000, false)] {
        let answer = call(&fixture, "", "POST /v1/hooks/demo/sms", &"a".repeat(bytes)).await;
        assert_eq!(answer.status == 429, is_limited, "{bytes} {}", answer.status);
    }
}

#[tokio::test]
async fn impossible_host_reaches_no_route() {
    let fixture = GatewayFixture::start().await;
    let long = "a".repeat(261);
    for (host, status) in [("[::1]:80", 200), ("a-b.example", 200), ("a/b", 400), (&long, 400)] {
        let answer = send_request(&fixture, Method::GET, "/livez", &[("host", host)], "").await;
        assert_eq!(answer.status, status, "{host}");
    }
}

#[tokio::test]
async fn overlong_text_reaches_no_shard() {
    let fixture = GatewayFixture::start().await;
    let visitor = test_principal(UserRole::Visitor, uuid::Uuid::now_v7());
    let id = fixture.sessions.start_conversation(&visitor);
    let route = format!("POST /v1/conversations/{id}/notes");
    for (bytes, commands) in [(MAX_TEXT_BYTES + 1, 0), (MAX_TEXT_BYTES, 1)] {
        let body = json!({ "text": "a".repeat(bytes) }).to_string();
        let status = call(&fixture, &fixture.supervisor_token(), &route, &body).await.status;
        assert_eq!(fixture.calls.count("submit_command"), commands, "{status}");
    }
}
