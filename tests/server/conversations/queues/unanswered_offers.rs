//! Tests offers that end without being accepted or declined.

use crate::server::conversations::{wait_for_agent_state, wait_for_offer_end};
use frontdesk_client::Transport;
use frontdesk_proto::v1::{AcceptOffer, AgentStatus, ConversationPhase, ErrorCode, OfferOutcome};
use frontdesk_tests::server::{ServerOptions, TestServer};
use std::time::Duration;

/// An offer stays open for 5 s and is missed once. The rest is tolerance.
const MISSED_OFFER_TIMEOUT: Duration = Duration::from_secs(40);

#[tokio::test(flavor = "multi_thread")]
async fn missed_offer_sets_agent_away_on_every_device() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    server.replace_document(
        "away_after_missed: 1\nqueues:\n  - { name: general, offer_timeout: 5s }\n",
    );
    let token = server.sign_in(&server.agent_account(0)).await.token;
    let mut desktop = server.connect_with_token(Transport::WebSocketJson, &token).await;
    let mut phone = server.connect_with_token(Transport::WebSocketProtobuf, &token).await;
    // The status belongs to the agent, whichever device sets it.
    phone.set_status(AgentStatus::Online).await;

    let online_state = wait_for_agent_state(&mut desktop, "the status online", |s| {
        s.status() == AgentStatus::Online
    })
    .await;
    assert_eq!(online_state.connection_count, 2);
    let (_visitor, id) = server.start_chat(Transport::Grpc, "Anybody?").await;
    assert_eq!(
        desktop.wait_for_offer(&id).await,
        phone.wait_for_offer(&id).await,
        "all devices must receive the same offer"
    );

    for device in [&mut desktop, &mut phone] {
        device.set_timeout(MISSED_OFFER_TIMEOUT);
        let away_state =
            wait_for_agent_state(device, "a missed offer", |s| s.missed_offers == 1).await;
        assert_eq!((away_state.status(), away_state.used_slots), (AgentStatus::Away, 0));
        assert_eq!(away_state.status_reason, "missed an offer");
    }
    let mut other = server.connect_online_agent(Transport::Grpc, 1).await;
    assert_eq!(other.wait_for_offer_and_accept(&id).await.phase(), ConversationPhase::Assigned);
    assert_eq!(
        desktop.set_status(AgentStatus::Online).await.missed_offers,
        0,
        "going online must reset the missed offers"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn offer_is_withdrawn_when_the_visitor_leaves() {
    let server = TestServer::start().await;
    let mut agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let (mut visitor, id) = server.start_chat(Transport::Grpc, "Never mind").await;
    let offer = agent.wait_for_offer(&id).await;
    visitor.resolve_conversation(&id).await;
    assert_eq!(wait_for_offer_end(&mut agent, &id).await, OfferOutcome::Withdrawn);

    let accept = AcceptOffer { conversation_id: id.clone(), offer_id: offer.offer_id };
    let code = agent.request_rejection(accept).await;
    assert!(matches!(code, ErrorCode::FailedPrecondition | ErrorCode::NotFound), "{code:?}");

    // The reserved slot is free again at once.
    let next_id = visitor.start_conversation("One more thing").await.conversation_id;
    assert_eq!(
        agent.wait_for_offer_and_accept(&next_id).await.phase(),
        ConversationPhase::Assigned
    );
}
