//! Tests assignments from the reservation to the wrap-up time, and their interruptions.

use super::fixture::*;
use crate::operations::{ConversationOperation, OperationRunner, RoutingTaskResult};
use crate::saga::SagaRunner;
use crate::site_agent_matcher::SiteAgentMatcher;
use frontdesk_conversation::{Command, ConversationPhase, ConversationSummary, TransferTarget};
use frontdesk_conversation_rpc::api::routing::Routing;
use frontdesk_core::principal::{Participant, UserRole};
use frontdesk_presence_core::{AgentStatus, ReservationState};
use frontdesk_proto::v1::{OfferOutcome, server_frame::Frame};
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// There are also more of them than one round takes from a queue.
#[tokio::test(start_paused = true)]
async fn offers_beyond_operation_limit_follow_later() {
    let fixture = RoutingFixture::start();
    fixture.open_conversations(700);
    for n in 0..20 {
        fixture.connect_agent(1_000 + n, 40);
    }
    fixture.let_tasks_run().await;
    let is_offered =
        |summary: &ConversationSummary| matches!(summary.phase, ConversationPhase::Offered(_));
    assert!(fixture.roles.sessions.summaries().iter().all(is_offered));
    let used_slots: u32 =
        fixture.roles.presence.agent_views().iter().map(|view| view.used_slots).sum();
    assert_eq!(used_slots, 700);
}

#[tokio::test(start_paused = true)]
async fn only_the_site_with_too_many_operations_waits_for_their_end() {
    let fixture = RoutingFixture::new();
    let mut operations = OperationRunner::new(SagaRunner::new(fixture.routing_deps()));
    let mut matcher = SiteAgentMatcher::default();
    for n in 1..=500 {
        let repair = ConversationOperation::Repair { site: demo_site(), agents_to_check: vec![] };
        operations.start_or_queue_operation(conversation_id(n), repair).unwrap();
    }

    matcher.mark_site_dirty(&demo_site());
    let quiet_site: frontdesk_core::ids::SiteId = "quiet".parse().unwrap();
    matcher.mark_site_dirty(&quiet_site);
    assert_eq!(matcher.take_dirty_sites(&operations), [quiet_site]);

    while let Some(result) = operations.next_result().await {
        let RoutingTaskResult::OperationFinished(conversation, _) = result else {
            panic!("a repair failed")
        };
        operations.finish_and_start_next_operation(conversation);
    }
    assert_eq!(matcher.take_dirty_sites(&operations), [demo_site()]);
}

#[tokio::test(start_paused = true)]
async fn conversation_is_offered_after_panicked_read_of_the_settings() {
    let fixture = RoutingFixture::start();
    fixture.connect_agent(ANN, 1);
    fixture.let_tasks_run().await;
    fixture.roles.calls.inject("find_site_config", frontdesk_fakes::Fault::PanicOnce);
    fixture.open_conversation(1);
    fixture.advance_seconds(2).await;
    fixture.expect_offer(1, ANN);
}

#[tokio::test(start_paused = true)]
async fn agent_is_notified_of_offer_and_assignment() {
    let fixture = RoutingFixture::with_offer_to_ann(2).await;
    assert_eq!(fixture.used_slots(ANN), 1);
    let notices = fixture.take_notices();
    assert!(matches!(&notices[..], [(Some(Frame::Offer(_)), _)]), "{notices:?}");

    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.let_tasks_run().await;
    assert!(fixture.is_assigned(1, ANN));
    assert_eq!(fixture.agent_view(ANN).reservations[0].state, ReservationState::Active);
    let notices = fixture.take_notices();
    let [(Some(Frame::OfferRemoved(closed)), _), (None, assigned)] = &notices[..] else {
        panic!("{notices:?}")
    };
    assert_eq!(closed.outcome(), OfferOutcome::Unspecified);
    assert_eq!(assigned, conversation_id(1).as_bytes());
}

