//! Tests agents with full capacity and agents who disconnect.

use crate::{wait_for_queue_position, wait_until_queued};
use frontdesk_client::Transport;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{AgentStatus, QueuedReason};
use frontdesk_tests::server::{ServerOptions, TestServer};
use std::time::Duration;

/// An agent keeps its chats for 30 s without a connection. The rest is tolerance.
const AGENT_LOSS_TIMEOUT: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread")]
async fn agent_never_exceeds_its_capacity() {
    let server = TestServer::start().await;
    let mut agent = server.connect_staff(Transport::Grpc, &server.agent_account(0)).await;
    let capacity = agent.set_status(AgentStatus::Online).await.capacity;
    let mut visitors = Vec::new();
    for n in 0..capacity + 2 {
        let (visitor, id) =
            server.start_chat(Transport::ALL[n as usize % 3], &format!("visitor {n}")).await;
        visitors.push((visitor, id));
    }
    let (served, waiting) = visitors.split_at_mut(capacity as usize);
    for (_, id) in served.iter() {
        agent.wait_for_offer_and_accept(id).await;
    }
    for (position, (visitor, id)) in (1..).zip(waiting.iter_mut()) {
        wait_for_queue_position(visitor, id, position).await;
    }
    let extra_offers: Vec<_> =
        agent.unread_frames().filter(|f| matches!(f, Frame::Offer(_))).collect();
    assert!(extra_offers.is_empty(), "the agent got offers beyond its capacity: {extra_offers:?}");

    // A free slot is used for exactly one waiting conversation.
    agent.resolve_conversation(&served[0].1).await;
    agent.wait_for_offer_and_accept(&waiting[0].1).await;
    let (last_visitor, id) = &mut waiting[1];
    wait_for_queue_position(last_visitor, id, 1).await;
    for state in agent.unread_frames() {
        if let Frame::AgentState(state) = state {
            assert!(
                state.used_slots <= state.capacity,
                "the agent's load exceeds its capacity: {state:?}"
            );
        }
    }
}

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
