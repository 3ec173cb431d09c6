//! Due times, missed targets, and the rules that react to them.

use super::*;
use crate::chat::tests::fixtures::targets::{answer_as_ann, chat_with_targets, due_secs};

use crate::automation::rules::{Rule, RuleTrigger};
use crate::tickets::Target;
use proptest::prelude::*;

const HOUR: u64 = 3_600;

#[test]
fn priority_replaces_only_the_targets_that_it_has() {
    let mut chat = chat_with_targets([10, 60, 900], None, vec![]);

    for (extra_priority_minutes, due) in [(240, 150), (60, 1_000), (250, 150), (0, 1_000)] {
        chat.run_command(
            &supervisor_origin(),
            &Command::SetPriority { extra_priority_minutes, seen_seq: None },
        );
        assert_eq!(due_secs(&chat), [(Target::Answer, 110), (Target::Resolve, due)]);
    }
}

#[test]
fn late_rule_waits_for_the_target_of_the_priority() {
    let rule = Rule::new("sorry", RuleTrigger::Late, vec![message_action("Sorry")]);
    let mut chat = chat_with_targets([10, 60, 900], None, vec![rule]);

    chat.run_command(
        &supervisor_origin(),
        &Command::SetPriority { extra_priority_minutes: -60, seen_seq: None },
    );

    let has_fired = [139, 140].map(|secs| {
        fixtures::alarms::check_timers_at(&mut chat, secs).contains(&"Sorry".to_owned())
    });
    assert_eq!(has_fired, [false, true]);
}

#[test]
fn due_times_follow_the_turns() {
    let mut chat = chat_with_targets([10, 60, 900], None, vec![]);
    assert_eq!(due_secs(&chat), [(Target::Answer, 110), (Target::Resolve, 1_000)]);
    assert_eq!(chat.send_as_visitor("Hello"), ["Hello"]);
    chat.assign_to_agent(ANN);
    assert_eq!(answer_as_ann(&mut chat), ["Yes", "DueTimesChanged"]);
    assert_eq!(due_secs(&chat), [(Target::Resolve, 1_000)]);
    assert_eq!(answer_as_ann(&mut chat), ["Yes"]);

    chat.now_secs = 200;
    chat.send_as_visitor("And then?");
    chat.now_secs = 210;
    assert_eq!(chat.send_as_visitor("Well?"), ["Well?"]);
    assert_eq!(due_secs(&chat), [(Target::Reply, 260), (Target::Resolve, 1_000)]);
    assert_eq!(
        chat.run_command(&agent_origin(ANN), &Command::RESOLVE),
        ["resolved ClosedWithoutReply"]
    );
    assert_eq!(due_secs(&chat), []);

    chat.now_secs = 5_000;
    chat.run_command(&visitor_origin(), &Command::Reopen);
    assert_eq!(due_secs(&chat), [(Target::Reply, 5_060), (Target::Resolve, 5_790)]);

    chat.run_command(&visitor_origin(), &Command::RESOLVE);
    chat.now_secs = 100_000;
    chat.run_command(&visitor_origin(), &Command::Reopen);
    assert_eq!(due_secs(&chat), [(Target::Answer, 100_010), (Target::Resolve, 100_900)]);
}

#[test]
fn resolve_target_stands_still_only_in_the_customers_turn() {
    let mut chat = chat_with_targets([10, 60, 900], None, vec![]);
    chat.assign_to_agent(ANN);
    answer_as_ann(&mut chat);
    chat.run_command(&agent_origin(ANN), &snooze_command(WakesOn::Time, Some(9_000)));
    assert_eq!(chat.conversation.summary().next_timer_at(), Some(at_secs(1_000)));
    chat.now_secs = 300;
    chat.run_command(&agent_origin(ANN), &snooze_command(WakesOn::Reply, None));
    assert_eq!(due_secs(&chat), []);
    chat.now_secs = 1_300;
    chat.run_command(&agent_origin(ANN), &snooze_command(WakesOn::Reply, Some(9_000)));
    chat.now_secs = 2_300;
    chat.send_as_visitor("Here it is");
    assert_eq!(due_secs(&chat), [(Target::Reply, 2_360), (Target::Resolve, 3_000)]);
}

