//! Tests of alarms and returned transfers.

use super::*;
use crate::rules::PriorityChange;
use crate::time::Millis;

pub(super) fn localized_text(all: &[(&str, &str)]) -> LocalizedText {
    let all = all.iter().map(|(tag, text)| (Arc::from(*tag), Arc::from(*text)));
    LocalizedText::new(all.collect()).unwrap()
}

fn raise_alarm_command(kind: AlarmKind, since: u64, after: u64, actions: &[RuleAction]) -> Command {
    Command::RaiseAlarm(DueQueueAlarm {
        kind,
        queue: queue_id("sales"),
        after: Millis::from_secs(after),
        since: at_secs(since),
        actions: actions.to_vec(),
    })
}

fn events_of_system_command(
    conversation: &mut Conversation,
    command: &Command,
    secs: u64,
) -> Vec<EventBody> {
    let step = conversation.apply_command(&Origin::System, command, at_secs(secs)).unwrap();
    assert!(step.events.iter().all(|event| event.by == Participant::system_participant()));
    step.events.into_iter().map(|event| event.body).collect()
}

fn alarm_raised_event(
    kind: AlarmKind,
    since: u64,
    after: u64,
    actions: &[RuleActionKind],
) -> EventBody {
    EventBody::AlarmRaised(RaisedAlarm {
        kind,
        queue: queue_id("sales"),
        after: Millis::from_secs(after),
        since: at_secs(since),
        actions: actions.to_vec(),
    })
}

#[test]
fn alarm_applies_all_actions_once_in_one_append() {
    let (mut conversation, _) = new_conversation();
    let message = RuleAction::Message(localized_text(&[("de", "Gleich!"), ("en", "Soon!")]));
    let actions = [
        RuleAction::Priority(PriorityChange::AddMinutes(10)),
        message,
        RuleAction::MoveToQueue(queue_id("night")),
        RuleAction::Notify,
    ];
    let late = raise_alarm_command(AlarmKind::AnswerOverdue, 100, 60, &actions);
    assert_eq!(events_of_system_command(&mut conversation, &late, 159), [], "not due yet");
    let names = [
        RuleActionKind::RaisePriority,
        RuleActionKind::Message,
        RuleActionKind::MoveToQueue,
        RuleActionKind::Notify,
    ];
    assert_eq!(
        events_of_system_command(&mut conversation, &late, 160),
        [
            alarm_raised_event(AlarmKind::AnswerOverdue, 100, 60, &names),
            EventBody::PriorityChanged { extra_priority_minutes: 10 },
            EventBody::Message {
                client_msg_id: "rule-5".parse().unwrap(),
                text: Arc::from("Soon!"),
                attachments: vec![],
                question: None,
                origin: None,
                delivery: None,
            },
            EventBody::Queued { queue: queue_id("night"), reason: QueuedReason::Alarm },
        ]
    );
    assert_eq!(
        events_of_system_command(&mut conversation, &late, 161),
        [],
        "the conversation has moved to another queue"
    );
    let summary = conversation.summary();
    assert_eq!((summary.waiting_since, summary.extra_priority_minutes), (at_secs(100), 10));
    assert_eq!(
        AlarmInputs::inputs_from_summary(&summary).alarm_kinds_for_supervisors(),
        [AlarmKind::AnswerOverdue]
    );
    conversation
        .apply_command(&Origin::System, &offer_command(1, ANN, at_secs(190)), at_secs(170))
        .unwrap();
    conversation.apply_command(&Origin::System, &accept_command(1, ANN), at_secs(171)).unwrap();
    assert_eq!(
        AlarmInputs::inputs_from_summary(&conversation.summary()).alarm_kinds_for_supervisors(),
        [],
        "an agent has the conversation"
    );
}

#[test]
fn no_alarm_action_follows_close() {
    let (mut conversation, _) = new_conversation();
    let actions = [RuleAction::Close, RuleAction::MoveToQueue(queue_id("night"))];
    let late = raise_alarm_command(AlarmKind::AnswerOverdue, 100, 60, &actions);
    let names = [RuleActionKind::Close, RuleActionKind::MoveToQueue];
    assert_eq!(
        events_of_system_command(&mut conversation, &late, 160),
        [
            alarm_raised_event(AlarmKind::AnswerOverdue, 100, 60, &names),
            EventBody::Closed { reason: ClosedReason::VisitorLost },
        ]
    );
}

