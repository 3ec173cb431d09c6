//! Tests that the work of routing stays bounded when there are many conversations.

use super::fixture::*;
use frontdesk_conversation_rpc::api::paging::OpenConversationPager;
use frontdesk_conversation_rpc::api::routing::Routing as _;
use frontdesk_runtime::clock::Clock as _;

#[tokio::test(start_paused = true)]
async fn steady_arrivals_share_rounds() {
    let fixture = RoutingFixture::start();
    (1_000..1_004).for_each(|agent| fixture.connect_agent(agent, 100));
    for n in 1..=400 {
        fixture.open_conversation(n);
        tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    }
    fixture.advance_seconds(1).await;
    assert!((1..=400).all(|n| fixture.open_offer(n).is_some()));
    // Each round reads the settings once.
    assert!(fixture.roles.calls.count("find_site_config") < 90);
}

#[tokio::test(start_paused = true)]
async fn overload_lets_chats_wait_and_all_are_offered_afterwards() {
    let fixture = RoutingFixture::start();
    fixture.connect_agent(ANN, 100);
    for _ in 0..2 {
        fixture.advance_seconds(2).await;
        fixture.routing().slow_down_offers(&demo_site()).await.unwrap();
    }
    fixture.let_tasks_run().await;
    let count_offers = || (1..=60).filter(|n| fixture.open_offer(*n).is_some()).count();

    fixture.open_conversations(60);
    fixture.advance_seconds(2).await;
    assert!((8..20).contains(&count_offers()), "{} offers", count_offers());

    fixture.advance_seconds(10).await;
    assert_eq!(count_offers(), 60);
}

#[tokio::test(start_paused = true)]
async fn check_reads_recent_changes_and_a_part_of_the_rest() {
    let fixture = RoutingFixture::new();
    let mut pager = OpenConversationPager::default();
    let sessions = fixture.roles.sessions.as_ref();
    *sessions.page_length.lock() = 2_000;
    (1..=2_100).for_each(|n| fixture.open_conversation(n));

    for (new, expected, ends_pass) in
        [(9_001, 2_101, true), (9_002, 2_002, false), (9_003, 103, true)]
    {
        fixture.advance_seconds(10).await;
        fixture.open_conversation(new);
        pager.begin_check(fixture.clock.now());
        let mut count = 0;
        while let Some(page) = pager.fetch_next_conversations(sessions).await.unwrap() {
            count += page.len();
        }
        assert_eq!((count, pager.is_missing(conversation_id(7_000))), (expected, ends_pass));
        assert!(![1, 2_100, new].into_iter().any(|n| pager.is_missing(conversation_id(n))));
    }
}
