//! Tests agents who disconnect, use two devices, or wait for a server that has stopped.

use crate::server::conversations::{wait_for_queue_position, wait_until_queued};
use frontdesk_client::Transport;
use frontdesk_proto::v1::{AgentStatus, ConversationPhase, QueuedReason};
use frontdesk_tests::fake_clock::FakeClock;
use frontdesk_tests::server::{ServerOptions, TestServer};
use std::time::Duration;

/// An agent keeps its chats for 30 s without a connection. The rest is tolerance.
const AGENT_LOSS_TIMEOUT: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread")]
async fn conversation_of_lost_agent_returns_to_old_position() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    let (mut first_visitor, first_id) =
        server.start_chat(Transport::WebSocketJson, "I came first").await;
    let mut lost_agent = server.connect_online_agent(Transport::Grpc, 0).await;
    lost_agent.wait_for_offer_and_accept(&first_id).await;
    lost_agent.set_status(AgentStatus::Busy).await;
    let (mut second_visitor, second_id) =
        server.start_chat(Transport::WebSocketProtobuf, "I came second").await;
    wait_for_queue_position(&mut second_visitor, &second_id, 1).await;

    drop(lost_agent);
    first_visitor.set_timeout(AGENT_LOSS_TIMEOUT);
    wait_until_queued(&mut first_visitor, QueuedReason::AgentLost).await;
    wait_for_queue_position(&mut first_visitor, &first_id, 1).await;
    wait_for_queue_position(&mut second_visitor, &second_id, 2).await;

    let mut second_agent = server.connect_online_agent(Transport::WebSocketJson, 1).await;
    second_agent.wait_for_offer_and_accept(&first_id).await;
    second_agent.wait_for_offer_and_accept(&second_id).await;
    second_agent.send_message(&first_id, "Sorry for the wait.").await;
    first_visitor.wait_for_message("Sorry for the wait.").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_who_reconnects_in_time_keeps_conversations() {
    let server = TestServer::start().await;
    let token = server.sign_in(&server.agent_account(0)).await.token;
    let mut agent = server.connect_with_token(Transport::WebSocketJson, &token).await;
    agent.set_status(AgentStatus::Online).await;
    let (mut visitor, id) = server.start_chat(Transport::Grpc, "Hello").await;
    agent.wait_for_offer_and_accept(&id).await;
    agent.wait_for_message("Hello").await;
    let cursor = agent.cursor_after_last_event(&id);
    drop(agent);
    visitor.send_message(&id, "Are you there?").await;

    let (mut agent, welcome) =
        server.connect_and_resume(Transport::Grpc, &token, vec![cursor]).await;
    let state = welcome.agent_state.expect("Welcome contains no agent state");
    assert_eq!((state.status(), state.used_slots), (AgentStatus::Online, 1));
    assert_eq!(welcome.resumed_conversations.len(), 1);
    agent.wait_for_message("Are you there?").await;
    agent.send_message(&id, "I am.").await;
    visitor.wait_for_message("I am.").await;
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
    let agent = desktop.set_status(AgentStatus::Online).await;
    assert_eq!(agent.used_slots, 1, "one conversation must use one slot");
    assert_eq!(agent.connection_count, 2);

    desktop.send_message(&id, "Hi").await;
    phone.wait_for_message("Hi").await;
    visitor.wait_for_message("Hi").await;
}

/// The clock skips the hour for which the server is stopped.
async fn check_chats_go_on_after(stop: fn(&mut TestServer)) {
    let clock = FakeClock::with_error(0);
    let mut server = ServerOptions::default().with_clock(&clock).start_server().await;
    server.apply_document("away_after_missed: 1\nqueues: [{ name: general, offer_timeout: 10m }]");
    let mut agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let (_visitor, accepted_id) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    agent.wait_for_offer_and_accept(&accepted_id).await;
    let (_other_visitor, offered_id) = server.start_chat(Transport::WebSocketJson, "Hi").await;
    agent.wait_for_offer(&offered_id).await;

    stop(&mut server);
    clock.set_error(1);
    server.start_again().await;

    let token = server.sign_in(&server.agent_account(0)).await.token;
    let (mut agent, welcome) =
        server.connect_and_resume(Transport::WebSocketJson, &token, Vec::new()).await;
    let state = welcome.agent_state.expect("Welcome contains no agent state");
    assert_eq!((state.status(), state.missed_offers), (AgentStatus::Online, 0));

    // After a missed offer, the agent would be away and get no new one.
    agent.wait_for_offer_and_accept(&offered_id).await;
    let chat = agent.subscribe_to_conversation(&accepted_id).await;
    assert_eq!(chat.phase(), ConversationPhase::Assigned);
    agent.send_message(&accepted_id, "Sorry for the wait.").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_keeps_status_and_chats_after_a_long_orderly_stop() {
    check_chats_go_on_after(|server| assert!(server.terminate().success())).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_keeps_status_and_chats_long_after_a_crash() {
    check_chats_go_on_after(TestServer::kill).await;
}
