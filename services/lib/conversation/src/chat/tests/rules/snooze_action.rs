//! The action `snooze` in macros, rules and answers.

use super::*;
use crate::automation::rules::{Rule, RuleEngine, RuleTrigger};
use frontdesk_core::time::Millis;

fn snooze_terms(chat: &ChatWithRules) -> Option<(WakesOn, Option<Timestamp>)> {
    chat.conversation.phase().snooze().map(|snooze| (snooze.wakes_on, snooze.until))
}

#[test]
fn macro_snoozes_for_a_time_or_until_the_visitor_answers() {
    let cases = [
        (Some(Millis::from_secs(50)), (WakesOn::Time, Some(at_secs(150)))),
        (None, (WakesOn::Reply, None)),
    ];
    for (time, terms) in cases {
        let actions = vec![message_action("Soon."), RuleAction::Snooze(time)];
        let mut chat =
            ChatWithRules::start(vec![Rule::new("wait", RuleTrigger::Hand, actions)], Some("hi"));
        chat.assign_to_agent(ANN);
        let events = chat.run_command(&agent_origin(ANN), &macro_command("m", "wait"));
        assert_eq!(events, ["rule wait", "Soon.", "Snoozed"]);
        assert_eq!(snooze_terms(&chat), Some(terms));
        let assignee = chat.conversation.summary().assignee;
        assert_eq!(assignee, Some(agent_participant(ANN)));
        chat.send_as_visitor("any news?");
        assert_eq!(chat.conversation.phase(), &ConversationPhase::Waiting);
    }
}

#[test]
fn rule_does_not_wait_for_a_visitor_who_waits_for_an_answer() {
    let rules = vec![
        asking_rule(RuleTrigger::Started, "stars"),
        Rule::new("wait", RuleTrigger::Answered, vec![RuleAction::Snooze(None)]),
    ];
    let bounded = (WakesOn::Reply, Some(at_secs(100) + ABSENT_VISITOR_SNOOZE_TIME));
    for (first_message, terms) in [(None, Some(bounded)), (Some("help"), None)] {
        let mut chat = ChatWithRules::start(rules.clone(), first_message);
        chat.answer_question("5");
        assert_eq!(snooze_terms(&chat), terms);
    }
}

#[test]
fn quick_reply_can_snooze() {
    let mut chat = ChatWithRules::start(vec![asking_rule(RuleTrigger::Started, "topic")], None);
    let mut rules = chat.engine.site_rules().clone();
    rules.questions[0].choices[0].actions.push(RuleAction::Snooze(Some(Millis::from_secs(50))));
    chat.engine = RuleEngine::new(Arc::new(rules), BTreeMap::new());
    assert_eq!(
        chat.answer_question("hours"),
        ["hours", "sales: QuickReplies", "9 to 5", "Snoozed"]
    );
}

#[test]
fn snoozed_conversation_begins_no_quick_replies() {
    let snooze = vec![RuleAction::Snooze(Some(Millis::from_secs(20)))];
    let rules = vec![
        Rule::new("wait", RuleTrigger::Started, snooze),
        asking_rule(RuleTrigger::Started, "topic"),
    ];
    let chat = ChatWithRules::start(rules, None);
    assert!(snooze_terms(&chat).is_some());
    assert!(!chat.conversation.lifecycle.is_in_quick_replies());
}
