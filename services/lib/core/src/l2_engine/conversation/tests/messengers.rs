//! Questions, the assistant and the delivery of answers in a messenger.

use super::assistant::{answer_from_article, assistant_answer};
use super::channels::{email_command, received_email};
use super::rule_fixture::*;
use super::*;
use crate::channels::*;
use crate::ids::Seq;
use crate::rules::{Rule, RuleTrigger};
use crate::time::Millis;

const COUNTED: ChannelLimits = ChannelLimits {
    window: Some(Millis::from_secs(60)),
    allowance: Some(5),
    ..ChannelLimits::of_text(TextLimit::Bytes(100))
};

fn message_command(id: &str, text: &str) -> Command {
    let start = Some(StartRequest { first_message: None, ..start_request() });
    let mut message =
        ReceivedMessage { text: text.into(), start, contact: None, ..received_email(id) };
    (message.origin.channel, message.origin.data) = ("sms".into(), BTreeMap::new());
    Command::ReceiveMessage(message.into())
}

fn start(rules: Vec<Rule>, text: &str) -> ChatWithRules {
    ChatWithRules::start_with_command(engine_with_assistant(rules), &message_command("first", text))
}

fn write(chat: &mut ChatWithRules, text: &str) -> Vec<String> {
    chat.run_command(&visitor_origin(), &message_command(&format!("m{}", chat.events.len()), text))
}

fn reply(chat: &mut ChatWithRules, text: &str) {
    chat.run_command(&supervisor_origin(), &send_command(text, text));
}

/// Takes all steps that are due, and describes the parts and the states other than `sending`.
fn deliver(chat: &mut ChatWithRules) -> Vec<String> {
    let now = at_secs(chat.now_secs);
    let mut steps = Vec::new();
    loop {
        let history =
            ChannelHistory { channel: "sms".into(), limits: COUNTED, events: chat.events.clone() };
        let record = match history.next_step(Seq::ZERO, now) {
            DeliveryStep::Done | DeliveryStep::WaitUntil(_) => return steps,
            DeliveryStep::Record(record) => record,
            DeliveryStep::Send(part) => {
                steps.push(format!("{:?}", part.content));
                part.record_of_success("", now)
            }
        };
        steps.extend((record.state != DeliveryState::Sending).then(|| record.state.to_string()));
        let command = Command::RecordDelivery(history.report_of_record(&record).into());
        assert!(!chat.run_command(&Origin::System, &command).is_empty(), "{record:?}");
    }
}

