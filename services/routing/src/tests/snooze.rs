//! Tests that snoozing frees the slot, and who gets a woken conversation.

use super::fixture::*;
use frontdesk_core::conversation::{Command, SnoozeRequest, WakesOn};
use frontdesk_core::ids::AgentId;
use frontdesk_core::presence::AgentStatus;
use frontdesk_core::principal::UserRole;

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
    fixture.send_client_command(UserRole::Agent, ANN, 1, Command::Wake);
    fixture.advance_seconds(2).await;
    fixture.summary_of(1).assigned_or_offered_agent()
}

#[tokio::test(start_paused = true)]
async fn snoozed_conversation_has_no_slot_and_outlasts_its_assignee_going_offline() {
    let fixture = fixture_with_snoozed_conversation().await;
    assert_eq!(fixture.agent_view(ANN).used_slots, 0);
    let snoozed = fixture.summary_of(1);
    assert!(snoozed.phase.snooze().is_some());
    fixture.connect_agent(BOB, 1);
    fixture.disconnect_agent(ANN);
    fixture.advance_seconds(300).await;
    assert_eq!(fixture.summary_of(1), snoozed);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, Some(agent_id(BOB)));
}

#[tokio::test(start_paused = true)]
async fn assignee_gets_the_first_offer() {
    let fixture = fixture_with_snoozed_conversation().await;
    fixture.connect_agent(BOB, 4);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, Some(agent_id(ANN)));
}

#[tokio::test(start_paused = true)]
async fn woken_conversation_does_not_wait_for_an_assignee_who_is_away() {
    let fixture = fixture_with_snoozed_conversation().await;
    fixture.connect_agent(BOB, 1);
    fixture.set_agent_status(ANN, AgentStatus::Away);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, Some(agent_id(BOB)));
}

#[tokio::test(start_paused = true)]
async fn woken_conversation_waits_a_minute_for_a_busy_assignee() {
    let fixture = fixture_with_snoozed_conversation().await;
    fixture.open_conversation(2);
    fixture.let_tasks_run().await;
    fixture.accept_offer(2, ANN).await.unwrap();
    fixture.connect_agent(BOB, 1);
    assert_eq!(wake_and_find_offered_agent(&fixture).await, None);
    fixture.advance_seconds(66).await;
    assert_eq!(fixture.summary_of(1).assigned_or_offered_agent(), Some(agent_id(BOB)));
}
