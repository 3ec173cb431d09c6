//! Tests blocking a visitor.

use crate::server::access::staff_accounts::call;
use crate::server::is_in_data_folder;
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{
    AgentStatus, ErrorCode, Outcome, RateConversation, ReopenConversation, StartConversation,
};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::new_message;
use serde_json::json;

const REASON: &str = "insults the staff";

#[tokio::test(flavor = "multi_thread")]
async fn blocked_visitor_cannot_chat_until_the_block_is_lifted_or_erased() {
    let server = TestServer::start().await;
    let token = server.sign_in(&server.agent_account(0)).await.token;
    let mut agent = server.connect_with_token(Transport::Grpc, &token).await;
    agent.set_status(AgentStatus::Online).await;
    let (mut visitor, id) = server.start_chat(Transport::WebSocketJson, "first").await;
    let body = json!({ "conversationId": id, "reason": REASON, "duration": "3600s" });
    let offer = agent.wait_for_offer(&id).await;
    assert_eq!(
        call(&server, &token, "BlockVisitor", body.clone()).await.0,
        403,
        "an offer is not enough"
    );
    agent.accept_offer(&offer).await;
    let other_id = visitor.start_conversation("second").await.conversation_id;

    let (_, block) = call(&server, &token, "BlockVisitor", body).await;
    let visitor_id = block["visitor"]["id"].as_str().expect("the answer is no block");
    for conversation in [&id, &other_id] {
        visitor
            .wait_for_event("the end by a block", |event| {
                let is_blocked = matches!(&event.body, Some(Body::Resolved(resolved)) if resolved.outcome() == Outcome::Blocked);
                is_blocked && event.conversation_id == *conversation
            })
            .await;
    }
    let reopen = ReopenConversation { conversation_id: id.clone() };
    let rate = RateConversation { conversation_id: id.clone(), score: 1, comment: "more".into() };
    let start = StartConversation::default();
    for request in [Request::Start(start), Request::Reopen(reopen), Request::Rate(rate)] {
        let error = visitor.request_reply(request).await.expect_err("the request succeeded");
        assert_eq!(
            (error.code(), &*error.reason),
            (ErrorCode::PermissionDenied, "visitor_blocked")
        );
    }
    assert!(visitor.request_reply(Request::Send(new_message(&id, "more"))).await.is_err());
    assert!(server.run_ctl(&["call", "ListVisitorBlocks"]).contains(REASON));
    let entries = server.run_ctl_json(&["audit", "--action", "block_visitor"]);
    assert_eq!(entries[0]["details"]["conversation"], *id);

    server.run_ctl(&["call", "LiftVisitorBlock", &json!({ "visitorId": visitor_id }).to_string()]);
    visitor.start_conversation("sorry").await;
    let block = json!({ "conversationId": id, "reason": REASON, "duration": "86400s" });
    server.run_ctl(&["call", "BlockVisitor", &block.to_string()]);
    assert!(is_in_data_folder(&server, REASON));
    server.run_ctl(&["customer", "erase", visitor_id]);
    assert!(!is_in_data_folder(&server, REASON));
}
