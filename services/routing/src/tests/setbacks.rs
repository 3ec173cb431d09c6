//! Tests routing after the clock or the journal has gone back.

use super::fixture::*;
use frontdesk_core::conversation::Offer;
use frontdesk_core::queue::SiteQueues;
use frontdesk_core::time::Millis;
use frontdesk_rpc::Routing as _;
use frontdesk_runtime::clock::Clock as _;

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
    *fixture.roles.queueing.queues.lock() = SiteQueues::default();
    fixture.open_conversation(1);
    wait_for_next_offer(&fixture, &first).await;
    assert_eq!(fixture.used_slots(ANN), 1);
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
