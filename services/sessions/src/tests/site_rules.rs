//! Tests how the rules of a site reach the shards, also when `desk` is slow or away.

use crate::testing::*;
use async_trait::async_trait;
use frontdesk_core::rules::{Rule, RuleAction, RuleTrigger, SiteRules};
use frontdesk_rpc::{ApiError, Desk, RulesOfSite, SiteRulesUpdate};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

/// Has one rule, which gives this tag to new conversations. Without a tag it is away.
#[derive(Default)]
struct SlowDesk(Mutex<Option<&'static str>>);

#[async_trait]
impl Desk for SlowDesk {
    async fn list_site_rules(&self, _: Option<u64>) -> Result<Option<SiteRulesUpdate>, ApiError> {
        tokio::time::sleep(Duration::from_millis(500)).await;
        let tag = self.0.lock().ok_or_else(|| ApiError::unavailable("no desk answers"))?;
        let rule = Rule::new("tag", RuleTrigger::Started, vec![RuleAction::Tag(tag.into())]);
        let rules = Arc::new(SiteRules { rules: vec![rule], ..SiteRules::default() });
        let site = RulesOfSite {
            site: test_visitor(1).site,
            rules,
            tickets: Default::default(),
            calendars: Default::default(),
        };
        Ok(Some(SiteRulesUpdate {
            version: 1,
            sites: vec![site],
            sites_with_prompt_subscribers: vec![],
        }))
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
    fixture.sessions.follow_site_rules(Arc::new(SlowDesk(Mutex::new(Some("new")))));
    assert_eq!(tags_of_new_conversation(&fixture, 1).await, "new");
}

#[tokio::test(start_paused = true)]
async fn conversations_go_on_with_the_last_known_rules() {
    let (fixture, desk) = (SessionsFixture::start().await, Arc::new(SlowDesk::default()));
    fixture.sessions.follow_site_rules(desk.clone());
    let steps = [(None, ""), (Some("a"), "a"), (None, "a"), (Some("b"), "b")];
    for ((tag, expected), n) in steps.into_iter().zip(1..) {
        *desk.0.lock() = tag;
        tokio::time::sleep(Duration::from_secs(5)).await;
        assert_eq!(tags_of_new_conversation(&fixture, n).await, expected);
    }
}
