//! Messages from other channels start, continue and reopen conversations.

use super::fixtures::channels::{email_command, received_email};
use super::*;
use crate::automation::rules::{Rule, RuleEngine, RuleTrigger};
use frontdesk_core::addresses::Verification;

fn thanking_rule() -> Rule {
    Rule::new("thanks", RuleTrigger::Message, vec![message_action("Thanks")])
}

#[test]
fn first_email_starts_a_conversation_once() {
    let start = Some(StartRequest { first_message: None, ..start_request() });
    let command =
        Command::ReceiveMessage(Box::new(ReceivedMessage { start, ..received_email("m1") }));
    let visitor = visitor_origin();
    let reply = try_start(&visitor, &email_command("m1"), 1);
    assert_eq!(reply.err(), Some(CommandError::NotFound));

    let (mut conversation, applied) = try_start(&visitor, &command, 1).unwrap();
    let described: Vec<_> = applied.events.iter().map(describe_event).collect();
    assert_eq!(described[..3], ["Started", "Where is my parcel?", "ContactProvided"]);
    assert_eq!(conversation.phase(), &ConversationPhase::Inbox);
    assert!(conversation.summary().is_private_to_address());
    assert_eq!(conversation.run_command(&visitor, &command, 2), []);
    conversation.run_command(&visitor, &contact_command("bob@customer.example"), 3);
    assert!(!conversation.summary().is_private_to_address());
}

#[test]
fn known_address_is_not_asked_for() {
    let is_asked = ["email", "other"].map(|key| {
        let attributes = [(key.into(), "ada@customer.example".into())].into();
        let rules = vec![asking_rule(RuleTrigger::Started, "email")];
        let chat = ChatWithRules::start_with_request(
            rules,
            StartRequest { attributes, ..start_request() },
        );
        chat.conversation.automation.open_question().is_some()
    });

    assert_eq!(is_asked, [false, true]);
}

#[test]
fn email_gets_no_menu() {
    let menus = [RuleTrigger::Started, RuleTrigger::Message].map(|on| asking_rule(on, "topic"));
    let engine = RuleEngine::new(rules_with_questions(menus.into()), BTreeMap::new());
    let email = ReceivedMessage { start: Some(start_request()), ..received_email("m1") };
    let chat = ChatWithRules::start_with_command(engine, &Command::ReceiveMessage(email.into()));
    assert_eq!(chat.conversation.automation.open_question(), None);
}

#[test]
fn typed_address_is_verified_only_by_a_jwt_that_names_it() {
    for (signed, is_verified) in [(None, false), (Some("eve"), false), (Some("Ada"), true)] {
        let email = signed.map(|name| format!("{name}@customer.example").into());
        let customer = email.map(|email| {
            Arc::new(SignedCustomer {
                email,
                email_verification: Some(Verification::Jwt),
                ..SignedCustomer::default()
            })
        });
        let start = StartRequest { customer, channel: Some("email".into()), ..start_request() };
        let mut chat = ChatWithRules::start_with_request(vec![], start);
        assert_rejected!(chat.try_command(&visitor_origin(), &contact_command("a@b")), Invalid);
        assert_ne!(chat.conversation.summary().email_address.as_deref(), Some("a@b"));
        chat.run_command(&visitor_origin(), &contact_command("ada@customer.example"));
        chat.run_command(&visitor_origin(), &email_command("m1"));
        assert_eq!(chat.conversation.summary().is_private_to_address(), is_verified, "{signed:?}");
    }
}

#[test]
fn answer_goes_to_the_channel_of_the_last_message() {
    let mut chat = ChatWithRules::start(vec![thanking_rule()], None);
    for (command, expected) in
        [(email_command("a"), Some("email")), (send_command("b", "Hi"), None)]
    {
        let events = chat.try_command(&visitor_origin(), &command).unwrap().events;
        let channels = events.iter().filter_map(|event| match &event.body {
            EventBody::Message { delivery, .. } => Some(delivery.as_ref().map(|d| &*d.channel)),
            _ => None,
        });
        assert_eq!(channels.collect::<Vec<_>>(), [None, expected]);
    }
}

#[test]
fn email_reopens_a_resolved_conversation_and_its_repetition_does_not() {
    let mut chat = ChatWithRules::start(vec![], None);
    chat.run_command(&visitor_origin(), &Command::RESOLVE);
    let events = chat.run_command(&visitor_origin(), &email_command("m1"));
    assert_eq!([&events[0], &events[events.len() - 1]], ["Reopened", "Where is my parcel?"]);
    chat.run_command(&visitor_origin(), &Command::RESOLVE);
    assert!(chat.run_command(&visitor_origin(), &email_command("m1")).is_empty());
    assert!(chat.try_command(&supervisor_origin(), &email_command("m2")).is_err());
}

#[test]
fn rules_stop_answering_emails_until_the_staff_writes() {
    let mut chat = ChatWithRules::start(vec![thanking_rule()], None);
    let is_thanked = |chat: &mut ChatWithRules, id: &str| {
        chat.run_command(&visitor_origin(), &email_command(id)).contains(&"Thanks".to_owned())
    };
    let thanked = ["a", "b", "c", "d", "e"].map(|id| is_thanked(&mut chat, id));
    assert_eq!(thanked, [true, true, true, false, false]);
    chat.assign_to_agent(1);
    chat.run_command(&agent_origin(1), &send_command("r", "Hello"));
    assert!(is_thanked(&mut chat, "f"));
}

#[test]
fn rules_answer_neither_a_suspected_robot_nor_a_forged_address() {
    for (may_be_robot, check) in [(true, SenderCheck::Verified), (false, SenderCheck::Failed)] {
        let mut chat = ChatWithRules::start(vec![thanking_rule()], None);
        let mut email = received_email("m1");
        (email.origin.may_be_robot, email.origin.sender_check) = (may_be_robot, check);
        let events = chat.run_command(&visitor_origin(), &Command::ReceiveMessage(Box::new(email)));
        assert_eq!(events, ["Where is my parcel?"]);
    }
}

#[test]
fn erasure_removes_address_and_subject() {
    let mut chat = ChatWithRules::start(vec![], None);
    let applied = chat.try_command(&visitor_origin(), &email_command("m1")).unwrap();
    chat.run_command(&visitor_origin(), &contact_command("ada@customer.example"));
    chat.run_command(&Origin::System, &Command::Erase { reason: ErasedReason::Request });
    let erased = (applied.events[0].clone().with_content_erased(), &chat.conversation);
    let erased = format!("{erased:?}");
    assert!(!erased.contains("customer.example") && !erased.contains("Order"), "{erased}");
}
