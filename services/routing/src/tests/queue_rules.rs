//! Tests the rules of queues: automatic acceptance, counting and limits.

use super::fixture::*;
use frontdesk_conversation::agent_matching::{AcceptanceMode, LanguageRequirement, MatchingRules};
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::{Command, ConversationPhase};
use frontdesk_core::principal::UserRole;
use frontdesk_fakes::start_request;
use frontdesk_presence_core::{AgentProfile, AgentStatus, ReservationState};
use std::sync::Arc;

fn matching_rules(rules: MatchingRules) -> impl FnOnce(&mut EngineConfig) {
    move |config| config.queues[0].rules = Arc::new(rules)
}

#[tokio::test(start_paused = true)]
async fn automatic_acceptance_assigns_at_once() {
    let rules = MatchingRules { acceptance: AcceptanceMode::Auto, ..MatchingRules::default() };
    let fixture = RoutingFixture::start_with_config(matching_rules(rules));
    fixture.connect_agent(ANN, 1);
    fixture.open_conversations(2);
    fixture.let_tasks_run().await;
    assert!(fixture.is_assigned(1, ANN));
    assert_eq!(fixture.agent_view(ANN).reservations[0].state, ReservationState::Active);
    assert_eq!(
        fixture.summary_of(2).phase,
        ConversationPhase::Waiting,
        "the agent has only one slot"
    );

    let notices = fixture.take_notices();
    let assigned = |notices: &(_, Vec<u8>)| notices.1 == conversation_id(1).as_bytes();
    assert!(
        notices.iter().any(assigned),
        "the agent's connections are told to subscribe: {notices:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn unservable_conversations_do_not_block_later_ones() {
    let language = Some(LanguageRequirement { require: true, relax_after: None });
    let fixture = RoutingFixture::start_with_config(matching_rules(MatchingRules {
        language_rule: language,
        ..MatchingRules::default()
    }));
    let languages = vec!["de".parse().unwrap()];
    let german = AgentProfile { languages, capacity: 1, ..AgentProfile::default() };
    fixture.roles.presence.connect_agent(agent_id(BOB), german);
    fixture.set_agent_status(BOB, AgentStatus::Busy);
    for n in 1..=100 {
        fixture.open_conversation_in_language(n, "de");
    }

    fixture.open_conversation(101);
    fixture.connect_agent(ANN, 1);
    fixture.let_tasks_run().await;
    let offered: Vec<u128> = (1..=101).filter(|n| fixture.open_offer(*n).is_some()).collect();
    assert_eq!(offered, [101]);
    fixture.set_agent_status(BOB, AgentStatus::Online);
    fixture.let_tasks_run().await;
    assert!(fixture.open_offer(1).is_some());
}

#[tokio::test(start_paused = true)]
async fn new_priority_and_weight_apply_to_waiting_conversations() {
    let fixture = RoutingFixture::start();
    drop(fixture.roles.sites.queue("vip"));
    fixture.open_conversation(1);
    fixture.advance_seconds(60).await;
    fixture.send_client_command(
        UserRole::Visitor,
        2,
        2,
        Command::Start(Box::new(start_request("vip"))),
    );
    fixture.let_tasks_run().await;

    fixture.roles.sites.queue("vip").priority_minutes = 5;
    fixture.roles.sites.queue("vip").weight = 2;
    fixture.connect_agent(ANN, 2);
    fixture.let_tasks_run().await;

    fixture.expect_offer(2, ANN);
    assert_eq!((fixture.open_offer(1), fixture.used_slots(ANN)), (None, 2));
}

#[tokio::test(start_paused = true)]
async fn agent_who_misses_offers_is_set_to_away() {
    let fixture = RoutingFixture::start_with_config(|config| config.away_after_missed = Some(2));
    fixture.connect_agent(ANN, 1);
    fixture.open_conversation(1);
    fixture.let_tasks_run().await;
    fixture.advance_seconds(OFFER_SECS + 1).await;
    assert_eq!((fixture.agent_view(ANN).missed_offers, fixture.used_slots(ANN)), (1, 0));

    // Offered again, because Ann is the only agent.
    fixture.advance_seconds(6).await;
    assert!(fixture.open_offer(1).is_some());

    fixture.advance_seconds(OFFER_SECS + 1).await;
    let view = fixture.agent_view(ANN);
    assert_eq!(
        (view.status, &*view.status_reason),
        (AgentStatus::Away, "missed 2 offers in a row")
    );
    fixture.advance_seconds(60).await;
    assert_eq!(fixture.summary_of(1).phase, ConversationPhase::Waiting, "no agent is online");

    fixture.connect_agent(BOB, 1);
    fixture.let_tasks_run().await;
    fixture.accept_offer(1, BOB).await.unwrap();
    // When Ann returns, the count starts from zero.
    fixture.set_agent_status(ANN, AgentStatus::Online);
    assert_eq!(fixture.agent_view(ANN).missed_offers, 0);
}

#[tokio::test(start_paused = true)]
async fn declined_offer_does_not_count_as_missed() {
    let fixture = RoutingFixture::start_with_config(|config| config.away_after_missed = Some(1));
    fixture.connect_agent(ANN, 2);
    fixture.open_conversation(1);
    fixture.let_tasks_run().await;
    fixture.decline_offer(1, ANN).await.unwrap();
    fixture.let_tasks_run().await;
    assert_eq!(
        (fixture.agent_view(ANN).missed_offers, fixture.agent_view(ANN).status),
        (0, AgentStatus::Online)
    );
}

#[tokio::test(start_paused = true)]
async fn queue_limit_per_agent_is_respected() {
    let fixture = RoutingFixture::start_with_config(matching_rules(MatchingRules {
        max_per_agent: Some(1),
        ..MatchingRules::default()
    }));
    fixture.connect_agent(ANN, 5);
    fixture.open_conversations(3);
    fixture.let_tasks_run().await;
    fixture.advance_seconds(5).await;
    assert_eq!(fixture.used_slots(ANN), 1);
    assert!(fixture.agent_view(ANN).reservations[0].queue_limit.is_some());
    fixture.connect_agent(BOB, 5);
    fixture.let_tasks_run().await;
    assert_eq!((fixture.used_slots(ANN), fixture.used_slots(BOB)), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn limit_of_active_conversations_per_queue_is_respected() {
    let fixture = RoutingFixture::start_with_config(matching_rules(MatchingRules {
        max_active: Some(2),
        ..MatchingRules::default()
    }));
    fixture.connect_agent(ANN, 5);
    fixture.connect_agent(BOB, 5);
    fixture.open_conversations(4);
    fixture.let_tasks_run().await;
    fixture.advance_seconds(5).await;
    let offered = (1..=4).filter(|id| fixture.open_offer(*id).is_some()).count();
    assert_eq!(offered, 2);
}
