//! The assistant's turns in chats and mails, and every way in which they end.

use super::channels::received_email;
use super::questions::{due_actions, is_queued};
use super::rule_fixture::*;
use super::*;
use crate::conversation::{AssistantReply, CitedArticle};
use crate::customers::VerifiedCustomer;
use crate::queue::DueAction;
use crate::rules::{Rule, RuleEngine, RuleTrigger};

const HAND_OVER: [&str; 3] =
    ["I am passing your question on to our team.", "assistant_handed_over", "sales: QuickReplies"];
const ANSWER: &str = "In 5 days.\n\n[Refunds](https://a.example/r)";

fn start_chat(rules: Vec<Rule>) -> ChatWithRules {
    ChatWithRules::start_with_assistant(rules, Some("My money?"))
}

fn start_email(change: impl FnOnce(&mut MessageOrigin)) -> ChatWithRules {
    let mut email = ReceivedMessage { start: Some(start_request()), ..received_email("first") };
    change(&mut email.origin);
    let command = Command::ReceiveMessage(Box::new(email));
    ChatWithRules::start_with_command(engine_with_assistant(vec![]), &command)
}

fn refunds() -> CitedArticle {
    let id = Uuid::from_u128(7).to_string().parse().unwrap();
    CitedArticle { id, title: "Refunds".into(), url: "https://a.example/r".into() }
}

fn reply_command(chat: &ChatWithRules, reply: AssistantReply) -> Command {
    let turn = chat.conversation.request().assistant_turn();
    Command::ReplyAsAssistant { turn: turn.unwrap_or_default(), reply: Box::new(reply) }
}

pub(super) fn assistant_answer(chat: &ChatWithRules) -> Command {
    answer_from_article(chat, false)
}

pub(super) fn assistant_offer(chat: &ChatWithRules) -> Command {
    reply_command(chat, AssistantReply::Offer(vec![refunds()]))
}

pub(super) fn answer_from_article(chat: &ChatWithRules, needs_no_action: bool) -> Command {
    let text = "In 5 days.".into();
    let source = Some(refunds());
    reply_command(
        chat,
        AssistantReply::Answer {
            text,
            source,
            needs_person: false,
            needs_no_action,
            is_follow_up: false,
            next: None,
        },
    )
}

fn answer(chat: &mut ChatWithRules) -> Vec<String> {
    chat.run_command(&Origin::System, &assistant_answer(chat))
}

fn offer(chat: &mut ChatWithRules) -> Vec<String> {
    chat.run_command(&Origin::System, &assistant_offer(chat))
}

#[test]
fn confirmed_answer_resolves_the_chat_and_a_reopening_gets_a_person() {
    let menu = vec![asking_rule(RuleTrigger::Started, "topic")];
    let mut chat = ChatWithRules::start_with_assistant(menu, None);
    assert_eq!(chat.send_as_visitor("My money?"), ["My money?", "assistant_asked"]);
    assert!(offer(&mut chat)[1].ends_with("\n1. Refunds\n2. Talk to a person"));
    assert_eq!(chat.send_as_visitor("1"), ["Refunds", "assistant_asked"]);
    assert_eq!(answer(&mut chat)[1], ANSWER);
    assert!(!is_queued(&chat) && due_actions(&chat, 300).is_empty());
    assert_eq!(chat.send_as_visitor("Thanks!").last().unwrap(), "resolved Confirmed");
    assert_eq!(chat.reported_count(None, "assistant_confirmed"), 1);

    chat.run_command(&visitor_origin(), &Command::Reopen);
    assert_eq!(chat.send_as_visitor("My money?"), ["My money?"]);
    assert!(is_queued(&chat));
}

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
fn customer_or_rule_gets_a_person_who_still_owes_the_first_answer() {
    for text in ["Talk to a person", "2", "my lawyer"] {
        let mut chat = start_chat(vec![keyword_rule("lawyer", vec![RuleAction::Notify])]);
        answer(&mut chat);
        chat.now_secs = 200;
        assert_eq!(chat.send_as_visitor(text)[1..4], HAND_OVER);
        let summary = chat.conversation.summary();
        assert!(summary.is_unread() && summary.request.last_reply_at().is_none());

        chat.now_secs = 207;
        chat.assign_to_agent(ANN);
        assert_eq!(chat.reported_secs(ANN, "wait"), Some(7));
        assert_eq!(chat.reported_count(None, "requeued"), 0);
    }
    assert!(is_queued(&start_chat(vec![keyword_rule("money", vec![ask_action("code")])])));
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
fn email_gets_links_and_robots_or_replies_get_nothing() {
    let events = offer(&mut start_email(|_| {}));
    assert!(events[1].ends_with("\n- [Refunds](https://a.example/r)"));
    assert_eq!(events[2..], HAND_OVER[..2]);
    let reply = [(CONTINUES_CONVERSATION.into(), "true".into())].into();
    assert!(answer(&mut start_email(|origin| origin.data = reply)).is_empty());
    assert!(answer(&mut start_email(|origin| origin.may_be_robot = true)).is_empty());
    let mut late = ChatWithRules { now_secs: 120, ..start_email(|_| {}) };
    assert_eq!(answer(&mut late), ["assistant_handed_over"]);
}

#[test]
fn only_a_verified_sender_has_an_identity_for_look_ups() {
    let summary = start_email(|_| {}).conversation.summary();
    let mut origin = received_email("a").origin;
    assert_eq!(VerifiedCustomer::of_asker(&summary, None), None);
    assert_eq!(VerifiedCustomer::of_asker(&summary, Some(&origin)), None);
    origin.sender_check = SenderCheck::Verified;
    assert!(VerifiedCustomer::of_asker(&summary, Some(&origin)).is_some());
    origin.channel = "forum".into();
    assert_eq!(VerifiedCustomer::of_asker(&summary, Some(&origin)), None);
    assert!(!start_email(|first| *first = origin).conversation.summary().is_private_to_address());
}

#[test]
fn settings_limit_the_queues_and_channels() {
    let first_message = Some(("first".parse().unwrap(), "My money?".into()));
    let chat = Command::Start(Box::new(StartRequest { first_message, ..start_request() }));
    let email = ReceivedMessage { start: Some(start_request()), ..received_email("first") };
    let email = Command::ReceiveMessage(Box::new(email));
    for (queue, chat_only, expected) in [
        ("sales", false, [true, true]),
        ("sales", true, [true, false]),
        ("support", false, [false, false]),
    ] {
        let mut rules = rules_with_questions(vec![]);
        let settings = &mut Arc::make_mut(&mut rules).assistant;
        (settings.enabled, settings.chat_only) = (true, chat_only);
        settings.queues = vec![queue_id(queue)];
        let is_taken = [&chat, &email].map(|start| {
            let engine = RuleEngine::new(rules.clone(), BTreeMap::new());
            ChatWithRules::start_with_command(engine, start).conversation.is_with_assistant()
        });
        assert_eq!(is_taken, expected, "{queue}, {chat_only}");
    }
}
