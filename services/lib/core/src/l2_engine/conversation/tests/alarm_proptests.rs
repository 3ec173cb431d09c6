//! Rules that hold for all alarms and returned transfers, whatever else happens.

use super::alarms::localized_text;
use super::*;
use crate::rules::{AlarmKind, PriorityChange};
use crate::time::Millis;
use proptest::prelude::*;
use std::collections::HashSet;

#[derive(Debug, Clone)]
enum AlarmTestStep {
    Client(Origin, Command),
    System(Command),
    /// An alarm for a state that began at this second, or shortly before it.
    Alarm(AlarmKind, u64, Vec<RuleAction>, u64),
    ReturnTransfer,
}

fn any_alarm_kind() -> impl Strategy<Value = AlarmKind> {
    use AlarmKind::{Abandoned, AnswerOverdue, LongWait, Unanswered, VisitorLost};
    prop::sample::select(vec![AnswerOverdue, LongWait, Unanswered, Abandoned, VisitorLost])
}

fn any_alarm_actions() -> impl Strategy<Value = Vec<RuleAction>> {
    let one = prop_oneof![
        (0..2_000u32).prop_map(|n| RuleAction::Priority(PriorityChange::AddMinutes(n))),
        prop_oneof![Just("sales"), Just("night")]
            .prop_map(|q| RuleAction::MoveToQueue(queue_id(q))),
        Just(RuleAction::Notify),
        Just(RuleAction::Message(localized_text(&[("en", "soon")]))),
        Just(RuleAction::Resolve),
    ];
    prop::collection::vec(one, 1..4)
}

/// For property tests: the wait began at 100 s, and all commands come after 1,000 s.
pub(super) fn any_alarm_command() -> impl Strategy<Value = Command> {
    let since =
        || prop_oneof![Just(at_secs(100)), (0..60u64).prop_map(|secs| at_secs(1_000 + secs))];
    let queues = prop_oneof![Just("sales"), Just("support"), Just("night")];
    let alarm = (any_alarm_kind(), queues, 0..5u64, since(), any_alarm_actions());
    let alarm = alarm.prop_map(|(kind, name, after, since, actions)| {
        let after = Millis::from_secs(after);
        Command::RaiseAlarm(DueQueueAlarm { kind, queue: queue_id(name), after, since, actions })
    });
    let return_transfer =
        since().prop_map(|handed_on_at| Command::ReturnTransfer { transferred_at: handed_on_at });
    prop_oneof![5 => alarm, 1 => return_transfer]
}

fn any_alarm_test_step() -> impl Strategy<Value = AlarmTestStep> {
    let messages_from = |origin: Origin| {
        (0..99u8).prop_map(move |n| (origin.clone(), send_command(&format!("m{n}"), "x")))
    };
    let client = prop_oneof![
        3 => messages_from(visitor_origin()),
        3 => messages_from(agent_origin(ANN)),
        1 => Just((visitor_origin(), Command::RESOLVE)),
        1 => Just((visitor_origin(), Command::Reopen)),
        1 => Just((agent_origin(ANN), Command::RESOLVE)),
        1 => Just((visitor_origin(), contact_command("a@b.example"))),
        2 => Just((agent_origin(ANN), transfer_to_queue("night"))),
    ];

    let system = prop_oneof![
        3 => (1..4u128).prop_map(|id| offer_command(id, ANN, at_secs(99_999))),
        3 => (1..4u128).prop_map(|id| accept_command(id, ANN)),
        1 => (1..4u128).prop_map(|id| end_offer_command(id, OfferOutcome::Declined)),
        1 => Just(Command::AgentLost { agent: agent_id(ANN) }),
    ];
    prop_oneof![
        8 => client.prop_map(|(origin, command)| AlarmTestStep::Client(origin, command)),
        6 => system.prop_map(AlarmTestStep::System),
        9 => (any_alarm_kind(), 1..30u64, any_alarm_actions(), 0..3u64)
            .prop_map(|(kind, after, actions, periods_early)| AlarmTestStep::Alarm(kind, after, actions, periods_early)),
        1 => Just(AlarmTestStep::ReturnTransfer),
    ]
}

