//! Tests how the rules of a site reach the shards, also when `desk` is slow or away.

use crate::testing::*;
use async_trait::async_trait;
use frontdesk_conversation::Command;
use frontdesk_conversation::automation::rules::{Rule, RuleAction, RuleTrigger, SiteRules};
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{
    Change, ChangeFeed, ChangeTopic, ChangeVersion, ChangedSites, HasChangeFeed,
};
use frontdesk_store::journal::Journal as _;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

/// Its rules give this tag to new conversations, and watch for replies. Without a tag it is away.
#[derive(Default)]
struct SlowDesk(Mutex<Option<&'static str>>, ChangeFeed);

impl HasChangeFeed for SlowDesk {
    fn change_feed(&self) -> &ChangeFeed {
        &self.1
    }
}

#[async_trait]
impl SiteDirectory for SlowDesk {
    async fn find_site_config(&self, _: &SiteId) -> Result<Option<Arc<EngineConfig>>, ApiError> {
        Ok(None)
    }

    async fn list_site_configs(&self) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        Ok(Vec::new())
    }

    async fn report_bug(
        &self,
        _: &SiteId,
        _: Option<ConversationId>,
        _: Timestamp,
    ) -> Result<(), ApiError> {
        Ok(())
    }

    async fn load_changed_sites(
        &self,
        _: &ChangedSites,
    ) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        tokio::time::sleep(Duration::from_millis(500)).await;
        let tag = self.0.lock().ok_or_else(|| ApiError::unavailable("no desk answers"))?;
        let rule = Rule::new("tag", RuleTrigger::Started, vec![RuleAction::Tag(tag.into())]);
        let slow = Rule::new("slow", RuleTrigger::Unanswered, vec![RuleAction::Notify]);
        let slow = Rule { after: Some(Millis::from_mins(1)), ..slow };
        let rules = Arc::new(SiteRules { rules: vec![rule, slow], ..SiteRules::default() });
        let site = EngineConfig::with_one_queue(test_visitor(1).site, QueueConfig::default());
        Ok(vec![Arc::new(EngineConfig { rules, ..site })])
    }
}

async fn tags_of_new_conversation(fixture: &SessionsFixture, n: u128) -> String {
    let id = conversation_id(n);
    fixture.submit_command(id, &test_visitor(n), start_command()).await.unwrap();
    fixture.summary(id).await.tags.concat()
}

#[tokio::test(start_paused = true)]
async fn first_conversation_waits_for_the_rules() {
    let fixture = SessionsFixture::start().await;
    fixture
        .sessions
        .follow_site_rules(Arc::new(SlowDesk(Mutex::new(Some("new")), ChangeFeed::default())));
    assert_eq!(tags_of_new_conversation(&fixture, 1).await, "new");
}

#[tokio::test(start_paused = true)]
async fn conversations_go_on_with_the_last_known_rules() {
    let fixture = SessionsFixture::start().await;
    let desk = Arc::new(SlowDesk::default());
    fixture.sessions.follow_site_rules(desk.clone());
    let steps = [(Some("a"), "a"), (None, "a"), (Some("b"), "b")];
    for ((tag, expected), n) in steps.into_iter().zip(1..) {
        *desk.0.lock() = tag;
        let site = test_visitor(1).site;
        let version = ChangeVersion(n as i64);
        desk.1.announce(&[Change { site, topic: ChangeTopic::Settings, version }]).await;
        assert_eq!(tags_of_new_conversation(&fixture, n).await, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn no_request_begins_before_the_rules_are_known() {
    let fixture = SessionsFixture::start().await;
    tags_of_new_conversation(&fixture, 1).await;
    fixture.sessions.follow_site_rules(Arc::new(SlowDesk::default()));

    let start = fixture.submit_command(conversation_id(2), &test_visitor(2), start_command()).await;
    assert!(matches!(start, Err(ApiError::Unavailable { .. })), "{start:?}");

    let message = Command::send_text("later".parse().unwrap(), "Still there?".into());
    fixture.submit_command(conversation_id(1), &test_visitor(1), message).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn plain_live_message_causes_no_further_write() {
    let fixture = SessionsFixture::start().await;
    let desk = SlowDesk(Mutex::new(Some("new")), ChangeFeed::default());
    fixture.sessions.follow_site_rules(Arc::new(desk));
    let id = fixture.start_assigned_conversation(1).await;
    fixture.submit_command(id, &test_visitor(1), message_command("preview")).await.unwrap();
    let event_count = fixture.stored_event_count(id);
    let summary = fixture.journal.load_conversation_summary(id).await.unwrap().unwrap();

    for (author, key) in [(test_agent(7), "a"), (test_visitor(1), "b"), (test_agent(7), "c")] {
        fixture.submit_command(id, &author, message_command(key)).await.unwrap();
    }

    assert_eq!(fixture.stored_event_count(id), event_count + 3);
    assert_eq!(fixture.journal.load_conversation_summary(id).await.unwrap(), Some(summary));
}
