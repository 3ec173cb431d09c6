//! Tests offers that end without being accepted or declined.

use crate::wait_for_offer_end;
use frontdesk_client::Transport;
use frontdesk_proto::v1::{AcceptOffer, AgentStatus, ConversationPhase, ErrorCode, OfferOutcome};
use frontdesk_tests::server::{ServerOptions, TestServer};
use std::time::Duration;

/// An offer stays open for 30 s. The rest is tolerance.
const OFFER_EXPIRY_TIMEOUT: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread")]
async fn expired_offer_goes_to_another_agent() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    let mut silent_agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let (mut visitor, id) = server.start_chat(Transport::WebSocketProtobuf, "Anybody?").await;
    let offer = silent_agent.wait_for_offer(&id).await;
    let mut second_agent = server.connect_online_agent(Transport::Grpc, 1).await;
    silent_agent.set_timeout(OFFER_EXPIRY_TIMEOUT);
    let closed = wait_for_offer_end(&mut silent_agent, &id).await;
    assert_eq!((&closed.offer_id, closed.outcome()), (&offer.offer_id, OfferOutcome::Expired));

    second_agent.wait_for_offer_and_accept(&id).await;
    let accept = AcceptOffer { conversation_id: id.clone(), offer_id: offer.offer_id };
    let code = silent_agent.request_refusal(accept).await;
    assert!(matches!(code, ErrorCode::FailedPrecondition | ErrorCode::NotFound), "{code:?}");
    second_agent.send_message(&id, "Yes.").await;
    visitor.wait_for_message("Yes.").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn offer_is_withdrawn_when_the_visitor_leaves() {
    let server = TestServer::start().await;
    let mut agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let (mut visitor, id) = server.start_chat(Transport::Grpc, "Never mind").await;
    let offer = agent.wait_for_offer(&id).await;
    visitor.resolve_conversation(&id).await;
    assert_eq!(wait_for_offer_end(&mut agent, &id).await.outcome(), OfferOutcome::Withdrawn);
    let accept = AcceptOffer { conversation_id: id.clone(), offer_id: offer.offer_id };
    let code = agent.request_refusal(accept).await;
    assert!(matches!(code, ErrorCode::FailedPrecondition | ErrorCode::NotFound), "{code:?}");
    // The reserved slot is free again at once.
    let next_id = visitor.start_conversation("One more thing").await.conversation_id;
    assert_eq!(
        agent.wait_for_offer_and_accept(&next_id).await.phase(),
        ConversationPhase::Assigned
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn accepting_an_offer_on_two_devices_assigns_once() {
    let server = TestServer::start().await;
    let token = server.sign_in(&server.agent_account(0)).await.token;
    let mut desktop = server.connect_with_token(Transport::WebSocketJson, &token).await;
    let mut phone = server.connect_with_token(Transport::WebSocketProtobuf, &token).await;
    desktop.set_status(AgentStatus::Online).await;
    let (mut visitor, id) = server.start_chat(Transport::Grpc, "Hello").await;
    let offer = desktop.wait_for_offer(&id).await;
    assert_eq!(phone.wait_for_offer(&id).await, offer);
    let (first, second) = tokio::join!(desktop.accept_offer(&offer), phone.accept_offer(&offer));
    for state in [first, second] {
        assert_eq!(state.phase(), ConversationPhase::Assigned);
    }
    let load = desktop.set_status(AgentStatus::Online).await.used_slots;
    assert_eq!(load, 1, "one conversation must use one slot");
    desktop.send_message(&id, "Hi").await;
    phone.wait_for_message("Hi").await;
    visitor.wait_for_message("Hi").await;
}