#[tokio::test(start_paused = true)]
async fn accepting_twice_succeeds_and_others_are_rejected() {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    let offer = fixture.expect_offer(1, ANN);
    let routing = fixture.routing();
    let accept_as = |role, id| {
        let routing = routing.clone();
        let caller = principal(role, id);
        async move { routing.accept_offer(&caller, conversation_id(1), offer).await }
    };
    assert!(matches!(accept_as(UserRole::Agent, BOB).await, Err(ApiError::NotFound(_))));
    assert!(matches!(accept_as(UserRole::Visitor, 1).await, Err(ApiError::Forbidden(_))));
    assert_eq!(accept_as(UserRole::Agent, ANN).await, Ok(()));
    assert_eq!(accept_as(UserRole::Agent, ANN).await, Ok(()));

    let mut other_site_agent = principal(UserRole::Agent, ANN);
    other_site_agent.site = "other".parse().unwrap();
    let rejected = routing.accept_offer(&other_site_agent, conversation_id(1), offer).await;
    assert!(matches!(rejected, Err(ApiError::NotFound(_))));
}

#[tokio::test(start_paused = true)]
async fn declined_offer_goes_to_next_agent() {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    fixture.connect_agent(BOB, 1);
    let offer = fixture.expect_offer(1, ANN);
    fixture.take_notices();
    fixture.decline_offer(1, ANN).await.unwrap();
    fixture.let_tasks_run().await;
    fixture.expect_offer(1, BOB);
    assert_eq!(fixture.used_slots(ANN), 0);

    let notices = fixture.take_notices();
    let Some((Some(Frame::OfferRemoved(closed)), _)) = notices.first() else {
        panic!("{notices:?}")
    };
    assert_eq!(closed.outcome(), OfferOutcome::Declined);

    // Repeating a completed step succeeds.
    let caller = principal(UserRole::Agent, ANN);
    let repeated = fixture.routing().decline_offer(&caller, conversation_id(1), offer, "").await;
    assert_eq!(repeated, Ok(()));
    let late_reply = fixture.routing().accept_offer(&caller, conversation_id(1), offer).await;
    assert!(matches!(late_reply, Err(ApiError::InvalidState(_))));
}

#[tokio::test(start_paused = true)]
async fn only_agent_gets_declined_offer_again_after_pause() {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    fixture.decline_offer(1, ANN).await.unwrap();
    fixture.let_tasks_run().await;
    assert_eq!(fixture.summary_of(1).phase, ConversationPhase::Waiting);
    fixture.advance_seconds(4).await;
    assert_eq!(fixture.summary_of(1).phase, ConversationPhase::Waiting);
    fixture.advance_seconds(2).await;
    fixture.expect_offer(1, ANN);
}

#[tokio::test(start_paused = true)]
async fn expired_offer_goes_to_next_agent() {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    let offer = fixture.expect_offer(1, ANN);
    fixture.connect_agent(BOB, 1);
    fixture.take_notices();
    fixture.advance_seconds(OFFER_SECS + 1).await;
    fixture.expect_offer(1, BOB);
    assert_eq!(fixture.used_slots(ANN), 0);

    let notices = fixture.take_notices();
    let Some((Some(Frame::OfferRemoved(closed)), _)) = notices.first() else {
        panic!("{notices:?}")
    };
    assert_eq!(closed.outcome(), OfferOutcome::Expired);
    let caller = principal(UserRole::Agent, ANN);
    let late_reply = fixture.routing().accept_offer(&caller, conversation_id(1), offer).await;
    assert!(matches!(late_reply, Err(ApiError::InvalidState(_))));
}

#[tokio::test(start_paused = true)]
async fn next_offer_follows_wrap_up_time() {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.open_conversation(2);
    fixture.let_tasks_run().await;
    assert_eq!(fixture.summary_of(2).phase, ConversationPhase::Waiting);
    fixture.send_client_command(UserRole::Agent, ANN, 1, Command::RESOLVE);
    fixture.let_tasks_run().await;
    assert!(matches!(fixture.agent_view(ANN).reservations[0].state, ReservationState::WrapUp(_)));
    fixture.advance_seconds(WRAP_UP_SECS - 1).await;
    assert_eq!(fixture.summary_of(2).phase, ConversationPhase::Waiting);
    fixture.advance_seconds(2).await;
    fixture.expect_offer(2, ANN);
}

#[tokio::test(start_paused = true)]
async fn visitor_leaving_during_offer_causes_no_wrap_up() {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    fixture.take_notices();
    fixture.send_client_command(UserRole::Visitor, 1, 1, Command::RESOLVE);
    fixture.let_tasks_run().await;
    assert_eq!(fixture.used_slots(ANN), 0);
    let notices = fixture.take_notices();
    let [(Some(Frame::OfferRemoved(closed)), _)] = &notices[..] else { panic!("{notices:?}") };
    assert_eq!(closed.outcome(), OfferOutcome::Withdrawn);
}