#[test]
fn undo_restores_an_overdue_request_with_its_clocks() {
    let mut chat = chat_with_targets([10, 60, 900], None, vec![]);
    chat.send_as_visitor("Where is my order?");
    chat.now_secs = 200;
    assert_eq!(chat.run_command(&Origin::System, &Command::CheckTimers), ["TargetMissed"]);
    let before = chat.conversation.request().clone();

    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.now_secs = 205;
    chat.run_command(&supervisor_origin(), &Command::Reopen);

    assert_eq!(chat.conversation.summary().request, before);
    assert!(chat.run_command(&Origin::System, &Command::CheckTimers).is_empty());
}

#[test]
fn only_opening_hours_count() {
    let mut chat = chat_with_targets([HOUR, HOUR, 10 * HOUR], Some("09:00-17:00"), vec![]);
    assert_eq!(due_secs(&chat), [(Target::Answer, 10 * HOUR), (Target::Resolve, (24 + 11) * HOUR)]);
    chat.now_secs = 16 * HOUR;
    chat.assign_to_agent(ANN);
    answer_as_ann(&mut chat);
    chat.run_command(&agent_origin(ANN), &snooze_command(WakesOn::Reply, None));
    chat.now_secs = 22 * HOUR;
    chat.send_as_visitor("Good night");
    let next_day = [(Target::Reply, (24 + 10) * HOUR), (Target::Resolve, (24 + 12) * HOUR)];
    assert_eq!(due_secs(&chat), next_day);
}

#[test]
fn due_rule_fires_once_per_target_also_after_a_move() {
    let move_to = |queue| vec![RuleAction::MoveToQueue(queue_id(queue))];
    let mut escalate = Rule::new("escalate", RuleTrigger::Due, move_to("support"));
    escalate.conditions.target = vec![Target::Answer];
    let mut chat = chat_with_targets([10, 60, 900], None, vec![escalate]);
    let mut check_at = |secs| {
        chat.now_secs = secs;
        chat.run_command(&Origin::System, &Command::CheckTimers)
    };
    assert!(check_at(109).is_empty());
    assert_eq!(
        check_at(110),
        ["TargetMissed", "rule escalate", "support: Rule", "DueTimesChanged"]
    );
    assert!(check_at(9_099).is_empty());
    assert_eq!(check_at(9_100), ["TargetMissed"]);
    assert_eq!(chat.conversation.summary().next_timer_at(), None);
}

#[test]
fn each_late_reply_is_missed_again() {
    let mut chat = chat_with_targets([10, 60, 9_000], None, vec![]);
    chat.assign_to_agent(ANN);
    for _ in 0..2 {
        answer_as_ann(&mut chat);
        chat.send_as_visitor("And?");
        chat.now_secs += 60;
        assert_eq!(chat.run_command(&Origin::System, &Command::CheckTimers), ["TargetMissed"]);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn due_times_are_events_and_fit_the_phase(commands in any_command_sequence()) {
        let mut chat = chat_with_targets([905, 5, 930], None, vec![]);
        for (origin, command, time) in &commands {
            chat.now_secs = 1_000 + time;
            if chat.try_command(origin, command).is_ok() && *command == Command::CheckTimers {
                prop_assert!(chat.conversation.summary().request.clocks().missed_targets.len() <= 3);
            }
            let is_running = chat.conversation.phase().customer_state() == CustomerState::InProgress;
            let has_resolve_target = due_secs(&chat).iter().any(|due| due.0 == Target::Resolve);
            let has_targets = ["sales", "support"].contains(&chat.conversation.summary().queue.as_str());
            let is_urgent = chat.conversation.summary().extra_priority_minutes >= 240;
            prop_assert_eq!(has_resolve_target, is_running && (has_targets || is_urgent));
            prop_assert!(is_running || due_secs(&chat).is_empty());
        }
        let replayed = replay_events(&chat.events);
        prop_assert_eq!(replayed.request(), chat.conversation.request());
        prop_assert_eq!(replayed.summary().ticket, chat.conversation.summary().ticket);
    }
}
