//! Tests that snoozing frees the slot, and who gets a woken conversation.

use super::fixture::*;
use frontdesk_conversation::{Command, SnoozeRequest, WakesOn};
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::UserRole;
use frontdesk_proto::v1::server_frame::Frame;

/// Ann has one slot, and has snoozed conversation 1.
async fn fixture_with_snoozed_conversation() -> RoutingFixture {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    fixture.accept_offer(1, ANN).await.unwrap();
    let request = SnoozeRequest { wakes_on: WakesOn::Reply, until: None, seen_seq: None };
    fixture.send_client_command(UserRole::Agent, ANN, 1, Command::Snooze(request));
    fixture.advance_seconds(WRAP_UP_SECS + 2).await;
    fixture
}

async fn wake_and_find_offered_agent(fixture: &RoutingFixture) -> Option<AgentId> {
    fixture.send_client_command(UserRole::Visitor, 1, 1, frontdesk_fakes::new_message("Hello?"));
    fixture.advance_seconds(2).await;
    fixture.summary_of(1).assigned_or_offered_agent()
}

#[tokio::test(start_paused = true)]
async fn snoozed_conversation_has_no_slot_and_outlasts_its_assignee_going_offline() {
    let fixture = fixture_with_snoozed_conversation().await;
    assert_eq!(fixture.used_slots(ANN), 0);
    let snoozed = fixture.summary_of(1);
    assert!(snoozed.phase.snooze().is_some());
    fixture.connect_agent(BOB, 1);
    fixture.disconnect_agent(ANN);
    fixture.advance_seconds(300).await;
    assert_eq!(fixture.summary_of(1), snoozed);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, None);
    fixture.advance_seconds(33).await;
    fixture.expect_offer(1, BOB);
}

#[tokio::test(start_paused = true)]
async fn assignee_gets_the_first_offer() {
    let fixture = fixture_with_snoozed_conversation().await;
    fixture.connect_agent(BOB, 4);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, Some(agent_id(ANN)));
}

#[tokio::test(start_paused = true)]
async fn conversation_in_the_inbox_takes_no_slot_and_tells_its_assignee() {
    let fixture = fixture_with_snoozed_conversation().await;
    fixture.take_notices();
    fixture.send_client_command(UserRole::Agent, ANN, 1, Command::Wake);
    fixture.advance_seconds(60).await;
    assert!(matches!(fixture.take_notices()[..], [(Some(Frame::Assignment(_)), _)]));
    assert_eq!(fixture.used_slots(ANN), 0);
    fixture.assign_to_caller(1, &principal(UserRole::Supervisor, SUE)).await.unwrap();
    assert_eq!(fixture.summary_of(1).assignee_id(), Some(agent_id(SUE)), "although she is offline");
}

#[tokio::test(start_paused = true)]
async fn woken_conversation_waits_for_a_full_assignee() {
    let fixture = fixture_with_snoozed_conversation().await;
    fixture.open_conversation(2);
    fixture.let_tasks_run().await;
    fixture.accept_offer(2, ANN).await.unwrap();
    fixture.connect_agent(BOB, 1);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, None);
    fixture.advance_seconds(33).await;
    assert_eq!(fixture.summary_of(1).assigned_or_offered_agent(), Some(agent_id(BOB)));
}
