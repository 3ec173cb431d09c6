//! Tests that routing works from pushes alone, and recovers when one is lost, late or repeated.

use super::fixture::*;
use frontdesk_conversation::Command;
use frontdesk_conversation_rpc::api::routing::ConversationObserver as _;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Epoch;
use frontdesk_core::principal::UserRole;
use frontdesk_fakes::Fault;
use frontdesk_presence_core::ReservationState;
use frontdesk_rpc::ShardHost as _;
use std::sync::Arc;

/// Ann is online with two slots. The comparisons of the start are over, and the first audit is 55 s
/// away.
async fn start_quiet_routing() -> RoutingFixture {
    let fixture = RoutingFixture::start();
    fixture.connect_agent(ANN, 2);
    fixture.advance_seconds(15).await;
    fixture
}

async fn assign_new_chat_to_ann(fixture: &RoutingFixture, n: u128) {
    fixture.open_conversation(n);
    fixture.let_tasks_run().await;
    fixture.accept_offer(n, ANN).await.unwrap();
    fixture.let_tasks_run().await;
}

#[tokio::test(start_paused = true)]
async fn whole_chat_needs_six_calls_and_then_nothing_until_the_audit() {
    let fixture = start_quiet_routing().await;
    let count_calls = || ["sessions", "presence", "queueing"].map(|r| fixture.roles.calls.count(r));
    let [sessions, presence, _] = count_calls();

    assign_new_chat_to_ann(&fixture, 1).await;
    fixture.send_client_command(UserRole::Agent, ANN, 1, Command::RESOLVE);
    fixture.advance_seconds(50).await;

    // Offer, accept, and the read before the release; reserve, confirm and release.
    assert_eq!(count_calls(), [sessions + 3, presence + 3, 0]);
    assert_eq!(fixture.used_slots(ANN), 0);
}

#[tokio::test(start_paused = true)]
async fn lost_pushes_are_found_after_a_gap_and_otherwise_by_the_audit() {
    for is_gap_reported in [true, false] {
        let fixture = start_quiet_routing().await;
        assign_new_chat_to_ann(&fixture, 1).await;
        let first_state = || fixture.agent_view(ANN).reservations[0].state;

        fixture.roles.sessions.routing.lock().take();
        fixture.send_client_command(UserRole::Visitor, 1, 1, Command::RESOLVE);
        fixture.open_conversation(2);
        fixture.advance_seconds(30).await;
        assert_eq!((first_state(), fixture.open_offer(2)), (ReservationState::Active, None));

        if is_gap_reported {
            fixture.routing().observe_gap().await.unwrap();
            fixture.let_tasks_run().await;
        } else {
            fixture.advance_seconds(30).await;
        }
        assert!(matches!(first_state(), ReservationState::WrapUp(_)));
        fixture.expect_offer(2, ANN);
    }
}

#[tokio::test(start_paused = true)]
async fn late_push_of_a_resolved_chat_keeps_no_slot() {
    let fixture = start_quiet_routing().await;
    fixture.open_conversation(1);
    let waiting = Arc::new(fixture.summary_of(1));
    fixture.send_client_command(UserRole::Visitor, 1, 1, Command::RESOLVE);
    fixture.let_tasks_run().await;

    fixture.routing().observe_changed_conversations(vec![waiting]).await.unwrap();
    fixture.let_tasks_run().await;

    assert_eq!((fixture.open_offer(1), fixture.used_slots(ANN)), (None, 0));
}

/// Pushes wait for their batch, so a comparison can find the end of a short chat before they arrive.
#[tokio::test(start_paused = true)]
async fn late_pushes_of_a_resolved_chat_do_not_offer_it_again() {
    let fixture = start_quiet_routing().await;
    fixture.open_conversation(1);
    fixture.let_tasks_run().await;
    fixture.roles.sessions.routing.lock().take();
    let mut late_pushes = vec![Arc::new(fixture.summary_of(1))];
    fixture.accept_offer(1, ANN).await.unwrap();
    late_pushes.push(Arc::new(fixture.summary_of(1)));
    fixture.send_client_command(UserRole::Visitor, 1, 1, Command::RESOLVE);
    late_pushes.push(Arc::new(fixture.summary_of(1)));
    fixture.routing().observe_gap().await.unwrap();
    fixture.let_tasks_run().await;
    assert!(matches!(fixture.agent_view(ANN).reservations[0].state, ReservationState::WrapUp(_)));
    fixture.take_notices();

    fixture.routing().observe_changed_conversations(late_pushes).await.unwrap();
    fixture.let_tasks_run().await;

    assert_eq!(fixture.take_notices(), []);
}

#[tokio::test(start_paused = true)]
async fn new_chat_does_not_overtake_those_that_waited_before_the_takeover() {
    let fixture = start_quiet_routing().await;
    let observer = fixture.roles.sessions.routing.lock().take();
    fixture.open_conversations(2);
    *fixture.roles.sessions.routing.lock() = observer;
    fixture.roles.calls.inject("list_changed_conversation_summaries", Fault::Unavailable);
    let shard = (ShardId::of_site(&demo_site()), Epoch::new(2));
    fixture.routing().acquire_shards(&[shard]).await.unwrap();
    fixture.advance_seconds(1).await;

    fixture.open_conversation(3);
    fixture.advance_seconds(1).await;
    fixture.roles.calls.heal();
    fixture.advance_seconds(2).await;

    assert_eq!([1, 2, 3].map(|n| fixture.open_offer(n).is_some()), [true, true, false]);
}

/// The saga has reserved Sue's slot, and fails before it can tell the router.
#[tokio::test(start_paused = true)]
async fn slots_of_a_failed_takeover_are_released_before_the_audit() {
    let fixture = start_quiet_routing().await;
    assign_new_chat_to_ann(&fixture, 1).await;
    fixture.connect_agent(SUE, 1);
    fixture.roles.calls.inject("apply_system_command", Fault::Unavailable);
    fixture.roles.calls.inject("find_agent_view", Fault::Unavailable);

    let supervisor = principal(UserRole::Supervisor, SUE);
    assert!(fixture.assign_to_caller(1, &supervisor).await.is_err());
    assert_eq!(fixture.used_slots(SUE), 1);
    fixture.roles.calls.heal();
    fixture.advance_seconds(11).await;

    assert_eq!((fixture.used_slots(ANN), fixture.used_slots(SUE)), (1, 0));
}
