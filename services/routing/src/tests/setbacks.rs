//! Tests routing after the clock or the journal has gone back.

use super::fixture::*;
use frontdesk_core::conversation::{ConversationPhase, Offer};
use frontdesk_core::principal::UserRole;
use frontdesk_core::queue::SiteQueues;
use frontdesk_rpc::Routing as _;
use std::sync::atomic::Ordering;

fn open_offer(fixture: &RoutingFixture) -> Option<Offer> {
    match fixture.summary_of(1).phase {
        ConversationPhase::Offered(offer) => Some(offer),
        _ => None,
    }
}

/// Waits for an offer other than this one, for two minutes at most.
async fn wait_for_next_offer(fixture: &RoutingFixture, previous: &Offer) -> Offer {
    for _ in 0..120 {
        fixture.advance_seconds(1).await;
        if let Some(offer) = open_offer(fixture).filter(|offer| offer.id != previous.id) {
            return offer;
        }
    }
    panic!("no new offer: {:?}", fixture.summary_of(1).phase)
}

#[tokio::test(start_paused = true)]
async fn unanswered_offer_ends_after_the_clock_was_set_back() {
    let fixture = RoutingFixture::new();
    fixture.clock_error.store(2 * 3_600_000, Ordering::Relaxed);
    let _running = fixture.start_routing();
    fixture.connect_agent(10, 1);
    fixture.open_conversation(1).await;
    fixture.advance_seconds(1).await;
    let first = open_offer(&fixture).unwrap();
    fixture.clock_error.store(0, Ordering::Relaxed);
    assert!(!wait_for_next_offer(&fixture, &first).await.has_expired(fixture.now()));
}

#[tokio::test(start_paused = true)]
async fn conversation_is_offered_again_when_the_journal_loses_its_assignment() {
    let fixture = RoutingFixture::new();
    let _running = fixture.start_routing();
    fixture.connect_agent(10, 1);
    fixture.open_conversation(1).await;
    fixture.advance_seconds(1).await;
    let first = open_offer(&fixture).unwrap();
    let agent = test_principal(UserRole::Agent, 10);
    fixture.routing_service().accept_offer(&agent, conversation_id(1), first.id).await.unwrap();
    fixture.lock_state().conversations.clear();
    fixture.lock_state().queues = SiteQueues::default();
    fixture.open_conversation(1).await;
    wait_for_next_offer(&fixture, &first).await;
    assert_eq!(fixture.agent_view(10).used_slots, 1);
}

#[tokio::test(start_paused = true)]
async fn full_mailbox_of_one_site_does_not_refuse_another_site() {
    let fixture = RoutingFixture::new();
    let settings = crate::settings::RoutingSettings::default();
    let (routing, _running) = crate::service::start_routing(fixture.routing_deps(), &settings);
    let mut accepted = 0;
    while routing.push_frame_to_agent(&site_id(), agent_id(1), vec![]).await.is_ok() {
        accepted += 1;
    }
    assert_eq!(accepted, crate::router::MAILBOX_CAPACITY);
    let answer = routing.list_guest_conversations(&"quiet".parse().unwrap(), agent_id(1)).await;
    assert_eq!(answer, Ok(vec![]));
}