#[test]
fn late_alarm_is_raised_once_per_wait() {
    let (mut conversation, _) = new_conversation();
    let late = raise_alarm_command(AlarmKind::AnswerOverdue, 100, 60, &[RuleAction::Notify]);
    assert_eq!(events_of_system_command(&mut conversation, &late, 160).len(), 1);
    conversation
        .apply_command(&Origin::System, &offer_command(1, ANN, at_secs(190)), at_secs(170))
        .unwrap();
    conversation.apply_command(&Origin::System, &accept_command(1, ANN), at_secs(171)).unwrap();
    conversation
        .apply_command(&Origin::System, &Command::AgentLost { agent: agent_id(ANN) }, at_secs(300))
        .unwrap();
    assert_eq!(events_of_system_command(&mut conversation, &late, 301), []);
    conversation.apply_command(&visitor_origin(), &Command::Close, at_secs(310)).unwrap();
    conversation.apply_command(&visitor_origin(), &Command::Reopen, at_secs(400)).unwrap();
    assert_eq!(
        events_of_system_command(&mut conversation, &late, 460),
        [],
        "the alarm belongs to an earlier wait"
    );
    let again = raise_alarm_command(AlarmKind::AnswerOverdue, 400, 60, &[RuleAction::Notify]);
    assert_eq!(events_of_system_command(&mut conversation, &again, 460).len(), 1);
}

#[test]
fn unanswered_alarm_counts_from_first_unanswered_message() {
    let mut conversation = conversation_with_ann();
    conversation
        .apply_command(&visitor_origin(), &send_command("v1", "hello?"), at_secs(120))
        .unwrap();
    conversation
        .apply_command(&visitor_origin(), &send_command("v2", "anybody?"), at_secs(125))
        .unwrap();
    let notify = [RuleAction::Notify];
    assert_eq!(
        events_of_system_command(
            &mut conversation,
            &raise_alarm_command(AlarmKind::Unanswered, 125, 60, &notify),
            185
        ),
        []
    );
    let since = raise_alarm_command(AlarmKind::Unanswered, 120, 60, &notify);
    assert_eq!(events_of_system_command(&mut conversation, &since, 180).len(), 1);
    assert_eq!(events_of_system_command(&mut conversation, &since, 181), []);
    assert_eq!(
        AlarmInputs::inputs_from_summary(&conversation.summary()).alarm_kinds_for_supervisors(),
        [AlarmKind::Unanswered]
    );
    conversation
        .apply_command(&agent_origin(ANN), &send_command("a1", "here!"), at_secs(190))
        .unwrap();
    assert_eq!(
        AlarmInputs::inputs_from_summary(&conversation.summary()).alarm_kinds_for_supervisors(),
        []
    );
    assert_eq!(conversation.summary().alarm_tracker.unanswered_since, None);
    conversation.apply_command(&visitor_origin(), &send_command("v3", "ah"), at_secs(200)).unwrap();
    let next = raise_alarm_command(AlarmKind::Unanswered, 200, 60, &notify);
    assert_eq!(events_of_system_command(&mut conversation, &next, 260).len(), 1);
}

#[test]
fn lost_visitor_closes_conversation_and_may_reopen_it() {
    let mut conversation = conversation_with_ann();
    let bye = RuleAction::Message(localized_text(&[("fr", "Au revoir"), ("en", "Bye")]));
    let lost_alarm = |since| {
        raise_alarm_command(AlarmKind::VisitorLost, since, 60, &[bye.clone(), RuleAction::Close])
    };
    conversation
        .apply_command(&visitor_origin(), &send_command("v1", "hello?"), at_secs(120))
        .unwrap();
    assert_eq!(
        events_of_system_command(&mut conversation, &lost_alarm(119), 400),
        [],
        "the visitor was active at 120"
    );
    let events = events_of_system_command(&mut conversation, &lost_alarm(130), 400);
    assert_eq!(events.len(), 3, "{events:?}");
    assert_eq!(events[2], EventBody::Closed { reason: ClosedReason::VisitorLost });
    assert_eq!(
        conversation.summary().alarm_tracker.abandoned_at,
        None,
        "the conversation was served"
    );
    conversation.apply_command(&visitor_origin(), &Command::Reopen, at_secs(500)).unwrap();
    assert_eq!(conversation.summary().alarm_tracker.raised_alarms, []);
}

#[test]
fn visitor_with_contact_details_is_not_closed_as_lost() {
    let (mut conversation, _) = new_conversation();
    conversation
        .apply_command(&visitor_origin(), &contact_command("ann@example.org"), at_secs(110))
        .unwrap();
    let close = raise_alarm_command(AlarmKind::VisitorLost, 110, 60, &[RuleAction::Close]);
    assert_eq!(events_of_system_command(&mut conversation, &close, 400), []);
    let notify = raise_alarm_command(AlarmKind::VisitorLost, 110, 60, &[RuleAction::Notify]);
    assert_eq!(events_of_system_command(&mut conversation, &notify, 400).len(), 1);
}

