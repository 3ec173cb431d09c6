//! Tests that parking frees the slot, and who gets a woken conversation.

use super::fixture::*;
use crate::service::RunningRouting;
use frontdesk_core::conversation::{Command, ConversationPhase, ParkRequest, WakesOn};
use frontdesk_core::ids::AgentId;
use frontdesk_core::presence::AgentStatus;
use frontdesk_core::principal::UserRole;
use frontdesk_rpc::Routing;
use std::sync::Arc;

const ANN: u128 = 10;
const BEN: u128 = 11;

async fn accept_as_ann(fixture: &RoutingFixture, id: u128) {
    fixture.let_tasks_run().await;
    let ConversationPhase::Offered(offer) = fixture.summary_of(id).phase else {
        panic!("the conversation is not offered")
    };
    let ann = test_principal(UserRole::Agent, ANN);
    fixture.routing_service().accept_offer(&ann, conversation_id(id), offer.id).await.unwrap();
}

/// Ann has one slot, and has parked conversation 1.
async fn fixture_with_parked_conversation() -> (Arc<RoutingFixture>, RunningRouting) {
    let fixture = RoutingFixture::new();
    let routing = fixture.start_routing();
    fixture.connect_agent(ANN, 1);
    fixture.open_conversation(1).await;
    accept_as_ann(&fixture, 1).await;
    let request = ParkRequest { wakes_on: WakesOn::Reply, until: None, seen_seq: None };
    fixture.send_client_command(UserRole::Agent, ANN, 1, Command::Park(request)).await;
    fixture.advance_seconds(WRAP_UP_SECS + 2).await;
    (fixture, routing)
}

async fn wake_and_find_offered_agent(fixture: &RoutingFixture) -> Option<AgentId> {
    fixture.send_client_command(UserRole::Agent, ANN, 1, Command::Wake).await;
    fixture.advance_seconds(2).await;
    fixture.summary_of(1).assigned_or_offered_agent()
}

#[tokio::test(start_paused = true)]
async fn parked_conversation_has_no_slot_and_outlasts_its_owner_going_offline() {
    let (fixture, _routing) = fixture_with_parked_conversation().await;
    assert_eq!(fixture.agent_view(ANN).used_slots, 0);
    let parked = fixture.summary_of(1);
    assert!(parked.phase.parking().is_some());
    fixture.connect_agent(BEN, 1);
    fixture.disconnect_agent(ANN);
    fixture.advance_seconds(300).await;
    assert_eq!(fixture.summary_of(1), parked);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, Some(agent_id(BEN)));
}

#[tokio::test(start_paused = true)]
async fn owner_gets_the_first_offer() {
    let (fixture, _routing) = fixture_with_parked_conversation().await;
    fixture.connect_agent(BEN, 4);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, Some(agent_id(ANN)));
}

#[tokio::test(start_paused = true)]
async fn woken_conversation_does_not_wait_for_an_owner_who_is_away() {
    let (fixture, _routing) = fixture_with_parked_conversation().await;
    fixture.connect_agent(BEN, 1);
    fixture.set_agent_status(ANN, AgentStatus::Away);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, Some(agent_id(BEN)));
}

#[tokio::test(start_paused = true)]
async fn woken_conversation_waits_a_minute_for_a_busy_owner() {
    let (fixture, _routing) = fixture_with_parked_conversation().await;
    fixture.open_conversation(2).await;
    accept_as_ann(&fixture, 2).await;
    fixture.connect_agent(BEN, 1);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, None);
    fixture.advance_seconds(66).await;
    assert_eq!(fixture.summary_of(1).assigned_or_offered_agent(), Some(agent_id(BEN)));
}
