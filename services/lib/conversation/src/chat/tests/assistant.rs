//! The assistant's turns in chats and mails, and every way in which they end.

use super::fixtures::assistant::{
    ANSWER, HAND_OVER, answer, answer_from_article, assistant_answer, assistant_offer, offer,
    offer_of_refunds, refunds, reply_command, start_chat, start_email,
};
use super::fixtures::channels::received_email;
use super::fixtures::questions::{due_actions, is_queued};
use super::*;
use crate::AssistantReply;

use crate::automation::rules::RuleEngine;
use crate::queue::DueAction;

#[test]
fn silent_assistant_calls_a_person_within_20_seconds() {
    let mut chat = start_chat(vec![]);
    let outdated = assistant_answer(&chat);
    chat.now_secs = 110;
    chat.send_as_visitor("It was 20 EUR");
    assert!(chat.run_command(&Origin::System, &outdated).is_empty() && !is_queued(&chat));
    let late = assistant_answer(&chat);
    chat.now_secs = 118;
    assert_eq!(due_actions(&chat, 118), [DueAction::CheckTimers]);
    assert_eq!(chat.run_command(&Origin::System, &Command::CheckTimers), HAND_OVER);
    assert!(chat.run_command(&Origin::System, &late).is_empty() && is_queued(&chat));
}

#[test]
fn eleventh_question_gets_a_person() {
    let mut chat = start_chat(vec![]);
    for _ in 0..10 {
        assert!(!offer(&mut chat).is_empty());
        chat.send_as_visitor("My money?");
    }
    assert!(is_queued(&chat));
}

#[test]
fn assistant_never_speaks_after_a_person_has_joined() {
    for (by, joining) in
        [(supervisor_origin(), Command::Join), (Origin::System, take_over_command())]
    {
        let mut chat = start_chat(vec![]);
        let late = assistant_answer(&chat);
        chat.run_command(&by, &joining);
        chat.run_command(&Origin::System, &late);
        assert_eq!(chat.send_as_visitor("My money?"), ["My money?"]);
        assert!(!chat.events.iter().any(|event| event.by.is_assistant()));
    }
}

#[test]
fn answered_email_reaches_the_team_whatever_the_article() {
    for needs_no_action in [false, true] {
        let mut email = start_email(|_| {});
        let in_turn = Command::AssignInTurn { assignee: agent_participant(ANN) };
        assert!(email.run_command(&Origin::System, &in_turn).is_empty());

        let events =
            email.run_command(&Origin::System, &answer_from_article(&email, needs_no_action));

        assert!(events[1].starts_with(ANSWER) && email.conversation.summary().is_unread());
        assert_eq!(email.run_command(&Origin::System, &in_turn), ["AssigneeChanged"]);
    }
}

#[test]
fn silence_ends_a_request_only_after_an_article_that_needs_no_action() {
    for (is_live, silent_secs) in [(true, 240), (false, 86_400)] {
        let start = || match is_live {
            true => start_chat(vec![]),
            false => start_email(|origin| origin.channel = "sms".into()),
        };
        for reply in [assistant_offer(&start()), assistant_answer(&start())] {
            let mut chat = start();
            chat.run_command(&Origin::System, &reply);
            chat.now_secs += 240;
            assert_eq!(
                chat.run_command(&Origin::System, &Command::CheckTimers)[..2],
                HAND_OVER[..2]
            );
            assert!(matches!(chat.conversation.request().turn(), Turn::Team { .. }));
            assert_eq!(chat.conversation.phase().snooze(), None);
        }

        let mut chat = start();
        chat.run_command(&Origin::System, &answer_from_article(&chat, true));
        chat.now_secs += silent_secs;
        assert_eq!(
            chat.run_command(&Origin::System, &Command::CheckTimers),
            ["resolved Unconfirmed"]
        );
    }
}

#[test]
fn answer_to_a_second_question_does_not_end_the_first() {
    for (by, command) in
        [(Origin::System, Command::CheckTimers), (visitor_origin(), send_command("t", "Thanks!"))]
    {
        let mut chat = start_chat(vec![]);
        offer(&mut chat);
        chat.send_as_visitor("When are you open?");
        chat.run_command(&Origin::System, &answer_from_article(&chat, true));

        chat.now_secs += 240;
        let events = chat.run_command(&by, &command);

        assert_eq!(events[events.len() - 3..], HAND_OVER);
    }
}

#[test]
fn only_a_confirmation_ends_a_request_after_the_assistant_asked_back() {
    let ask_back_and_answer = || {
        let mut chat = start_chat(vec![]);
        let ask = AssistantReply::Ask("Could you tell me more?".into());
        chat.run_command(&Origin::System, &reply_command(&chat, ask));
        chat.send_as_visitor("When are you open?");
        chat.run_command(&Origin::System, &answer_from_article(&chat, true));
        chat
    };
    let mut silent = ask_back_and_answer();
    let mut thankful = ask_back_and_answer();

    silent.now_secs += 240;
    silent.run_command(&Origin::System, &Command::CheckTimers);
    let events = thankful.run_command(&visitor_origin(), &send_command("t", "Thanks!"));

    assert!(matches!(silent.conversation.request().turn(), Turn::Team { .. }));
    assert_eq!(events.last().unwrap(), "resolved Confirmed");
}

