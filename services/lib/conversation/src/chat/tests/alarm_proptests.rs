//! Rules that hold for all alarms and returned transfers, whatever else happens.

use super::fixtures::alarms::{check_timers_at, timed_rule};
use super::*;
use crate::automation::rules::RuleTrigger;
use proptest::prelude::*;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn alarm_is_raised_once_and_never_early(commands in any_command_sequence()) {
        let rules = vec![
            timed_rule(RuleTrigger::Late, 3, RuleAction::MoveToQueue(queue_id("support"))),
            timed_rule(RuleTrigger::Unanswered, 2, message_action("Soon!")),
        ];
        let mut chat = ChatWithRules::start(rules, Some("Where is it?"));
        for ((origin, command, _), secs) in commands.iter().zip(1_000..) {
            check_timers_at(&mut chat, secs);
            // Many random commands are rejected.
            let _ = chat.try_command(origin, command);

            let ConversationSummary { phase, alarm_tracker, .. } = chat.conversation.summary();
            let waits = matches!(phase, ConversationPhase::Waiting | ConversationPhase::Offered(_));
            prop_assert!(waits || alarm_tracker.pending_transfer.is_none());
            prop_assert!(phase == ConversationPhase::Inbox || alarm_tracker.next_alarm_at.is_none());
            prop_assert!(alarm_tracker.raised_alarms.len() <= MAX_REMEMBERED_ALARMS);
        }

        let mut seen = Vec::new();
        for event in &chat.events {
            let EventBody::AlarmRaised(alarm) = &event.body else { continue };
            prop_assert!(event.at.since(alarm.since) >= alarm.after);
            prop_assert!(!seen.contains(alarm), "twice: {alarm:?}");
            seen.push(alarm.clone());
        }
        let json = serde_json::to_string(&chat.conversation).unwrap();
        prop_assert_eq!(serde_json::from_str::<Conversation>(&json).unwrap(), chat.conversation);
    }
}