#[tokio::test(start_paused = true)]
async fn conversations_of_disconnected_agent_go_to_others() {
    let fixture = RoutingFixture::start();
    fixture.connect_agent(ANN, 2);
    fixture.open_conversations(2);
    fixture.let_tasks_run().await;
    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.disconnect_agent(ANN);
    fixture.advance_seconds(29).await;
    assert!(fixture.is_assigned(1, ANN));
    fixture.connect_agent(BOB, 2);
    fixture.advance_seconds(2).await;
    fixture.let_tasks_run().await;
    fixture.expect_offer(1, BOB);
    fixture.expect_offer(2, BOB);
    assert_eq!(fixture.used_slots(ANN), 0);
}

#[tokio::test(start_paused = true)]
async fn transfer_goes_to_named_agent() {
    let fixture = RoutingFixture::with_offer_to_ann(2).await;
    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.connect_agent(BOB, 2);
    let target = TransferTarget::Agent(Participant::agent_participant(agent_id(BOB), ""));
    let transfer = Command::Transfer { target, note: Arc::from(""), warm: false };
    fixture.send_client_command(UserRole::Agent, ANN, 1, transfer);
    fixture.let_tasks_run().await;
    fixture.expect_offer(1, BOB);
    assert_eq!(fixture.used_slots(ANN), 0);
}

#[tokio::test(start_paused = true)]
async fn offers_never_exceed_agent_capacity() {
    let fixture = RoutingFixture::start();
    fixture.open_conversations(10);
    fixture.connect_agent(ANN, 3);
    fixture.connect_agent(BOB, 2);
    fixture.let_tasks_run().await;
    assert_eq!((fixture.used_slots(ANN), fixture.used_slots(BOB)), (3, 2));
    // The first five conversations in order of arrival.
    for id in 1..=10 {
        let offered = fixture.open_offer(id).is_some();
        assert_eq!(offered, id <= 5, "{id}");
    }
}

#[tokio::test(start_paused = true)]
async fn offer_survives_restart_and_is_announced_again() {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    fixture.take_running_routing().stop().await;
    fixture.take_notices();
    fixture.restart_routing();
    fixture.advance_seconds(1).await;
    assert!(matches!(&fixture.take_notices()[..], [(Some(Frame::Offer(_)), _)]));
    fixture.advance_seconds(OFFER_SECS).await;
    assert_eq!(fixture.summary_of(1).phase, ConversationPhase::Waiting);
    assert_eq!(fixture.used_slots(ANN), 0);
}

#[tokio::test(start_paused = true)]
async fn busy_agent_keeps_conversations_and_gets_no_offers() {
    let fixture = RoutingFixture::with_offer_to_ann(2).await;
    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.set_agent_status(ANN, AgentStatus::Busy);
    fixture.open_conversation(2);
    fixture.advance_seconds(60).await;
    assert!(fixture.is_assigned(1, ANN));
    assert_eq!(fixture.summary_of(2).phase, ConversationPhase::Waiting);
}

#[tokio::test(start_paused = true)]
async fn lost_reservation_is_restored() {
    let fixture = RoutingFixture::with_offer_to_ann(1).await;
    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.let_tasks_run().await;
    fixture.drop_reservation(ANN, 1);
    // No other agent gets the conversation meanwhile.
    fixture.open_conversation(2);
    fixture.let_tasks_run().await;
    assert!(fixture.is_assigned(1, ANN));
    let view = fixture.agent_view(ANN);
    assert_eq!((view.used_slots, view.reservations[0].conversation), (1, conversation_id(1)));
    assert_eq!(view.reservations[0].state, ReservationState::Active);
}

#[tokio::test(start_paused = true)]
async fn conversation_without_capacity_returns_to_queue() {
    let fixture = RoutingFixture::start();
    fixture.connect_agent(ANN, 2);
    fixture.open_conversations(2);
    fixture.let_tasks_run().await;
    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.accept_offer(2, ANN).await.unwrap();
    fixture.let_tasks_run().await;
    fixture.connect_agent(ANN, 1);
    fixture.drop_reservation(ANN, 1);
    fixture.let_tasks_run().await;
    assert_eq!(fixture.summary_of(1).phase, ConversationPhase::Waiting);
    assert!(fixture.is_assigned(2, ANN));
}