fn command_for_step(
    test_step: AlarmTestStep,
    conversation: &Conversation,
    now: u64,
) -> (Origin, Command) {
    let summary = conversation.summary();
    let facts = AlarmInputs::inputs_from_summary(&summary);
    match test_step {
        AlarmTestStep::Client(origin, command) => (origin, command),
        AlarmTestStep::System(command) => (Origin::System, command),
        AlarmTestStep::Alarm(kind, after, actions, periods_early) => {
            let cause_since = facts.alarm_cause_since(kind).unwrap_or(at_secs(now)).as_millis();
            let after = Millis::from_secs(after);
            let since = Timestamp::from_millis(cause_since - periods_early * 7_000);
            let queue = summary.queue;
            (
                Origin::System,
                Command::RaiseAlarm(DueQueueAlarm { kind, queue, after, since, actions }),
            )
        }
        AlarmTestStep::ReturnTransfer => {
            let handed_on_at = summary
                .alarm_tracker
                .pending_transfer
                .map_or(at_secs(now), |handed_on| handed_on.at);
            (Origin::System, Command::ReturnTransfer { transferred_at: handed_on_at })
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn alarm_is_raised_once_and_never_early(
        test_steps in prop::collection::vec((any_alarm_test_step(), 0..20u64), 1..60)
    ) {
        let (mut conversation, _) = new_conversation();
        let mut now = 100;
        let mut seen = Vec::new();
        let mut message_ids = HashSet::new();
        for (test_step, elapsed_secs) in test_steps {
            now += elapsed_secs;
            let (origin, command) = command_for_step(test_step, &conversation, now);
            let before = conversation.clone();
            let step = conversation.apply_command(&origin, &command, at_secs(now));
            let events = step.map(|step| step.events).unwrap_or_default();
            let raised: Vec<_> = events.iter().filter_map(|event| match &event.body {
                EventBody::AlarmRaised(raised) => Some(raised.clone()),
                _ => None,
            }).collect();
            prop_assert!(raised.len() <= 1);
            if let Command::RaiseAlarm(alarm) = &command {
                // Either all effects of an alarm happen or none, and `AlarmRaised` comes first.
                prop_assert_eq!(events.is_empty(), raised.is_empty());
                let Some(raised) = raised.first() else { continue };
                prop_assert!(matches!(&events[0].body, EventBody::AlarmRaised(_)));
                prop_assert!(at_secs(now).since(alarm.since) >= alarm.after);
                let was_resolved = matches!(before.phase(), ConversationPhase::Resolved { .. });
                prop_assert_eq!(was_resolved, alarm.kind == AlarmKind::Abandoned);
                prop_assert!(!was_resolved || events.len() == 1);
                let alarm_occurrence = (raised.kind, raised.queue.clone(), raised.after, raised.since);
                prop_assert!(!seen.contains(&alarm_occurrence), "twice: {alarm_occurrence:?}");
                seen.push(alarm_occurrence);
                let ids: Vec<_> = events.iter().filter_map(|e| e.body.client_msg_id()).collect();
                prop_assert!(ids.iter().all(|id| message_ids.insert((*id).clone())), "{ids:?} again");
                // A repetition of any alarm changes nothing.
                let again = conversation.clone().apply_command(&origin, &command, at_secs(now)).unwrap();
                prop_assert_eq!(again.events, vec![]);
                prop_assert_eq!(conversation.summary().waiting_since, before.summary().waiting_since);
            }
            prop_assert!(conversation.summary().alarm_tracker.raised_alarms.len() <= MAX_REMEMBERED_ALARMS);
            prop_assert!((-MAX_EXTRA_PRIORITY_MINUTES..=MAX_EXTRA_PRIORITY_MINUTES).contains(&conversation.summary().extra_priority_minutes));
            let waits = matches!(conversation.phase(), ConversationPhase::Waiting | ConversationPhase::Offered(_));
            prop_assert!(waits || conversation.summary().alarm_tracker.pending_transfer.is_none());
        }
        // Storing and loading does not change the state.
        let json = serde_json::to_string(&conversation).unwrap();
        prop_assert_eq!(serde_json::from_str::<Conversation>(&json).unwrap(), conversation);
    }
}