#[test]
fn abandoned_alarm_is_raised_once_and_only_if_unserved() {
    let (mut conversation, _) = new_conversation();
    conversation.apply_command(&visitor_origin(), &Command::Close, at_secs(130)).unwrap();
    let abandoned = raise_alarm_command(AlarmKind::Abandoned, 130, 0, &[RuleAction::Notify]);
    let events = events_of_system_command(&mut conversation, &abandoned, 131);
    assert_eq!(
        events,
        [alarm_raised_event(AlarmKind::Abandoned, 130, 0, &[RuleActionKind::Notify])]
    );
    assert_eq!(events_of_system_command(&mut conversation, &abandoned, 132), []);
    let mut served = conversation_with_ann();
    served.apply_command(&visitor_origin(), &Command::Close, at_secs(130)).unwrap();
    assert_eq!(events_of_system_command(&mut served, &abandoned, 131), []);
}

#[test]
fn alarm_does_not_move_offered_conversation() {
    let (mut conversation, _) = new_conversation();
    conversation
        .apply_command(&Origin::System, &offer_command(1, ANN, at_secs(190)), at_secs(150))
        .unwrap();
    let moves = [RuleAction::MoveToQueue(queue_id("night"))];
    assert_eq!(
        events_of_system_command(
            &mut conversation,
            &raise_alarm_command(AlarmKind::LongWait, 100, 60, &moves),
            170
        ),
        []
    );
    conversation
        .apply_command(&Origin::System, &end_offer_command(1, OfferOutcome::Expired), at_secs(190))
        .unwrap();
    assert_eq!(
        events_of_system_command(
            &mut conversation,
            &raise_alarm_command(AlarmKind::LongWait, 100, 60, &moves),
            191
        )
        .len(),
        2
    );
}

#[test]
fn untaken_transfer_returns_once() {
    let mut conversation = conversation_with_ann();
    conversation
        .apply_command(
            &agent_origin(ANN),
            &transfer_command(TransferTarget::Queue(queue_id("support"))),
            at_secs(200),
        )
        .unwrap();
    let return_transfer = Command::ReturnTransfer { transferred_at: at_secs(200) };
    assert_eq!(
        events_of_system_command(&mut conversation, &return_transfer, 320),
        [
            EventBody::TransferReturned { to_agent: agent_participant(ANN) },
            EventBody::Queued { queue: queue_id("sales"), reason: QueuedReason::TransferReturned },
        ]
    );
    let summary = conversation.summary();
    assert_eq!(
        summary.reserved_for,
        Some((agent_participant(ANN), at_secs(320) + TRANSFER_RESERVATION_TIME))
    );
    assert_eq!((summary.waiting_since, &*summary.excluded_agents), (at_secs(100), &[][..]));
    assert_eq!(events_of_system_command(&mut conversation, &return_transfer, 321), []);
}

#[test]
fn taken_transfer_does_not_return() {
    let mut conversation = conversation_with_ann();
    conversation
        .apply_command(
            &agent_origin(ANN),
            &transfer_command(TransferTarget::Agent(agent_participant(BOB))),
            at_secs(200),
        )
        .unwrap();
    let return_transfer = Command::ReturnTransfer { transferred_at: at_secs(200) };
    conversation
        .apply_command(&Origin::System, &offer_command(2, BOB, at_secs(230)), at_secs(210))
        .unwrap();
    assert_eq!(
        events_of_system_command(&mut conversation, &return_transfer, 220),
        [],
        "an agent has an open offer"
    );
    conversation.apply_command(&Origin::System, &accept_command(2, BOB), at_secs(221)).unwrap();
    assert_eq!(events_of_system_command(&mut conversation, &return_transfer, 400), []);
    assert_assigned_to(&conversation, BOB);
}

#[test]
fn text_falls_back_to_english_then_first_language() {
    let all = localized_text(&[("de", "ja"), ("de-AT", "jo"), ("en", "yes")]);
    for (language, expected) in
        [("de-AT", "jo"), ("DE-at", "jo"), ("de-CH", "ja"), ("fr", "yes"), ("", "yes")]
    {
        assert_eq!(&*all.text_for_language(language), expected, "{language}");
    }
    assert_eq!(&*localized_text(&[("it", "sì"), ("pl", "tak")]).text_for_language("fr"), "sì");
    assert_eq!(LocalizedText::new(BTreeMap::new()), None);
}

#[test]
fn only_queueing_raises_alarms() {
    let (mut conversation, _) = new_conversation();
    let late = raise_alarm_command(AlarmKind::AnswerOverdue, 100, 60, &[RuleAction::Notify]);
    for origin in [visitor_origin(), agent_origin(ANN), supervisor_origin()] {
        assert!(conversation.apply_command(&origin, &late, at_secs(500)).is_err());
    }
}
