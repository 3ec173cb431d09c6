//! Tests conversations that their queue does not serve: moved, closed with a contact form, or kept
//! in place.

use super::*;

fn unserved_command(reason: UnservedReason, action: UnservedAction) -> Command {
    Command::HandleUnserved {
        queue: queue_id("sales"),
        reason,
        action,
        opens_at: Some(at_secs(9_000)),
    }
}

fn events_of_system_command(
    conversation: &mut Conversation,
    command: &Command,
    secs: u64,
) -> Vec<EventBody> {
    let step = conversation.apply_command(&Origin::System, command, at_secs(secs)).unwrap();
    step.events.into_iter().map(|event| event.body).collect()
}

#[test]
fn moved_conversation_keeps_waiting_time() {
    let (mut conversation, _) = new_conversation();
    let moved = unserved_command(
        UnservedReason::QueueFull,
        UnservedAction::MoveToQueue(queue_id("support")),
    );
    let reason = QueuedReason::Unserved(UnservedReason::QueueFull);
    let events = events_of_system_command(&mut conversation, &moved, 105);
    assert_eq!(events, [EventBody::Queued { queue: queue_id("support"), reason }]);
    let summary = conversation.summary();
    assert_eq!((summary.waiting_since, summary.queue), (at_secs(100), queue_id("support")));
    assert_eq!(summary.arrival, QueueArrival { at: at_secs(105), reason });
    assert_eq!(
        events_of_system_command(&mut conversation, &moved, 106),
        [],
        "the conversation has moved to another queue"
    );
}

#[test]
fn contact_details_after_close_restart_wait() {
    let (mut conversation, _) = new_conversation();
    let ended = unserved_command(UnservedReason::OutOfHours, UnservedAction::CloseWithForm);
    let reason = ClosedReason::Unserved(UnservedReason::OutOfHours);
    let contact_requested = EventBody::ContactRequested {
        reason: UnservedReason::OutOfHours,
        opens_at: Some(at_secs(9_000)),
    };
    assert_eq!(
        events_of_system_command(&mut conversation, &ended, 105),
        [contact_requested, EventBody::Closed { reason }]
    );
    let applied = conversation
        .apply_command(&visitor_origin(), &contact_command("ann@example.org"), at_secs(200))
        .unwrap();
    assert_eq!(applied.events.len(), 2, "{applied:?}");
    let summary = conversation.summary();
    assert_eq!((summary.phase, summary.waiting_since), (ConversationPhase::Waiting, at_secs(200)));
    assert_eq!(summary.contact_status, ContactStatus::Provided);
    let again = conversation
        .apply_command(&visitor_origin(), &contact_command("ann@example.org"), at_secs(201))
        .unwrap();
    assert_eq!(again.events, []);
    // After the conversation has ended unserved again, the same contact details have the same
    // effect.
    events_of_system_command(&mut conversation, &ended, 300);
    let again = conversation
        .apply_command(&visitor_origin(), &contact_command("ann@example.org"), at_secs(301))
        .unwrap();
    assert_eq!(again.events.len(), 2);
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
    assert_eq!(events_of_system_command(&mut conversation, &offer_callback, 105), [event]);
    assert_eq!(events_of_system_command(&mut conversation, &offer_callback, 106), []);
    conversation
        .apply_command(&visitor_origin(), &contact_command("ann@example.org"), at_secs(107))
        .unwrap();
    let summary = conversation.summary();
    assert_eq!((summary.phase, summary.waiting_since), (ConversationPhase::Waiting, at_secs(100)));
    assert_eq!(summary.arrival.at, at_secs(100));
}

#[test]
fn assigned_or_offered_conversation_is_not_turned_away() {
    let ended = unserved_command(UnservedReason::WaitedTooLong, UnservedAction::CloseWithForm);
    assert_eq!(events_of_system_command(&mut conversation_with_ann(), &ended, 120), []);
    let (mut offered, _) = new_conversation();
    events_of_system_command(&mut offered, &offer_command(1, ANN, at_secs(130)), 105);
    assert_eq!(events_of_system_command(&mut offered, &ended, 106), []);
    assert!(
        offered.apply_command(&visitor_origin(), &ended, at_secs(107)).is_err(),
        "clients may not send this command"
    );
}

#[test]
fn visitor_is_asked_for_contact_details_during_an_offer() {
    let (mut offered, _) = new_conversation();
    events_of_system_command(&mut offered, &offer_command(1, ANN, at_secs(130)), 105);
    let ask = unserved_command(UnservedReason::WaitedTooLong, UnservedAction::OfferCallback);
    let events = events_of_system_command(&mut offered, &ask, 106);
    assert!(matches!(events[..], [EventBody::ContactRequested { .. }]), "{events:?}");
    assert!(matches!(offered.phase(), ConversationPhase::Offered(_)));
}

#[test]
fn invalid_or_unneeded_contact_details_are_refused() {
    let refused = |conversation: &mut Conversation, command: &Command| {
        conversation
            .apply_command(&visitor_origin(), command, at_secs(130))
            .expect_err("the contact details are invalid")
    };
    assert!(matches!(
        refused(&mut conversation_with_ann(), &contact_command("a@b.example")),
        CommandError::InvalidState(_)
    ));
    let (mut closed, _) = new_conversation();
    closed.apply_command(&visitor_origin(), &Command::Close, at_secs(101)).unwrap();
    assert!(matches!(
        refused(&mut closed, &contact_command("a@b.example")),
        CommandError::InvalidState(_)
    ));
    let (mut conversation, _) = new_conversation();
    for bad in ["", "nobody", "@", "a@", "a b@c.example", "a@.example", &"a".repeat(300)] {
        assert!(
            matches!(refused(&mut conversation, &contact_command(bad)), CommandError::Invalid(_)),
            "{bad:?}"
        );
    }
    let phone_contact_command = |phone: &str| {
        let (email, text) = (Arc::from(""), Arc::from(""));
        Command::ProvideContact(ContactDetails { email, phone: Arc::from(phone), text })
    };
    for bad in ["030\n123", &"1".repeat(201)] {
        assert!(
            matches!(
                refused(&mut conversation, &phone_contact_command(bad)),
                CommandError::Invalid(_)
            ),
            "{bad:?}"
        );
    }
    for phone in ["+49 30 123 ext. 4", "after 5 pm", "٠١٥٢ ١٢٣٤٥"] {
        conversation
            .apply_command(&visitor_origin(), &phone_contact_command(phone), at_secs(131))
            .unwrap();
    }
    assert!(
        conversation
            .apply_command(&agent_origin(ANN), &contact_command("a@b.example"), at_secs(132))
            .is_err()
    );
}
