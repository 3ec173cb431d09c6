//! Tests taking conversations over, returning them to the queue, and guests.

use super::fixture::*;
use frontdesk_conversation::{Command, QueuedReason};
use frontdesk_conversation_rpc::api::routing::Routing;
use frontdesk_core::principal::{Participant, UserRole};
use frontdesk_presence_core::{AgentStatus, ReservationState};
use frontdesk_proto::v1::{OfferOutcome, ServerFrame, server_frame::Frame};
use frontdesk_rpc::ApiError;
use prost::Message as _;

async fn take_over(fixture: &RoutingFixture, role: UserRole, id: u128) -> Result<(), ApiError> {
    let result = fixture.assign_to_caller(id, &principal(role, SUE)).await;
    fixture.let_tasks_run().await;
    result
}

/// Ann has conversation 1. Sue is online but gets no offers.
async fn fixture_with_assigned_conversation() -> RoutingFixture {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.connect_agent(SUE, 1);
    fixture.let_tasks_run().await;
    fixture.take_notices();
    fixture
}

#[tokio::test(start_paused = true)]
async fn takeover_moves_capacity_to_supervisor() {
    let fixture = fixture_with_assigned_conversation().await;
    take_over(&fixture, UserRole::Supervisor, 1).await.unwrap();
    assert!(fixture.is_assigned(1, SUE));
    assert_eq!(fixture.agent_view(SUE).reservations[0].state, ReservationState::Active);
    assert!(
        matches!(fixture.agent_view(ANN).reservations[0].state, ReservationState::WrapUp(_)),
        "the former agent gets wrap-up time"
    );

    let notices = fixture.take_notices();
    let [(None, assigned)] = &notices[..] else { panic!("{notices:?}") };
    assert_eq!(
        assigned,
        conversation_id(1).as_bytes(),
        "the supervisor's connections are told to subscribe"
    );
    assert_eq!(take_over(&fixture, UserRole::Supervisor, 1).await, Ok(()));
    fixture.advance_seconds(WRAP_UP_SECS + 15).await;
    assert_eq!((fixture.used_slots(ANN), fixture.used_slots(SUE)), (0, 1));
}

#[tokio::test(start_paused = true)]
async fn supervisor_takes_over_own_offer() {
    let fixture = RoutingFixture::start();
    fixture.connect_agent(SUE, 1);
    fixture.open_conversation(1);
    fixture.let_tasks_run().await;
    assert_eq!(fixture.used_slots(SUE), 1);
    take_over(&fixture, UserRole::Supervisor, 1).await.unwrap();
    assert!(fixture.is_assigned(1, SUE));
    fixture.advance_seconds(40).await;
    assert_eq!(
        fixture.agent_view(SUE).reservations[0].state,
        ReservationState::Active,
        "the supervisor keeps the slot"
    );
}

#[tokio::test(start_paused = true)]
async fn takeover_withdraws_offers_and_takes_waiting_conversations() {
    let fixture = RoutingFixture::start();
    fixture.connect_agent(ANN, 1);
    fixture.open_conversation(1);
    fixture.open_conversation(2);
    fixture.let_tasks_run().await;
    fixture.take_notices();

    let offered = (1..=2).find(|id| fixture.open_offer(*id).is_some());
    let (offered, waiting) = if offered == Some(1) { (1, 2) } else { (2, 1) };
    fixture.connect_agent(SUE, 2);
    fixture.set_agent_status(ANN, AgentStatus::Busy);
    take_over(&fixture, UserRole::Supervisor, offered).await.unwrap();
    assert!(fixture.is_assigned(offered, SUE));

    let closed = fixture.take_notices().into_iter().find_map(|(frame, _)| match frame {
        Some(Frame::OfferRemoved(closed)) => Some(closed.outcome()),
        _ => None,
    });
    assert_eq!(closed, Some(OfferOutcome::Withdrawn));
    assert_eq!(fixture.used_slots(ANN), 0, "an agent who only had an offer is free at once");

    take_over(&fixture, UserRole::Supervisor, waiting).await.unwrap();
    assert!(fixture.is_assigned(waiting, SUE));
    assert_eq!(fixture.used_slots(SUE), 2);
}

