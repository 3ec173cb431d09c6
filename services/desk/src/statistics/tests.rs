//! Tests recorded conversations and the trial of rules.

use super::StatisticsService;
use crate::test_chats::TestChats;
use crate::tests::{demo_site_id, start_demo_desk};
use frontdesk_core::ids::VisitorId;
use frontdesk_fakes::at_minute;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::Statistics as _;
use std::sync::Arc;
use uuid::Uuid;

async fn start_statistics() -> (StatisticsService, TestChats, tempfile::TempDir) {
    let ((desk, folder), sessions) = (start_demo_desk().await, TestChats::new());
    let desk = Arc::new(desk);
    (StatisticsService::new(desk, sessions.role.clone(), sessions.clock.clone()), sessions, folder)
}

#[tokio::test]
async fn recorded_arrivals_cover_their_period() {
    let (statistics, sessions, _folder) = start_statistics().await;
    let accounts = statistics.desk.list_accounts(&demo_site_id()).await.unwrap().len();
    let visitor = VisitorId::from_uuid(Uuid::now_v7());
    for minute in 1..=5 {
        sessions.clock.set(at_minute(minute));
        sessions.start_conversation(visitor, "");
    }
    sessions.clock.set(at_minute(10));

    let minute_to_proto = |minute: u64| Some(timestamp_to_proto(at_minute(minute)));
    let request =
        v1::ListRecordedArrivalsRequest { from: minute_to_proto(2), to: minute_to_proto(5) };
    let (mut page_start, mut found, mut agents) = (None, 0, Vec::new());
    loop {
        assert!(agents.is_empty(), "accounts come with the last page");
        let arrivals = statistics
            .list_recorded_conversations(&demo_site_id(), &request, page_start)
            .await
            .unwrap();
        found += arrivals.page.conversations.len();
        agents = arrivals.page.agents;
        page_start = arrivals.next_page;
        if page_start.is_none() {
            break;
        }
    }
    assert_eq!((found, agents.len()), (3, accounts));
}

#[tokio::test]
async fn trial_of_rules_reports_when_it_read_only_the_newest_conversations() {
    let (statistics, sessions, _folder) = start_statistics().await;
    let visitor = VisitorId::from_uuid(Uuid::now_v7());
    let ids = [1, 2, 3].map(|minute| {
        sessions.clock.set(at_minute(minute));
        sessions.start_conversation(visitor, "").to_string()
    });
    for (first_minute, is_partial) in [(1, true), (2, false)] {
        let request = v1::TryRulesRequest {
            document: "rules: [{ name: all, on: started, do: [{ tag: new }] }]".into(),
            from: Some(timestamp_to_proto(at_minute(first_minute))),
            prune: false,
        };
        let tried = statistics.replay_draft_rules(&demo_site_id(), &request).await.unwrap();
        assert_eq!((tried.conversation_count, tried.is_partial), (2, is_partial));
        let examples = tried.rules[0].examples.iter().map(|example| &example.conversation_id);
        assert_eq!(examples.collect::<Vec<_>>(), [&ids[2], &ids[1]]);
    }
}

#[tokio::test]
async fn trial_counts_delayed_rules_of_chats_that_ended_before_the_period() {
    let (statistics, sessions, _folder) = start_statistics().await;
    let visitor = VisitorId::from_uuid(Uuid::now_v7());
    for minute in [1, 2] {
        sessions.clock.set(at_minute(minute));
        sessions.resolve_conversation(sessions.start_conversation(visitor, ""), visitor);
    }
    sessions.clock.set(at_minute(20));
    let document = "
rules:
  - { name: all, on: resolved, after: 10m, do: [{ tag: a }] }
  - { name: returning, on: resolved, after: 10m, when: { chats: 2.. }, do: [{ tag: b }] }
  - { name: not yet, on: resolved, after: 1h, do: [{ tag: c }] }";
    let from = Some(timestamp_to_proto(at_minute(5)));
    let request = v1::TryRulesRequest { document: document.into(), from, prune: false };
    let tried = statistics.replay_draft_rules(&demo_site_id(), &request).await.unwrap();
    let count = |name| tried.rules.iter().find(|rule| rule.name == name).unwrap().fired_count;
    assert_eq!(["all", "returning", "not yet"].map(count), [2, 1, 0]);
}
