//! Mails start, continue and reopen conversations.

use super::rule_fixture::*;
use super::*;
use crate::rules::{Rule, RuleTrigger};

fn received_mail(id: &str) -> ReceivedMail {
    ReceivedMail {
        client_msg_id: id.parse().unwrap(),
        text: "Where is my parcel?".into(),
        attachments: vec![],
        origin: MailOrigin {
            from: "ada@customer.example".into(),
            subject: "Order 7".into(),
            message_id: "1@customer.example".into(),
            sender_check: SenderCheck::Unverified,
            omissions: vec![],
            may_be_robot: false,
        },
        start: None,
    }
}

fn mail_command(id: &str) -> Command {
    Command::ReceiveMail(Box::new(received_mail(id)))
}

fn thanking_rule() -> Rule {
    Rule::new("thanks", RuleTrigger::Message, vec![message_action("Thanks")])
}

#[test]
fn first_mail_starts_a_conversation_once() {
    let Command::Start(start) = start_command() else { unreachable!() };
    let start = Some(StartRequest { first_message: None, ..start });
    let command = Command::ReceiveMail(Box::new(ReceivedMail { start, ..received_mail("m1") }));
    let (id, visitor) = (ConversationId::from_uuid(Uuid::from_u128(100)), visitor_origin());
    let reply = Conversation::start_conversation(id, &visitor, &mail_command("m1"), at_secs(1));
    assert_eq!(reply.err(), Some(CommandError::NotFound));

    let (mut conversation, applied) =
        Conversation::start_conversation(id, &visitor, &command, at_secs(1)).unwrap();
    let described: Vec<_> = applied.events.iter().map(describe_event).collect();
    assert_eq!(described[..3], ["Started", "Where is my parcel?", "ContactProvided"]);
    assert_eq!(conversation.summary().contact_status, ContactStatus::Provided);
    assert_eq!(conversation.apply_command(&visitor, &command, at_secs(2)).unwrap().events, []);
}

#[test]
fn mail_reopens_a_closed_conversation_and_its_repetition_does_not() {
    let mut chat = ChatWithRules::start(vec![], None);
    chat.run_command(&visitor_origin(), &Command::Close);
    let events = chat.run_command(&visitor_origin(), &mail_command("m1"));
    assert_eq!([&events[0], &events[events.len() - 1]], ["Reopened", "Where is my parcel?"]);
    chat.run_command(&visitor_origin(), &Command::Close);
    assert!(chat.run_command(&visitor_origin(), &mail_command("m1")).is_empty());
    assert!(chat.try_command(&supervisor_origin(), &mail_command("m2")).is_err());
}

#[test]
fn rules_stop_answering_mails_until_the_staff_writes() {
    let mut chat = ChatWithRules::start(vec![thanking_rule()], None);
    let is_thanked = |chat: &mut ChatWithRules, id: &str| {
        chat.run_command(&visitor_origin(), &mail_command(id)).contains(&"Thanks".to_owned())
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
        let mut mail = received_mail("m1");
        (mail.origin.may_be_robot, mail.origin.sender_check) = (may_be_robot, check);
        let events = chat.run_command(&visitor_origin(), &Command::ReceiveMail(Box::new(mail)));
        assert_eq!(events, ["Where is my parcel?"]);
    }
}

#[test]
fn erasure_removes_address_and_subject() {
    let mut chat = ChatWithRules::start(vec![], None);
    let applied = chat.try_command(&visitor_origin(), &mail_command("m1")).unwrap();
    let erased = format!("{:?}", applied.events[0].clone().with_content_erased());
    assert!(!erased.contains("customer.example") && !erased.contains("Order"), "{erased}");
}
