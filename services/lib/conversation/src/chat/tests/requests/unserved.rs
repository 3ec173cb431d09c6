//! Tests conversations that their queue does not serve: moved, put in the inbox with a contact form, or
//! kept in place.

use super::*;

fn unserved_command(reason: UnservedReason, action: UnservedAction) -> Command {
    Command::HandleUnserved {
        queue: queue_id("sales"),
        reason,
        action,
        opens_at: Some(at_secs(9_000)),
    }
}

#[test]
fn moved_conversation_keeps_waiting_time() {
    let (mut conversation, _) = new_conversation();
    let moved = unserved_command(
        UnservedReason::QueueFull,
        UnservedAction::MoveToQueue(queue_id("support")),
    );
    let reason = QueuedReason::Unserved(UnservedReason::QueueFull);
    let events = conversation.run_command(&Origin::System, &moved, 105);
    assert_eq!(events, [EventBody::Queued { queue: queue_id("support"), reason }]);

    let summary = conversation.summary();
    assert_eq!((summary.waiting_since, summary.queue), (at_secs(100), queue_id("support")));
    assert_eq!(summary.arrival, QueueArrival { at: at_secs(105), reason });
    assert_eq!(
        conversation.run_command(&Origin::System, &moved, 106),
        [],
        "the conversation has moved to another queue"
    );
}

#[test]
fn contact_details_in_the_inbox_restart_wait() {
    let (mut conversation, _) = new_conversation();
    let ended = unserved_command(UnservedReason::OutOfHours, UnservedAction::MoveToInbox);
    let contact = contact_command("ann@example.org");
    let reason = QueuedReason::Unserved(UnservedReason::OutOfHours);
    let contact_requested = EventBody::ContactRequested {
        reason: UnservedReason::OutOfHours,
        opens_at: Some(at_secs(9_000)),
    };
    assert_eq!(
        conversation.run_command(&Origin::System, &ended, 105),
        [contact_requested, EventBody::MovedToInbox { queue: queue_id("sales"), reason }]
    );

    let applied = conversation.run_command(&visitor_origin(), &contact, 200);
    assert_eq!(applied.len(), 2, "{applied:?}");
    let summary = conversation.summary();
    assert_eq!((summary.phase, summary.waiting_since), (ConversationPhase::Waiting, at_secs(200)));
    assert_eq!(summary.contact_status, ContactStatus::Provided);
    let again = conversation.run_command(&visitor_origin(), &contact, 201);
    assert_eq!(again, []);

    // After the conversation was turned away again, the same contact details have the same
    // effect.
    conversation.run_command(&Origin::System, &ended, 300);
    let again = conversation.run_command(&visitor_origin(), &contact, 301);
    assert_eq!(again.len(), 2);
}

#[test]
fn callback_keeps_place_and_is_offered_once() {
    let (mut conversation, _) = new_conversation();
    let offer_callback =
        unserved_command(UnservedReason::WaitedTooLong, UnservedAction::OfferCallback);
    let event = EventBody::ContactRequested {
        reason: UnservedReason::WaitedTooLong,
        opens_at: Some(at_secs(9_000)),
    };
    assert_eq!(conversation.run_command(&Origin::System, &offer_callback, 105), [event]);
    assert_eq!(conversation.run_command(&Origin::System, &offer_callback, 106), []);
    conversation.run_command(&visitor_origin(), &contact_command("ann@example.org"), 107);
    let summary = conversation.summary();
    assert_eq!((summary.phase, summary.waiting_since), (ConversationPhase::Waiting, at_secs(100)));
    assert_eq!(summary.arrival.at, at_secs(100));
}

#[test]
fn assigned_or_offered_conversation_is_not_turned_away() {
    let ended = unserved_command(UnservedReason::WaitedTooLong, UnservedAction::MoveToInbox);
    assert_eq!(conversation_with_ann().run_command(&Origin::System, &ended, 120), []);
    let (mut offered, _) = new_conversation();
    offered.offer_to_agent(1, ANN, 105);
    assert_eq!(offered.run_command(&Origin::System, &ended, 106), []);
    assert!(
        offered.try_command(&visitor_origin(), &ended, 107).is_err(),
        "clients may not send this command"
    );
}

#[test]
fn visitor_is_asked_for_contact_details_during_an_offer() {
    let (mut offered, _) = new_conversation();
    offered.offer_to_agent(1, ANN, 105);
    let ask = unserved_command(UnservedReason::WaitedTooLong, UnservedAction::OfferCallback);
    let events = offered.run_command(&Origin::System, &ask, 106);
    assert!(matches!(events[..], [EventBody::ContactRequested { .. }]), "{events:?}");
    assert!(matches!(offered.phase(), ConversationPhase::Offered(_)));
}

#[test]
fn invalid_or_unneeded_contact_details_are_rejected() {
    let provide = |conversation: &mut Conversation, command: &Command| {
        conversation.try_command(&visitor_origin(), command, 130)
    };
    assert_rejected!(
        provide(&mut conversation_with_ann(), &contact_command("a@b.example")),
        InvalidState
    );

    let (mut resolved, _) = new_conversation();
    resolved.run_command(&visitor_origin(), &Command::RESOLVE, 101);
    assert_rejected!(provide(&mut resolved, &contact_command("a@b.example")), InvalidState);
    let (mut conversation, _) = new_conversation();
    for bad in ["", "nobody", "@", "a@", "a b@c.example", "a@.example"] {
        assert_rejected!(provide(&mut conversation, &contact_command(bad)), Invalid);
    }
    assert_rejected!(provide(&mut conversation, &contact_command(&"a".repeat(300))), TooLarge);

    let phone_contact_command = |phone: &str| {
        let email = Arc::from("");
        let text = Arc::from("");
        Command::ProvideContact(ContactDetails { email, phone: Arc::from(phone), text })
    };
    assert_rejected!(provide(&mut conversation, &phone_contact_command("030\n123")), Invalid);
    let too_long = phone_contact_command(&"1".repeat(201));
    assert_rejected!(provide(&mut conversation, &too_long), TooLarge);

    for phone in ["+49 30 123 ext. 4", "after 5 pm", "٠١٥٢ ١٢٣٤٥"] {
        conversation.run_command(&visitor_origin(), &phone_contact_command(phone), 131);
    }
    assert!(
        conversation.try_command(&agent_origin(ANN), &contact_command("a@b.example"), 132).is_err()
    );
}
