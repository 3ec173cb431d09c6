//! The assistant's turns in chats and mails, and every way in which they end.

use super::fixtures::assistant::{ANSWER, HAND_OVER, answer, offer, start_chat, start_email};
use super::fixtures::channels::received_email;
use super::fixtures::questions::{due_actions, is_queued};
use super::*;
use crate::customers::records::VerifiedCustomer;
use frontdesk_conversation::automation::rules::RuleTrigger;

#[test]
fn confirmed_answer_resolves_the_chat_and_a_reopening_gets_a_person() {
    let menu = vec![asking_rule(RuleTrigger::Started, "topic")];
    let mut chat = ChatWithRules::start_with_assistant(menu, None);
    assert_eq!(chat.send_as_visitor("My money?"), ["My money?", "assistant_asked"]);
    assert!(offer(&mut chat)[2].ends_with("\n1. Refunds\n2. Talk to a person"));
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
