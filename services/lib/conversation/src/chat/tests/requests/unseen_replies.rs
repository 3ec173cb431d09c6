//! Replies that wait unread in the widget of a visitor who has left.

use super::*;
use crate::chat::tests::fixtures::absent_visitors::{chat_left_after, leave_address, sign_in};
use crate::chat::tests::fixtures::alarms::{check_timers_at, lose_visitor};
use crate::chat::tests::fixtures::channels::received_email;
use crate::chat::tests::fixtures::delivery::report;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::Audience;
use frontdesk_core::silence::Reachability;

const WITH_ADDRESS: &str = "I must go, mail me at Olga@firm.example.";

fn reply(chat: &mut ChatWithRules) -> Vec<String> {
    let id = format!("r{}", chat.events.len());
    chat.run_command(&agent_origin(ANN), &send_command(&id, "Sorry"))
}

/// Ann has replied at 100 s.
fn answer_left_visitor(question: &str) -> ChatWithRules {
    let mut chat = chat_left_after(|chat| drop(chat.send_as_visitor(question)));
    reply(&mut chat);
    chat
}

fn ticket_of(chat: &ChatWithRules) -> TicketState {
    chat.conversation.summary().ticket
}

fn read_all(chat: &mut ChatWithRules) -> Vec<String> {
    let seq = chat.conversation.summary().public_head_seq;
    chat.run_command(&visitor_origin(), &Command::MarkRead { seq })
}

#[test]
fn unseen_reply_without_another_way_stays_away_and_ends_as_unreachable() {
    let mut chat = answer_left_visitor("I use lodash@4.17.21");

    assert!(ticket_of(&chat).unseen_reply.is_some());
    assert!(check_timers_at(&mut chat, 9_000).is_empty());
    assert_eq!(chat.run_command(&agent_origin(ANN), &Command::RESOLVE), ["resolved Unreachable"]);
}

#[test]
fn unused_address_brings_an_unseen_reply_back_once() {
    let mut chat = answer_left_visitor(WITH_ADDRESS);
    assert_eq!(ticket_of(&chat).mentioned_address.as_deref(), Some("olga@firm.example"));
    assert_eq!(chat.conversation.summary().next_timer_at(), Some(at_secs(400)));

    assert_eq!(check_timers_at(&mut chat, 400), ["DeliveryReported"]);
    assert_eq!(chat.conversation.request().unanswered_since(), Some(at_secs(100)));

    reply(&mut chat);
    assert!(check_timers_at(&mut chat, 9_000).is_empty());
}

#[test]
fn chat_with_an_unused_address_does_not_snooze_itself() {
    let mut chat = ChatWithRules::start(vec![], Some(WITH_ADDRESS));
    chat.assign_to_agent(ANN);
    reply(&mut chat);
    chat.now_secs = 400;

    assert_eq!(lose_visitor(&mut chat), ["inbox sales: VisitorLeft", "DeliveryReported"]);
    assert!(chat.conversation.request().has_open_question());
}

#[test]
fn reply_that_is_read_late_answers_after_all() {
    let mut chat = answer_left_visitor(WITH_ADDRESS);
    check_timers_at(&mut chat, 400);

    assert_eq!(read_all(&mut chat), ["DeliveryReported"]);

    assert!(read_all(&mut chat).is_empty());
    assert_eq!(chat.run_command(&agent_origin(ANN), &Command::RESOLVE), ["resolved Answered"]);
}

#[test]
fn reply_that_is_read_in_the_live_chat_costs_no_event() {
    let mut chat = ChatWithRules::start(vec![], Some(WITH_ADDRESS));
    chat.assign_to_agent(ANN);
    reply(&mut chat);

    assert!(read_all(&mut chat).is_empty());

    assert_eq!(lose_visitor(&mut chat), ["Snoozed"]);
    assert_eq!(ticket_of(&chat).unseen_reply, None);
}

