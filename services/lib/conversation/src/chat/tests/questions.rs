//! Tests quick replies, surveys and the other questions.

use super::fixtures::questions::{NO_ALARMS, chat_in_quick_replies, due_actions, is_queued};
use super::*;
use crate::automation::rules::{RuleEngine, RuleTrigger};
use crate::queue::{DueAction, ObservedConversation};

const CHOICES: &str = "1. hours\n2. tax\n3. order\n4. Talk to a person";

#[test]
fn chat_in_quick_replies_disturbs_no_agent_and_is_not_abandoned() {
    let mut chat = chat_in_quick_replies();
    assert_eq!(chat.described_events().last().unwrap(), &format!("topic?\n{CHOICES}"));
    let again = format!("Can we help with anything else?\n{CHOICES}");
    assert_eq!(chat.answer_question("hours"), ["hours", "9 to 5", again.as_str()]);
    assert!(!is_queued(&chat) && due_actions(&chat, 9_999).is_empty());
    assert!(chat.try_command(&Origin::System, &offer_command(1, ANN, at_secs(130))).is_err());
    chat.run_command(&visitor_origin(), &Command::RESOLVE);
    assert_eq!(chat.episodes(), []);
}

#[test]
fn wait_begins_when_the_visitor_leaves_the_quick_replies() {
    for (texts, queue) in [
        (&["talk to a person"][..], "sales"),
        (&["2"], "support"),
        (&["1", "I need help"], "sales"),
    ] {
        let mut chat = chat_in_quick_replies();
        chat.now_secs = 150;
        for text in texts {
            assert!(!is_queued(&chat));
            chat.send_as_visitor(text);
        }
        assert_eq!(chat.described_events().last().unwrap(), &format!("{queue}: QuickReplies"));
        assert!(is_queued(&chat) && chat.conversation.automation.open_question().is_none());
        assert_eq!(chat.conversation.summary().waiting_since, at_secs(150));
        let episodes: Vec<_> = chat.episodes().into_iter().map(|e| (e.began_at, e.queue)).collect();
        assert_eq!(episodes, [(at_secs(150), queue_id(queue))]);
    }
}

#[test]
fn last_answer_of_a_chain_leads_to_the_queue() {
    let mut chat = chat_in_quick_replies();
    assert_eq!(chat.answer_question("order"), ["order", "code?"]);
    assert_eq!(due_actions(&chat, 160), [DueAction::CheckTimers]);
    assert_eq!(chat.answer_question("A-17"), ["A-17", "sales: QuickReplies"]);
}

#[test]
fn typed_question_joins_the_queue_at_once() {
    let mut rule = asking_rule(RuleTrigger::Started, "topic");
    let chat = ChatWithRules::start(vec![rule.clone()], Some("A refund?"));
    assert_eq!(chat.described_events(), ["Started", "A refund?", "sales: Started"]);
    assert!(is_queued(&chat));
    rule.conditions.visit.text = vec!["refund".into()];
    let chat = ChatWithRules::start(vec![rule], Some("A refund?"));
    assert!(is_queued(&chat) && chat.conversation.automation.open_question().is_some());
}

#[test]
fn visitor_who_leaves_a_field_empty_is_queued_after_a_minute() {
    assert!(due_actions(&chat_in_quick_replies(), 9_999).is_empty());
    let mut chat = chat_in_quick_replies();
    chat.answer_question("order");
    chat.now_secs = 159;
    assert!(due_actions(&chat, 159).is_empty());
    assert!(chat.run_command(&Origin::System, &Command::CheckTimers).is_empty());
    chat.now_secs = 160;
    assert_eq!(due_actions(&chat, 160), [DueAction::CheckTimers]);
    assert_eq!(chat.run_command(&Origin::System, &Command::CheckTimers), ["sales: QuickReplies"]);
}

#[test]
fn answers_must_fit_their_question() {
    for (question, wrong, right, events) in [
        ("topic", "1", "person", &["Talk to a person", "sales: QuickReplies"][..]),
        ("text", " ", "Blue", &["Blue"]),
        ("code", "A 17", "A17", &["A17"]),
        ("email", "nobody", "a@b.example", &["a@b.example", "ContactProvided"]),
        ("phone", "1\n2", "030 12", &["030 12", "ContactProvided"]),
        ("stars", "0", "5", &["5/5", "Rated", "score?"]),
        ("score", "11", "0", &["0/10"]),
    ] {
        let mut chat =
            ChatWithRules::start(vec![asking_rule(RuleTrigger::Started, question)], None);
        let rejection =
            chat.try_command(&visitor_origin(), &chat.answer_for_open_question(wrong, ""));
        assert!(matches!(rejection, Err(CommandError::Invalid(_))), "{question}");
        let ask_seq = chat.conversation.head_seq();
        assert_eq!(chat.answer_question(right), events);
        let second = chat.try_command(&visitor_origin(), &answer_command("x", ask_seq, right, ""));
        assert!(matches!(second, Err(CommandError::InvalidState(_))), "{question}");
    }
}

#[test]
fn question_of_a_choice_survives_its_move_to_a_queue() {
    let mut chat = chat_in_quick_replies();
    let mut rules = chat.engine.site_rules().clone();
    rules.questions[0].choices[1].actions.insert(0, ask_action("topic"));
    chat.engine = RuleEngine::new(Arc::new(rules), BTreeMap::new());
    assert_eq!(chat.answer_question("tax")[..2], ["tax", "support: QuickReplies"]);
    assert_eq!(chat.answer_question("hours"), ["hours", "9 to 5"]);
}

#[test]
fn chat_in_quick_replies_expires_when_its_visitor_has_left() {
    let mut chat = chat_in_quick_replies();
    let mut observed = ObservedConversation::new(&chat.conversation.summary(), at_secs(100));
    observed.alarm_inputs.alarm_tracker.visitor_connection =
        Some(VisitorConnection::Disconnected { since: at_secs(100) });
    observed.connection_checked_at = Some(at_secs(400));
    let due_actions = observed.assess_alarms(&NO_ALARMS, |_| true, at_secs(400)).due_actions;
    assert_eq!(due_actions, [DueAction::HandleAbsentVisitor { quiet_since: at_secs(100) }]);
    assert_eq!(fixtures::alarms::lose_visitor(&mut chat), ["resolved Expired"]);
}
