//! A visitor who has left contact details gets the answer that the widget has promised, and praise
//! after that answer starts no new work.

use super::*;
use crate::automation::rules::RuleTrigger;
use crate::chat::tests::fixtures::absent_visitors::{chat_left_after, leave_address};
use crate::chat::tests::fixtures::channels::received_email;

fn chat_with_address(address: &str) -> ChatWithRules {
    let mut chat = ChatWithRules::start(vec![], Some("The tea was mouldy"));
    chat.run_command(&visitor_origin(), &contact_command(address));
    chat
}

fn offered_address(chat: &ChatWithRules) -> Option<String> {
    chat.conversation.summary().ticket.mentioned_address.map(|address| address.to_string())
}

#[test]
fn ending_the_chat_keeps_a_promised_answer_in_every_phase() {
    let waiting = chat_with_address("ada@customer.test");
    let mut offered = chat_with_address("ada@customer.test");
    offered.run_command(&Origin::System, &offer_command(1, ANN, at_secs(130)));
    let mut assigned = chat_with_address("ada@customer.test");
    assigned.assign_to_agent(ANN);

    for mut chat in [waiting, offered, assigned, chat_left_after(leave_address)] {
        chat.run_command(&visitor_origin(), &Command::RESOLVE);

        assert_eq!(*chat.conversation.phase(), ConversationPhase::Inbox);
        assert!(chat.conversation.request().has_open_question());
        assert!(chat.run_command(&visitor_origin(), &Command::RESOLVE).is_empty());
    }
}

#[test]
fn ending_the_chat_withdraws_it_without_a_promise_or_after_the_answer() {
    let anonymous = ChatWithRules::start(vec![], Some("The tea was mouldy"));
    let mut answered = chat_with_address("ada@customer.test");
    answered.assign_to_agent(ANN);
    answered.run_command(&agent_origin(ANN), &send_command("a", "We have refunded it"));
    answered.send_as_visitor("Fine, bye");

    for mut chat in [anonymous, answered] {
        assert_eq!(chat.run_command(&visitor_origin(), &Command::RESOLVE), ["resolved Withdrawn"]);
    }
}

#[test]
fn typed_address_is_either_used_or_rejected() {
    let usable = ["Nina@Example.org", "nina+tea@mail.example.co.uk", "nina@müller.example"];
    let mistyped = "nina@example|nina@example.|nina@example..org|nina@example,org|nina@example.o|\
                    nina@@example.org|nina.@example.org|nina@-a.org|nina@10.0.0.12|\
                    <nina@example.org>|a@b.org,c@d.org|mailto:nina@example.org";

    for address in usable.into_iter().chain(mistyped.split('|')) {
        for is_asked in [false, true] {
            let rules = vec![asking_rule(RuleTrigger::Started, "email")];
            let mut chat = ChatWithRules::start(rules, None);
            let mut command = contact_command(address);
            if is_asked {
                command = chat.answer_for_open_question(address, "");
            }

            let is_accepted = chat.try_command(&visitor_origin(), &command).is_ok();

            assert_eq!(is_accepted, usable.contains(&address), "{address}");
            assert_eq!(chat.conversation.summary().email_address.is_some(), is_accepted);
        }
    }
}

#[test]
fn other_address_in_a_message_is_offered_until_the_visitor_corrects_the_typed_one() {
    for text in ["mail me at pia@gmail.example", "Not pia@gmial.example but pia@gmail.example!"] {
        let mut chat = chat_with_address("pia@gmial.example");
        chat.assign_to_agent(ANN);
        chat.send_as_visitor("I have left Pia@gmial.example");
        assert_eq!(offered_address(&chat), None);

        chat.send_as_visitor(text);
        assert_eq!(offered_address(&chat).as_deref(), Some("pia@gmail.example"));

        chat.run_command(&visitor_origin(), &contact_command("pia@gmail.example"));
        assert_eq!(chat.conversation.summary().email_address.as_deref(), Some("pia@gmail.example"));
        assert_eq!(offered_address(&chat), None);
    }
}

#[test]
fn praise_by_email_leaves_the_conversation_resolved() {
    for (text, is_wish) in [
        ("5\nAnn was very helpful, thank you!", false),
        ("4 Sterne. Das ging ja schnell, danke!", false),
        ("You were very helpful, thank you!", false),
        ("5\nAnn was very helpful. Use my other card", true),
        ("1\nGreat job with my parcel", true),
    ] {
        let mut first = received_email("first");
        first.start = Some(start_request());
        let rules = rules_with_questions(vec![asking_rule(RuleTrigger::Resolved, "stars")]);
        let engine = crate::automation::rules::RuleEngine::new(rules, BTreeMap::new());
        let mut chat =
            ChatWithRules::start_with_command(engine, &Command::ReceiveMessage(Box::new(first)));
        chat.run_command(&supervisor_origin(), &send_command("a", "It is on its way"));
        chat.run_command(&supervisor_origin(), &Command::RESOLVE);
        chat.pass_undo_time();

        let mut reply = ReceivedMessage { text: text.into(), ..received_email("reply") };
        reply.origin.email.subject = "Re: Order 7".into();
        chat.run_command(&visitor_origin(), &Command::ReceiveMessage(Box::new(reply)));

        assert_eq!(chat.conversation.is_resolved(), !is_wish, "{text}");
    }
}
