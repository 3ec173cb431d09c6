//! Tests of alarms and returned transfers.

use super::fixtures::alarms::{check_timers_at, lose_visitor, timed_rule};
use super::*;
use crate::conversations::inbox_assignment::InboxAssigner;
use frontdesk_conversation::automation::rules::{RuleEngine, RuleTrigger};

#[test]
fn new_rule_reaches_a_conversation_that_waits_in_the_inbox() {
    let mut chat = ChatWithRules::start(vec![], Some("Where is it?"));
    lose_visitor(&mut chat);
    let mut assigner = InboxAssigner::new(Timestamp::ZERO);
    assigner.update_conversation(&chat.conversation.summary());
    assert!(assigner.find_outdated_timers(&desk_site_with_rules(Arc::default()), 1).is_empty());

    let rule = timed_rule(RuleTrigger::Late, 60, RuleAction::Notify);
    let site = desk_site_with_rules(rules_with_questions(vec![rule]));
    chat.engine = RuleEngine::new(site.rules.clone(), BTreeMap::new());
    assert_eq!(assigner.find_outdated_timers(&site, 2), [chat.conversation.id()]);

    assert_eq!(check_timers_at(&mut chat, 120), ["AlarmScheduled"]);
    assigner.update_conversation(&chat.conversation.summary());
    assert!(assigner.find_outdated_timers(&site, 2).is_empty());
}