#[test]
fn live_chat_is_unreachable_if_its_visitor_has_been_away_for_a_while() {
    for (left_at_secs, expected) in [
        (None, Outcome::Answered),
        (Some(190), Outcome::Answered),
        (Some(150), Outcome::Unreachable),
    ] {
        let mut chat = ChatWithRules::start(vec![], Some("Is it in stock?"));
        chat.assign_to_agent(ANN);
        reply(&mut chat);
        let left_at = left_at_secs.map(at_secs);

        let ann = agent_origin(ANN);
        chat.conversation
            .apply_as_owner(
                &ann,
                &Command::RESOLVE,
                None,
                left_at,
                Reachability::ALWAYS,
                at_secs(200),
            )
            .unwrap();

        assert_eq!(chat.conversation.request().outcome(), Some(expected));
        assert_eq!(chat.conversation.summary().alarm_tracker.visitor_connection, None);
    }
}

#[test]
fn address_from_the_staff_is_used_as_a_claim() {
    let mut chat = answer_left_visitor(WITH_ADDRESS);
    let seq = ticket_of(&chat).unseen_reply.unwrap();
    check_timers_at(&mut chat, 400);
    let replacement = "olga@firm.example".parse().ok();
    let correction = AddressCorrection { removed: vec![], replacement };

    chat.run_command(&Origin::System, &Command::CorrectAddress(correction.into()));
    report(&mut chat, seq, DeliveryOutcome::Sent);

    let summary = chat.conversation.summary();
    assert_eq!(summary.ticket.reply_route, ReplyRoute::ChatThenEmail);
    assert_eq!((summary.link_binding(), summary.request.turn()), (None, Turn::Customer));
    assert_eq!((summary.ticket.unseen_reply, summary.ticket.mentioned_address), (None, None));
}

#[test]
fn visitor_with_an_address_or_an_account_is_reachable() {
    for mut chat in [chat_left_after(leave_address), chat_left_after(sign_in)] {
        reply(&mut chat);
        assert_eq!(ticket_of(&chat).unseen_reply, None);
    }
}

#[test]
fn address_of_the_site_itself_is_not_offered() {
    let mut chat = ChatWithRules::start(vec![], Some("I wrote to support@shop.example"));
    assert_eq!(ticket_of(&chat).mentioned_address, None);

    chat.send_as_visitor("I wrote to support@shop.example from olga@myshop.example");

    assert_eq!(ticket_of(&chat).mentioned_address.as_deref(), Some("olga@myshop.example"));
}

#[test]
fn mentioned_address_goes_with_its_message() {
    let mut chat = ChatWithRules::start(vec![], Some(WITH_ADDRESS));
    let seq = chat.conversation.summary().last_customer_message.unwrap().seq;

    let removal = Command::RemoveMessage { seq, audience: Audience::Public };
    chat.run_command(&Origin::System, &removal);

    assert_eq!(ticket_of(&chat).mentioned_address, None);
}

#[test]
fn email_that_answers_a_resolved_chat_goes_to_its_assignee_for_a_day() {
    for (answered_at_secs, is_assigned) in [(3_600, true), (100 + 86_400, false)] {
        let mut chat = answer_left_visitor("Is it in stock?");
        chat.run_command(&agent_origin(ANN), &Command::RESOLVE);
        let start = Some(StartRequest { first_message: None, ..start_request() });
        let first = ReceivedMessage { start, ..received_email("1") };
        let id = ConversationId::from_uuid(uuid::Uuid::max());
        let now = at_secs(answered_at_secs);
        let command = Command::ReceiveMessage(first.into());
        let (mut email, _) =
            Conversation::start_conversation(id, &visitor_origin(), &command, now).unwrap();
        let link = email.summary().command_for_link(LinkKind::ContinuedIn, 1);
        chat.run_command(&Origin::System, &link);
        let link = chat.conversation.summary().command_for_link(LinkKind::ContinuedFrom, 1);
        email.apply_command(&Origin::System, &link, now).unwrap();
        let mut linked = LinkedSummaries::default();
        linked.add_summary(chat.conversation.id(), Some(chat.conversation.summary()));

        for (_, command) in linked.plan_commands(&email.summary()) {
            email.apply_command(&Origin::System, &command, now).unwrap();
        }

        assert_eq!(email.summary().assignee_id(), is_assigned.then(|| agent_id(ANN)));
    }
}
