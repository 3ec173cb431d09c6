//! Tests routing after the clock or the journal has gone back, and after a panic.

use super::fixture::*;
use crate::router::{Router, RouterMessage, start_router};
use frontdesk_conversation::Offer;
use frontdesk_conversation_rpc::api::routing::{ConversationObserver as _, Routing as _};
use frontdesk_core::time::Millis;
use frontdesk_runtime::clock::Clock as _;
use std::time::Duration;

/// Waits for an offer other than this one, for two minutes at most.
async fn wait_for_next_offer(fixture: &RoutingFixture, previous: &Offer) -> Offer {
    for _ in 0..120 {
        fixture.advance_seconds(1).await;
        if let Some(offer) = fixture.open_offer(1).filter(|offer| offer.id != previous.id) {
            return offer;
        }
    }
    panic!("no new offer: {:?}", fixture.summary_of(1).phase)
}

#[tokio::test(start_paused = true)]
async fn unanswered_offer_ends_after_the_clock_was_set_back() {
    let fixture = RoutingFixture::new();
    fixture.clock.set(fixture.clock.now() + Millis::from_mins(120));
    fixture.restart_routing();
    fixture.connect_agent(ANN, 1);
    fixture.open_conversation(1);
    fixture.advance_seconds(1).await;
    let first = fixture.open_offer(1).unwrap();
    fixture.clock.set(fixture.clock.now() - Millis::from_mins(120));
    assert!(!wait_for_next_offer(&fixture, &first).await.has_expired(fixture.clock.now()));
}

#[tokio::test(start_paused = true)]
async fn conversation_is_offered_again_when_the_journal_loses_its_assignment() {
    let fixture = RoutingFixture::start();
    fixture.connect_agent(ANN, 1);
    fixture.open_conversation(1);
    fixture.advance_seconds(1).await;
    let first = fixture.open_offer(1).unwrap();
    fixture.accept_offer(1, ANN).await.unwrap();
    fixture.roles.sessions.lose_conversation(conversation_id(1));
    fixture.open_conversation(1);
    fixture.routing().observe_gap().await.unwrap();
    wait_for_next_offer(&fixture, &first).await;
    assert_eq!(fixture.used_slots(ANN), 1);
}

#[tokio::test(start_paused = true)]
async fn wait_from_a_clock_that_was_ahead_is_not_overtaken() {
    let fixture = RoutingFixture::new();
    fixture.clock.set(fixture.clock.now() + Millis::from_mins(120));
    fixture.open_conversation(2);
    fixture.clock.set(fixture.clock.now() - Millis::from_mins(120));
    fixture.restart_routing();
    fixture.advance_seconds(1).await;

    fixture.open_conversation(1);
    fixture.connect_agent(ANN, 1);
    fixture.let_tasks_run().await;

    fixture.expect_offer(2, ANN);
}

#[tokio::test(start_paused = true)]
async fn full_mailbox_of_one_site_does_not_reject_another_site() {
    let fixture = RoutingFixture::new();
    let settings = crate::settings::RoutingSettings::default();
    let (routing, _running) = crate::service::start_routing(fixture.routing_deps(), &settings);
    let mut accepted = 0;
    while routing.push_frame_to_agent(&demo_site(), agent_id(1), vec![]).await.is_ok() {
        accepted += 1;
    }
    assert_eq!(accepted, crate::router::MAILBOX_CAPACITY);
    let answer = routing.list_guest_conversations(&"quiet".parse().unwrap(), agent_id(1)).await;
    assert_eq!(answer, Ok(vec![]));
}

#[tokio::test(start_paused = true)]
async fn site_gets_no_offers_for_a_while_after_its_third_panic() {
    let fixture = RoutingFixture::new();
    let mut router = Router::new(fixture.routing_deps(), Duration::from_secs(10));
    for _ in 0..2 {
        router.quarantine.begin_work(demo_site());
        router.quarantine.blame_panic();
    }
    router.quarantine.begin_work(demo_site());
    let (_mailbox, messages) = frontdesk_rpc::fair_channel(1);
    let (control, control_messages) = tokio::sync::mpsc::channel(1);
    let _tasks = start_router(router, messages, control_messages);

    control.try_send(RouterMessage::Query(Box::new(|_| panic!("a planned panic")))).unwrap();
    fixture.advance_seconds(1).await;
    fixture.connect_agent(ANN, 1);
    fixture.open_conversation(1);
    for _ in 0..29 {
        fixture.advance_seconds(10).await;
        assert_eq!(fixture.open_offer(1), None);
    }

    fixture.advance_seconds(25).await;
    assert!(fixture.open_offer(1).is_some());
}