#[tokio::test(start_paused = true)]
async fn takeover_without_capacity_or_permission_changes_nothing() {
    let fixture = fixture_with_assigned_conversation().await;
    let by_agent = take_over(&fixture, UserRole::Agent, 1).await;
    assert!(matches!(by_agent, Err(ApiError::InvalidState(_))));
    let mut other_site_supervisor = principal(UserRole::Supervisor, SUE);
    other_site_supervisor.site = "other".parse().unwrap();
    let rejected = fixture.assign_to_caller(1, &other_site_supervisor).await;
    assert!(matches!(rejected, Err(ApiError::NotFound(_))));

    fixture.set_agent_status(SUE, AgentStatus::Away);
    let away = take_over(&fixture, UserRole::Supervisor, 1).await.unwrap_err();
    assert!(
        matches!(&away, ApiError::InvalidState(reason) if reason.contains("online")),
        "{away:?}"
    );

    fixture.set_agent_status(SUE, AgentStatus::Online);
    fixture.open_conversation(2);
    fixture.let_tasks_run().await;
    assert_eq!(fixture.used_slots(SUE), 1, "the supervisor gets the offer herself");
    let full = take_over(&fixture, UserRole::Supervisor, 1).await.unwrap_err();
    assert!(
        matches!(&full, ApiError::InvalidState(reason) if reason.contains("free slots")),
        "{full:?}"
    );
    assert!(fixture.is_assigned(1, ANN));
    assert_eq!(fixture.agent_view(ANN).reservations[0].state, ReservationState::Active);
}

#[tokio::test(start_paused = true)]
async fn released_conversation_is_offered_to_another_agent() {
    let fixture = fixture_with_assigned_conversation().await;
    fixture.send_client_command(UserRole::Supervisor, SUE, 1, Command::Unassign { agent: None });
    fixture.let_tasks_run().await;
    let summary = fixture.summary_of(1);
    assert_eq!(summary.arrival.reason, QueuedReason::Released);
    assert_eq!(
        summary.assigned_or_offered_agent(),
        Some(agent_id(SUE)),
        "Ann does not get it again"
    );
    assert_eq!(fixture.used_slots(ANN), 0);
}

#[tokio::test(start_paused = true)]
async fn guest_uses_no_capacity_and_leaves_when_offline() {
    let fixture = fixture_with_assigned_conversation().await;
    let invited_agent = Participant::agent_participant(agent_id(SUE), "");
    let invite = Command::Invite { agent: invited_agent, note: "".into() };
    fixture.send_client_command(UserRole::Agent, ANN, 1, invite);
    fixture.let_tasks_run().await;
    let invited_to =
        fixture.routing().list_invitations_and_mentions(&demo_site(), agent_id(SUE)).await;
    assert_eq!(invited_to, Ok(vec![conversation_id(1)]));

    fixture.send_client_command(UserRole::Agent, SUE, 1, Command::Join);
    fixture.let_tasks_run().await;
    assert_eq!(
        fixture.routing().list_invitations_and_mentions(&demo_site(), agent_id(SUE)).await,
        Ok(vec![])
    );
    assert_eq!(fixture.summary_of(1).guests.len(), 1);
    assert_eq!(fixture.used_slots(SUE), 0);

    let routing = fixture.routing();
    let guest_in = |site, agent| {
        let routing = routing.clone();
        async move { routing.list_guest_conversations(&site, agent_id(agent)).await }
    };
    assert_eq!(guest_in(demo_site(), SUE).await, Ok(vec![conversation_id(1)]));
    assert_eq!(guest_in(demo_site(), ANN).await, Ok(vec![]));
    assert_eq!(guest_in("other".parse().unwrap(), SUE).await, Ok(vec![]));

    fixture.disconnect_agent(SUE);
    fixture.advance_seconds(40).await;
    assert!(fixture.summary_of(1).guests.is_empty(), "offline guests are removed");
    assert_eq!(guest_in(demo_site(), SUE).await, Ok(vec![]));
    assert!(fixture.is_assigned(1, ANN));
}

#[tokio::test(start_paused = true)]
async fn guest_lost_during_downtime_is_removed_after_restart() {
    let fixture = fixture_with_assigned_conversation().await;
    let invited_agent = Participant::agent_participant(agent_id(SUE), "");
    let invite = Command::Invite { agent: invited_agent, note: "".into() };
    fixture.send_client_command(UserRole::Agent, ANN, 1, invite);
    fixture.send_client_command(UserRole::Agent, SUE, 1, Command::Join);
    fixture.let_tasks_run().await;
    drop(fixture.take_running_routing());
    fixture.disconnect_agent(SUE);
    fixture.advance_seconds(40).await;
    assert_eq!(fixture.summary_of(1).guests.len(), 1, "routing does not run");
    fixture.restart_routing();
    fixture.let_tasks_run().await;
    assert!(fixture.summary_of(1).guests.is_empty());
    assert!(fixture.is_assigned(1, ANN));
}

#[tokio::test(start_paused = true)]
async fn agent_receives_frame_pushed_by_gateway() {
    let fixture = fixture_with_assigned_conversation().await;
    let frame = Frame::Mention(frontdesk_proto::v1::MentionPush { seq: 7, ..Default::default() });
    let encoded = ServerFrame { id: 0, frame: Some(frame) }.encode_to_vec();
    fixture.routing().push_frame_to_agent(&demo_site(), agent_id(ANN), encoded).await.unwrap();
    fixture.let_tasks_run().await;
    let notices = fixture.take_notices();
    assert!(matches!(&notices[..], [(Some(Frame::Mention(m)), _)] if m.seq == 7), "{notices:?}");
}
