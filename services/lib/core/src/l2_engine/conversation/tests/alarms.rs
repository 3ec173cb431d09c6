//! Tests of alarms and returned transfers.

use super::*;
use crate::localized_text::LocalizedText;
use crate::rules::{AlarmKind, PriorityChange};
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

impl Conversation {
    /// Like `run_command`, and checks that the system is the author of all events.
    fn run_as_system(&mut self, command: &Command, secs: u64) -> Vec<EventBody> {
        let applied = self.try_command(&Origin::System, command, secs).unwrap();
        assert!(applied.events.iter().all(|event| event.by == Participant::system_participant()));
        applied.events.into_iter().map(|event| event.body).collect()
    }

    fn shown_alarms(&self) -> Vec<AlarmKind> {
        AlarmInputs::inputs_from_summary(&self.summary()).alarm_kinds_for_supervisors()
    }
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
    assert_eq!(conversation.run_as_system(&late, 159), [], "not due yet");

    let names = [
        RuleActionKind::RaisePriority,
        RuleActionKind::Message,
        RuleActionKind::MoveToQueue,
        RuleActionKind::Notify,
    ];
    assert_eq!(
        conversation.run_as_system(&late, 160),
        [
            alarm_raised_event(AlarmKind::AnswerOverdue, 100, 60, &names),
            EventBody::PriorityChanged { extra_priority_minutes: 10 },
            EventBody::text_message("rule-5".parse().unwrap(), "Soon!".into(), None),
            EventBody::Queued { queue: queue_id("night"), reason: QueuedReason::Alarm },
        ]
    );
    assert_eq!(
        conversation.run_as_system(&late, 161),
        [],
        "the conversation has moved to another queue"
    );

    let summary = conversation.summary();
    assert_eq!((summary.waiting_since, summary.extra_priority_minutes), (at_secs(100), 10));
    assert_eq!(conversation.shown_alarms(), [AlarmKind::AnswerOverdue]);
    conversation.offer_and_accept(1, ANN, 171);
    assert_eq!(conversation.shown_alarms(), [], "an agent has the conversation");
}

#[test]
fn no_alarm_action_follows_resolve() {
    let (mut conversation, _) = new_conversation();
    let actions = [RuleAction::Resolve, RuleAction::MoveToQueue(queue_id("night"))];
    let late = raise_alarm_command(AlarmKind::AnswerOverdue, 100, 60, &actions);
    let names = [RuleActionKind::Resolve, RuleActionKind::MoveToQueue];
    assert_eq!(
        conversation.run_as_system(&late, 160),
        [
            alarm_raised_event(AlarmKind::AnswerOverdue, 100, 60, &names),
            EventBody::Resolved { reason: ResolvedReason::VisitorLost },
        ]
    );
}

#[test]
fn late_alarm_is_raised_once_per_wait() {
    let (mut conversation, _) = new_conversation();
    let late = raise_alarm_command(AlarmKind::AnswerOverdue, 100, 60, &[RuleAction::Notify]);
    assert_eq!(conversation.run_as_system(&late, 160).len(), 1);
    conversation.offer_and_accept(1, ANN, 171);
    conversation.run_command(&Origin::System, &Command::AgentLost { agent: agent_id(ANN) }, 300);
    assert_eq!(conversation.run_as_system(&late, 301), []);
    conversation.run_command(&visitor_origin(), &Command::RESOLVE, 310);
    conversation.run_command(&visitor_origin(), &Command::Reopen, 400);
    assert_eq!(conversation.run_as_system(&late, 460), [], "the alarm belongs to an earlier wait");
    let again = raise_alarm_command(AlarmKind::AnswerOverdue, 400, 60, &[RuleAction::Notify]);
    assert_eq!(conversation.run_as_system(&again, 460).len(), 1);
}

#[test]
fn unanswered_alarm_counts_from_first_unanswered_message() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&visitor_origin(), &send_command("v1", "hello?"), 120);
    conversation.run_command(&visitor_origin(), &send_command("v2", "anybody?"), 125);
    let notify = [RuleAction::Notify];
    assert_eq!(
        conversation
            .run_as_system(&raise_alarm_command(AlarmKind::Unanswered, 125, 60, &notify), 185),
        []
    );
    let since = raise_alarm_command(AlarmKind::Unanswered, 120, 60, &notify);
    assert_eq!(conversation.run_as_system(&since, 180).len(), 1);
    assert_eq!(conversation.run_as_system(&since, 181), []);
    assert_eq!(conversation.shown_alarms(), [AlarmKind::Unanswered]);

    conversation.run_command(&agent_origin(ANN), &send_command("a1", "here!"), 190);
    assert_eq!(conversation.shown_alarms(), []);
    assert_eq!(conversation.summary().request.unanswered_since(), None);
    conversation.run_command(&visitor_origin(), &send_command("v3", "ah"), 200);
    let next = raise_alarm_command(AlarmKind::Unanswered, 200, 60, &notify);
    assert_eq!(conversation.run_as_system(&next, 260).len(), 1);
}