#[test]
fn late_replies_leave_as_one_part() {
    let mut chat = start(vec![], "Hello");
    chat.now_secs += 60;
    ["One", "Two"].into_iter().for_each(|text| reply(&mut chat, text));
    assert_eq!(deliver(&mut chat), ["waiting"]);
    write(&mut chat, "Well?");
    assert_eq!(deliver(&mut chat), [r#"Text("One\n\nTwo")"#, "sent"]);
}

#[test]
fn late_reply_comes_back_once_whether_the_resolve_or_the_courier_is_first() {
    for is_courier_first in [false, true] {
        let mut chat = start(vec![], "Hello");
        chat.now_secs += 60;
        reply(&mut chat, "Late");
        if is_courier_first {
            deliver(&mut chat);
        }

        for stays_resolved in [false, true] {
            chat.run_command(&supervisor_origin(), &Command::RESOLVE);
            deliver(&mut chat);
            assert_eq!(chat.conversation.is_resolved(), stays_resolved);
        }
    }
}

#[test]
fn lost_answer_of_the_assistant_calls_the_team() {
    let mut chat = start(vec![], "My money?");
    chat.run_command(&Origin::System, &assistant_answer(&chat));
    chat.now_secs += 60;

    assert!(deliver(&mut chat).contains(&"failed".into()));

    assert_eq!(chat.conversation.phase(), &ConversationPhase::Inbox);
    assert!(matches!(chat.conversation.request().turn(), Turn::Team { .. }));
}

#[test]
fn many_or_long_replies_are_not_all_joined() {
    for (count, unseen_lines) in [(21, 0), (2, 1_000)] {
        let mut chat = start(vec![], "Hello");
        let text = format!("{}a", "[b]: c\n".repeat(unseen_lines));
        for number in 0..count {
            chat.run_command(&supervisor_origin(), &send_command(&format!("r{number}"), &text));
        }
        assert_eq!(deliver(&mut chat)[1..], ["sent", r#"Text("a")"#, "sent"]);
    }
}

#[test]
fn lost_answer_reopens_the_conversation_and_a_lost_survey_does_not() {
    let mut chat = start(vec![asking_rule(RuleTrigger::Resolved, "stars")], "Hello");
    reply(&mut chat, "Done");
    for is_resolved in [false, true] {
        chat.run_command(&supervisor_origin(), &Command::RESOLVE);
        chat.pass_undo_time();
        chat.now_secs += 7 * 86_400;
        assert!(deliver(&mut chat).contains(&"failed".into()));
        assert_eq!(chat.conversation.is_resolved(), is_resolved);
    }
}

#[test]
fn assistant_takes_several_turns_and_hands_over_on_request() {
    for (choice, outcome) in [("1", "assistant_confirmed"), ("2", "assistant_handed_over")] {
        let mut chat = start(vec![], "My money?");
        chat.run_command(&Origin::System, &answer_from_article(&chat, true));
        assert_eq!(write(&mut chat, "And my parcel?").last().unwrap(), "assistant_asked");
        let answered = chat.run_command(&Origin::System, &assistant_answer(&chat));
        assert_eq!(answered.last().unwrap(), "Snoozed");
        assert!(write(&mut chat, choice).contains(&outcome.into()));
        assert_eq!(chat.conversation.phase() == &ConversationPhase::Inbox, choice == "2");
    }
}

#[test]
fn hello_gets_the_menu_a_question_the_assistant_and_a_placeholder_neither() {
    for (text, has_menu, has_assistant) in
        [("Hi!", true, false), ("My money?", false, true), ("[Missed call]", false, false)]
    {
        let started = start(vec![asking_rule(RuleTrigger::Started, "topic")], text).conversation;
        assert_eq!(started.automation.open_question().is_some(), has_menu, "{text}");
        assert_eq!(started.is_with_assistant(), has_assistant, "{text}");
    }
}

#[test]
fn customer_gets_a_reply_after_leaving_the_menu() {
    for (text, reply) in [("My money?", "assistant_asked"), ("Talk to a person", "to our team")] {
        let lines = write(&mut start(vec![asking_rule(RuleTrigger::Started, "topic")], "Hi"), text);
        assert!(lines.last().unwrap().contains(reply), "{lines:?}");
    }
}

#[test]
fn only_a_fitting_answer_leaves_the_conversation_resolved() {
    for (question, command, is_answer) in [
        ("stars", message_command("a", "4"), true),
        ("stars", message_command("a", "4 cups are missing"), false),
        ("stars", message_command("a", "5!"), true),
        ("stars", email_command("a"), false),
        ("offers", message_command("a", "Yes"), true),
        ("text", message_command("a", "A new problem"), false),
    ] {
        let mut chat = start(vec![asking_rule(RuleTrigger::Resolved, question)], "Hello");
        reply(&mut chat, "Done");
        chat.run_command(&supervisor_origin(), &Command::RESOLVE);
        chat.pass_undo_time();
        chat.run_command(&visitor_origin(), &command);
        assert_eq!(chat.conversation.is_resolved(), is_answer, "{command:?}");
    }
}

#[test]
fn text_is_cut_between_words_and_never_inside_a_letter() {
    assert_eq!(TextLimit::Chars(9).split_text("one two three"), ["one two", "three"]);
    assert_eq!(TextLimit::Bytes(7).split_text("你好世界"), ["你好", "世界"]);
    assert_eq!(TextLimit::Chars(6).split_text("🇩🇪🇫🇷"), ["🇩🇪", "🇫🇷"]);
}

#[test]
fn filled_template_gives_its_parameters() {
    let pairs = vec![("1".into(), "No. 7".into()), ("2".into(), "Ada".into())];
    assert_eq!(match_template("Hi {{2}},\nsee {{1}}.", "Hi Ada, see No. 7."), Some(pairs));
    assert_eq!(match_template("Hi", "Hi Ada"), None);
}

#[test]
fn round_robin_waits_a_minute_for_the_question_after_a_greeting() {
    for (seconds, is_assigned) in [(1, false), (60, true)] {
        let mut chat = start(vec![asking_rule(RuleTrigger::Started, "topic")], "Hello");
        chat.now_secs += seconds;

        chat.run_command(
            &Origin::System,
            &Command::AssignInTurn { assignee: agent_participant(ANN) },
        );

        assert_eq!(chat.conversation.summary().assignee.is_some(), is_assigned);
    }
}
