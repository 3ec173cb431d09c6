//! Tests that a live frame and the RPC for the same action have the same audit entry.

use super::tests::call;
use crate::testing::{GatewayFixture, test_principal};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_fakes::test_supervisor_id;
use frontdesk_fakes::test_agent_id;
use frontdesk_proto::v1;
use serde_json::{Value, json};

/// The frame with its fields, and the route with its body.
fn list_pairs() -> [(&'static str, Value, &'static str, Value); 9] {
    let priority = json!({ "extraPriorityMinutes": 5 });
    let note = json!({ "clientMsgId": "note-1", "text": "psst" });
    [
        ("resolve", json!({}), "POST ID:resolve", json!({})),
        ("snooze", json!({ "wakesOn": "WAKES_ON_REPLY" }), "POST ID:snooze", json!({})),
        ("wake", json!({}), "POST ID:reopen", json!({})),
        ("forceRelease", json!({}), "POST ID:unassign", json!({})),
        ("takeOver", json!({}), "POST ID:assign", json!({ "agentId": test_supervisor_id() })),
        ("setPriority", priority.clone(), "PATCH ID", priority),
        ("setTags", json!({ "tags": ["vip"] }), "PATCH ID", json!({ "addTags": ["vip"] })),
        ("setFields", json!({}), "PATCH ID", json!({})),
        ("addNote", note, "POST ID/notes", json!({ "text": "psst" })),
    ]
}

fn list_audit_entries(fixture: &GatewayFixture, id: ConversationId) -> Vec<(String, String)> {
    let entries = fixture.desk.audit_entries().into_iter();
    let entries = entries.filter(|entry| entry.subject == id.to_string());
    entries.map(|entry| (entry.action.to_string(), entry.details)).collect()
}

#[tokio::test]
async fn frame_and_rpc_write_the_same_audit_entry() {
    for (name, mut fields, route, body) in list_pairs() {
        for (agent, expected_entries) in [(test_agent_id(), 1), (test_supervisor_id(), 0)] {
            let fixture = GatewayFixture::start().await;
            let token = fixture.supervisor_token();
            let mut supervisor = fixture.connect(token.clone()).await;
            let [by_frame, by_rpc] = [(); 2].map(|()| {
                let visitor = test_principal(UserRole::Visitor, uuid::Uuid::now_v7());
                let id = fixture.sessions.start_conversation(&visitor);
                fixture.sessions.offer_to_agent(id, agent);
                id
            });
            fields["conversationId"] = json!(by_frame);
            let frame: v1::ClientFrame = serde_json::from_value(json!({ name: fields })).unwrap();
            let route = route.replace("ID", &format!("/v1/conversations/{by_rpc}"));

            supervisor.send_and_wait(frame.request.unwrap()).await;
            call(&fixture, &token, &route, &body.to_string()).await;

            let entries = list_audit_entries(&fixture, by_frame);
            assert_eq!(entries, list_audit_entries(&fixture, by_rpc), "{name}");
            assert_eq!(entries.len(), expected_entries, "{name}");
        }
    }
}