#[test]
fn neither_a_greeting_nor_thanks_count_as_a_skipped_question() {
    let mut chat = ChatWithRules::start_with_assistant(vec![], Some("Hi, I have a question"));
    chat.run_command(&Origin::System, &reply_command(&chat, AssistantReply::AskForQuestion));
    chat.send_as_visitor("My money?");
    answer(&mut chat);
    chat.send_as_visitor("You are a star");

    let events =
        chat.run_command(&Origin::System, &reply_command(&chat, AssistantReply::AcceptThanks));

    assert_eq!(events.last().unwrap(), "resolved Confirmed");
}

#[test]
fn complaint_gets_an_apology_and_a_person() {
    for mut chat in [start_chat(vec![]), start_email(|origin| origin.channel = "sms".into())] {
        let events =
            chat.run_command(&Origin::System, &reply_command(&chat, AssistantReply::Apologize));

        assert!(events[1].starts_with("I am sorry"));
        assert!(matches!(chat.conversation.request().turn(), Turn::Team { .. }));
    }
}

#[test]
fn offered_article_is_quoted_under_its_linked_title() {
    let article = "I found this in our help articles:\n\n**[Refunds](https://a.example/r)**\n\n\
        > In 5 days.\n> \n> Ask us.";
    for (asks_if_solved, question) in [
        (true, "Did that help?\n1. Yes, thanks\n2. Talk to a person"),
        (false, "This may answer your question:\n1. Refunds\n2. Talk to a person"),
    ] {
        let mut chat = start_chat(vec![]);
        let reply = reply_command(&chat, offer_of_refunds(asks_if_solved));

        chat.run_command(&Origin::System, &reply);

        let own = chat.events.iter().filter(|event| event.by.is_assistant());
        let texts = own.filter_map(|event| match &event.body {
            EventBody::Message { text, .. } => Some(text.to_string()),
            _ => None,
        });
        assert_eq!(Vec::from_iter(texts), [article, question]);
    }
}

#[test]
fn email_gets_neither_links_nor_an_apology() {
    for reply in [offer_of_refunds(true), AssistantReply::Apologize] {
        let mut email = start_email(|_| {});

        email.run_command(&Origin::System, &reply_command(&email, reply));

        assert!(!email.events.iter().any(|event| event.by.is_assistant()));
        assert!(!email.conversation.is_with_assistant());
    }
}

#[test]
fn email_with_two_questions_gets_only_the_sure_answer() {
    let mut email = start_email(|_| {});
    let reply = AssistantReply::Answer {
        text: "In 5 days.".into(),
        source: Some(refunds()),
        needs_person: false,
        needs_no_action: false,
        is_follow_up: false,
        next: Some(Box::new(offer_of_refunds(true))),
    };

    let events = email.run_command(&Origin::System, &reply_command(&email, reply));

    assert_eq!(events[1], format!("{ANSWER}\n\n{}", HAND_OVER[0]));
}

#[test]
fn robots_and_replies_by_email_get_nothing() {
    assert!(answer(&mut start_email(|origin| origin.continues_conversation = true)).is_empty());
    assert!(answer(&mut start_email(|origin| origin.may_be_robot = true)).is_empty());
    let mut late = ChatWithRules { now_secs: 120, ..start_email(|_| {}) };
    assert_eq!(answer(&mut late), ["assistant_handed_over"]);
}

#[test]
fn settings_limit_the_queues_and_channels() {
    let first_message = Some(("first".parse().unwrap(), "My money?".into()));
    let chat = Command::Start(Box::new(StartRequest { first_message, ..start_request() }));
    let email = ReceivedMessage { start: Some(start_request()), ..received_email("first") };
    let email = Command::ReceiveMessage(Box::new(email));
    for (queue, answers_email, expected) in [
        ("sales", true, [true, true]),
        ("sales", false, [true, false]),
        ("support", true, [false, false]),
    ] {
        let mut rules = rules_with_questions(vec![]);
        let settings = &mut Arc::make_mut(&mut rules).assistant;
        (settings.enabled, settings.answers_email) = (true, answers_email);
        settings.queues = vec![queue_id(queue)];
        let is_taken = [&chat, &email].map(|start| {
            let engine = RuleEngine::new(rules.clone(), BTreeMap::new());
            ChatWithRules::start_with_command(engine, start).conversation.is_with_assistant()
        });
        assert_eq!(is_taken, expected, "{queue}, {answers_email}");
    }
}
