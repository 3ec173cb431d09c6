//! Questions, the assistant and the delivery of answers in a messenger.

use super::fixtures::assistant::{answer_from_article, assistant_answer};
use super::fixtures::channels::email_command;
use super::fixtures::messengers::{message_command, reply, start, write};

use super::*;

use crate::automation::rules::RuleTrigger;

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
