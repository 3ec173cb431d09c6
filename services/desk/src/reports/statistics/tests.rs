//! Tests the checks of requests, and the trial of rules.

use super::service::StatisticsService;
use crate::shared::test_api::TestApi;
use crate::shared::test_chats::TestChats;
use crate::tests::{demo_site_id, start_demo_desk};
use frontdesk_core::ids::VisitorId;
use frontdesk_fakes::at_minute;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use uuid::Uuid;

async fn start_statistics() -> (StatisticsService, TestChats, tempfile::TempDir) {
    let (desk, folder) = start_demo_desk().await;
    let sessions = TestChats::new();
    let desk = Arc::new(desk);
    (
        StatisticsService::new(
            desk.records.clone(),
            desk.documents.clone(),
            sessions.role.clone(),
            sessions.clock.clone(),
        ),
        sessions,
        folder,
    )
}

#[tokio::test]
async fn unusable_field_is_named() {
    let api = TestApi::start().await;
    let from = Some(timestamp_to_proto(at_minute(1)));
    let list = |figure: &str, filter: &str, token: &str| v1::ListCountedConversationsRequest {
        from,
        figure: figure.into(),
        filters: vec![filter.into()],
        page_token: token.into(),
        ..Default::default()
    };

    let plan = v1::PlanStaffingRequest { from, shrinkage: f64::NAN, ..Default::default() };
    let replay = v1::ReplayChatsRequest { from, to: from, extra_agents: 501, ..Default::default() };
    for (field, error) in [
        ("figure", api.call(list("stars", "tag=a", "")).await.err()),
        ("filters", api.call(list("rated", "colour=red", "")).await.err()),
        ("page_token", api.call(list("wait", "tag=", "7")).await.err()),
        ("shrinkage", api.call(plan).await.err()),
        ("extra_agents", api.call(replay).await.err()),
    ] {
        let Some(ApiError::InvalidFields(problems)) = error else { panic!("{field}: {error:?}") };
        assert_eq!(problems[0].field, field);
    }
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