#[test]
fn lost_visitor_resolves_conversation_and_may_reopen_it() {
    let mut conversation = conversation_with_ann();
    let bye = RuleAction::Message(localized_text(&[("fr", "Au revoir"), ("en", "Bye")]));
    let lost_alarm = |since| {
        raise_alarm_command(AlarmKind::VisitorLost, since, 60, &[bye.clone(), RuleAction::Resolve])
    };
    conversation.run_command(&visitor_origin(), &send_command("v1", "hello?"), 120);
    assert_eq!(
        conversation.run_as_system(&lost_alarm(119), 400),
        [],
        "the visitor was active at 120"
    );

    let events = conversation.run_as_system(&lost_alarm(130), 400);
    assert_eq!(events.len(), 3, "{events:?}");
    assert_eq!(events[2], EventBody::Resolved { reason: ResolvedReason::VisitorLost });
    assert_eq!(
        conversation.summary().alarm_tracker.abandoned_at,
        None,
        "the conversation was served"
    );
    conversation.run_command(&visitor_origin(), &Command::Reopen, 500);
    assert_eq!(conversation.summary().alarm_tracker.raised_alarms, []);
}

#[test]
fn visitor_with_contact_details_is_not_resolved_as_lost() {
    let (mut conversation, _) = new_conversation();
    conversation.run_command(&visitor_origin(), &contact_command("ann@example.org"), 110);
    let resolve = raise_alarm_command(AlarmKind::VisitorLost, 110, 60, &[RuleAction::Resolve]);
    assert_eq!(conversation.run_as_system(&resolve, 400), []);
    let notify = raise_alarm_command(AlarmKind::VisitorLost, 110, 60, &[RuleAction::Notify]);
    assert_eq!(conversation.run_as_system(&notify, 400).len(), 1);
}

#[test]
fn abandoned_alarm_is_raised_once_and_only_if_unserved() {
    let (mut conversation, _) = new_conversation();
    conversation.run_command(&visitor_origin(), &Command::RESOLVE, 130);
    let abandoned = raise_alarm_command(AlarmKind::Abandoned, 130, 0, &[RuleAction::Notify]);
    let events = conversation.run_as_system(&abandoned, 131);
    assert_eq!(
        events,
        [alarm_raised_event(AlarmKind::Abandoned, 130, 0, &[RuleActionKind::Notify])]
    );
    assert_eq!(conversation.run_as_system(&abandoned, 132), []);
    let mut served = conversation_with_ann();
    served.run_command(&visitor_origin(), &Command::RESOLVE, 130);
    assert_eq!(served.run_as_system(&abandoned, 131), []);
}

#[test]
fn alarm_does_not_move_offered_conversation() {
    let (mut conversation, _) = new_conversation();
    conversation.offer_to_agent(1, ANN, 150);
    let moves = [RuleAction::MoveToQueue(queue_id("night"))];
    let long_wait = raise_alarm_command(AlarmKind::LongWait, 100, 60, &moves);
    assert_eq!(conversation.run_as_system(&long_wait, 170), []);
    conversation.run_command(&Origin::System, &end_offer_command(1, OfferOutcome::Expired), 190);
    assert_eq!(conversation.run_as_system(&long_wait, 191).len(), 2);
}

#[test]
fn untaken_transfer_returns_once() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&agent_origin(ANN), &transfer_to_queue("support"), 200);
    let return_transfer = Command::ReturnTransfer { transferred_at: at_secs(200) };
    assert_eq!(
        conversation.run_as_system(&return_transfer, 320),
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
    assert_eq!(conversation.run_as_system(&return_transfer, 321), []);
}

#[test]
fn taken_transfer_does_not_return() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(
        &agent_origin(ANN),
        &transfer_command(TransferTarget::Agent(agent_participant(BOB))),
        200,
    );
    let return_transfer = Command::ReturnTransfer { transferred_at: at_secs(200) };
    conversation.offer_to_agent(2, BOB, 210);
    assert_eq!(conversation.run_as_system(&return_transfer, 220), [], "an agent has an open offer");
    conversation.run_command(&Origin::System, &accept_command(2, BOB), 221);
    assert_eq!(conversation.run_as_system(&return_transfer, 400), []);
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
        assert!(conversation.try_command(&origin, &late, 500).is_err());
    }
}
