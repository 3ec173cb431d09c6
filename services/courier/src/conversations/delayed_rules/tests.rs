//! Tests when the courier proposes delayed rules, against a conversation in memory.

use super::*;
use frontdesk_conversation::EventBody;
use frontdesk_conversation::automation::rules::{NumberRange, RuleAction, RuleEngine, RuleTrigger};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Millis;
use frontdesk_desk_fakes::FakeRoles;
use frontdesk_fakes::*;
use uuid::Uuid;

const HOUR: u64 = 60;
const DAY: u64 = 24 * HOUR;

fn delayed_rule(name: &str, after_minutes: u64) -> Rule {
    let rule = Rule::new(name, RuleTrigger::Resolved, vec![RuleAction::Transcript]);
    Rule { after: Some(Millis::from_mins(after_minutes)), ..rule }
}

/// Owns conversation 1, which has ended at minute 10.
struct AssigneeOfResolvedChat {
    roles: FakeRoles,
    clock: Arc<TestClock>,
    rules: Arc<SiteRules>,
}

impl AssigneeOfResolvedChat {
    fn new(rules: Vec<Rule>) -> Self {
        let clock = TestClock::stopped_at(Timestamp::ZERO);
        let rules = Arc::new(SiteRules { rules, ..SiteRules::default() });
        let owner = Self { roles: FakeRoles::new(clock.clone()), clock, rules: rules.clone() };
        owner.start_and_resolve(1, 10);
        *owner.roles.sessions.rules.lock() = Some(RuleEngine::new(rules, Default::default()));
        owner
    }

    /// All conversations have the same visitor.
    fn start_and_resolve(&self, n: u128, minute: u64) {
        let visitor = Origin::Client(test_principal(UserRole::Visitor, Uuid::max()));
        self.clock.set(at_minute(minute));
        for command in [Command::Start(Box::new(start_request("sales"))), Command::RESOLVE] {
            self.roles.sessions.apply_command(conversation_id(n), &visitor, &command).unwrap();
        }
    }

    fn subscriber(&self) -> Option<DelayedRuleSubscriber> {
        let sessions = <dyn Sessions>::with_deadlines(self.roles.sessions.clone());
        DelayedRuleSubscriber::for_rules(&sessions, &self.rules)
    }

    async fn call_subscriber_at(&self, minute: u64) -> NextCall {
        let now = at_minute(minute);
        let summary = self.roles.sessions.summary(conversation_id(1));
        self.clock.set(now);
        self.subscriber().unwrap().propose_due_rules(&self.rules, &summary, 0, now).await
    }

    fn fired_rules(&self) -> Vec<String> {
        let events = self.roles.sessions.events(conversation_id(1)).into_iter();
        let rules = events.filter_map(|event| match event.body {
            EventBody::RuleFired(fired) => Some(fired.rule.to_string()),
            _ => None,
        });
        rules.collect()
    }
}

#[test]
fn only_sites_with_rules_on_resolve_are_followed() {
    let at_once = Rule { after: None, ..delayed_rule("at once", 0) };
    let disabled = Rule { disabled: true, ..delayed_rule("off", DAY) };
    assert!(AssigneeOfResolvedChat::new(vec![at_once]).subscriber().is_some());
    assert!(AssigneeOfResolvedChat::new(vec![disabled]).subscriber().is_none());

    let rules = [7, 5].map(|m| Rule { in_force_since: at_minute(m), ..delayed_rule("r", DAY) });
    let profile = AssigneeOfResolvedChat::new(rules.into()).subscriber().unwrap().profile();
    assert_eq!(profile.start, SubscriberStart::At(at_minute(5)));
}

#[tokio::test]
async fn each_rule_sets_a_timer_and_fires_once() {
    let owner =
        AssigneeOfResolvedChat::new(vec![delayed_rule("week", 7 * DAY), delayed_rule("day", DAY)]);
    assert_eq!(owner.call_subscriber_at(10).await, NextCall::At(at_minute(10 + DAY)));
    assert!(owner.fired_rules().is_empty());
    for _ in 0..2 {
        assert_eq!(owner.call_subscriber_at(10 + DAY).await, NextCall::At(at_minute(10 + 7 * DAY)));
    }
    assert_eq!(owner.call_subscriber_at(10 + 7 * DAY).await, NextCall::OnNewEvents);
    assert_eq!(owner.fired_rules(), ["day", "week"]);
}

#[tokio::test]
async fn courier_that_was_away_skips_outdated_and_newer_rules() {
    let newer = Rule { in_force_since: at_minute(11), ..delayed_rule("newer", 3 * DAY) };
    let rules = vec![delayed_rule("outdated", DAY), delayed_rule("late", 3 * DAY), newer];
    let owner = AssigneeOfResolvedChat::new(rules);
    assert_eq!(owner.call_subscriber_at(3 * DAY + 5 * HOUR).await, NextCall::OnNewEvents);
    assert_eq!(owner.fired_rules(), ["late"]);
}

#[tokio::test]
async fn returning_visitors_are_counted() {
    let mut rule = delayed_rule("discount", DAY);
    rule.conditions.chats = Some(NumberRange { min: Some(2), max: None });
    for (other_chat_minute, firings) in [(5, 1), (20, 0)] {
        let owner = AssigneeOfResolvedChat::new(vec![rule.clone()]);
        owner.start_and_resolve(2, other_chat_minute);
        owner.call_subscriber_at(10 + DAY).await;
        assert_eq!(owner.fired_rules().len(), firings);
    }
}

#[tokio::test(start_paused = true)]
async fn unanswered_proposal_is_retried() {
    let owner = AssigneeOfResolvedChat::new(vec![delayed_rule("day", DAY)]);
    owner.roles.calls.inject("submit_command", Fault::Hang);
    let next = owner.call_subscriber_at(10 + DAY).await;
    assert!(matches!(next, NextCall::Retry { at, .. } if at > at_minute(10 + DAY)), "{next:?}");
    owner.roles.calls.heal();
    assert_eq!(owner.call_subscriber_at(11 + DAY).await, NextCall::OnNewEvents);
    assert_eq!(owner.fired_rules(), ["day"]);
}
