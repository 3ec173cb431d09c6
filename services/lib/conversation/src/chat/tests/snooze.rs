//! Snoozing a conversation, and waking it.

use super::fixtures::snooze::{chat_with_ann, snoozed_chat};
use super::*;
use crate::automation::rules::RuleTrigger;
use crate::queue::{DueAction, ObservedConversation, QueueAlarmSettings};
use frontdesk_core::ids::Seq;
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::Millis;

#[test]
fn time_wakes_the_conversation_for_its_assignee() {
    let mut chat = snoozed_chat(WakesOn::Time, Some(500));
    assert_eq!(chat.conversation.phase().customer_state(), CustomerState::InProgress);
    chat.now_secs = 499;
    assert!(chat.run_command(&Origin::System, &Command::CheckTimers).is_empty());
    chat.now_secs = 500;
    assert_eq!(
        chat.run_command(&Origin::System, &Command::CheckTimers),
        ["inbox sales: Woken(Time)"]
    );
    let summary = chat.conversation.summary();
    assert_eq!(summary.waiting_since, at_secs(500));
    assert_eq!(summary.assignee, Some(agent_participant(ANN)));
}

#[test]
fn visitor_message_wakes_both_kinds() {
    let your_turn = snoozed_chat(WakesOn::Reply, None);
    assert_eq!(your_turn.conversation.phase().customer_state(), CustomerState::YourTurn);
    for mut chat in [your_turn, snoozed_chat(WakesOn::Time, Some(500))] {
        assert_eq!(chat.send_as_visitor("Here"), ["Here", "sales: Woken(VisitorReplied)"]);
        assert_eq!(chat.conversation.phase().customer_state(), CustomerState::InProgress);
    }
}

#[test]
fn stars_wake_nothing() {
    let mut chat = ChatWithRules::start(vec![asking_rule(RuleTrigger::Hand, "stars")], None);
    chat.assign_to_agent(ANN);
    chat.run_command(&agent_origin(ANN), &macro_command("m", "stars"));
    chat.run_command(&agent_origin(ANN), &snooze_command(WakesOn::Reply, None));
    chat.answer_question("5");
    assert!(chat.conversation.phase().snooze().is_some());
}

#[test]
fn assignee_works_on_a_snoozed_conversation_without_waking_it() {
    let mut chat = snoozed_chat(WakesOn::Reply, None);
    let tags = Command::SetTags { tags: vec!["late".into()], seen_seq: None };
    let snooze_again = snooze_command(WakesOn::Time, Some(900));
    for command in [send_command("a", "Any news?"), note_command("b"), tags, snooze_again] {
        assert_eq!(chat.run_command(&agent_origin(ANN), &command).len(), 1, "{command:?}");
    }
    let lost = Command::AgentLost { agent: agent_id(ANN) };
    assert!(chat.run_command(&Origin::System, &lost).is_empty());
    assert_eq!(chat.conversation.summary().next_timer_at(), Some(at_secs(900)));
    assert_eq!(chat.run_command(&agent_origin(ANN), &Command::RESOLVE), ["resolved Unreachable"]);
    assert_eq!(chat.conversation.phase().customer_state(), CustomerState::Resolved);
    assert_eq!(chat.conversation.summary().next_timer_at(), None);
}

#[test]
fn visitors_and_other_bots_neither_snooze_nor_wake() {
    let mut chat = snoozed_chat(WakesOn::Reply, None);
    chat.run_command(&agent_origin(ANN), &mention_command("n", &[BOB]));
    let bot = Principal { is_bot: true, ..principal_with_id(SITE, UserRole::Agent, BOB) };
    for origin in [Origin::Client(bot), visitor_origin()] {
        for command in [Command::Wake, snooze_command(WakesOn::Time, Some(900))] {
            assert_rejected!(chat.try_command(&origin, &command), Forbidden);
        }
    }
    assert_eq!(
        chat.run_command(&supervisor_origin(), &Command::Wake),
        ["inbox sales: Woken(Staff)"]
    );
}

#[test]
fn wake_time_must_be_within_a_year() {
    let mut chat = chat_with_ann();
    for until in [None, Some(100), Some(101 + 365 * 86_400)] {
        let result = chat.try_command(&agent_origin(ANN), &snooze_command(WakesOn::Time, until));
        assert!(matches!(result, Err(CommandError::Invalid(_))), "{until:?}: {result:?}");
    }
}

#[test]
fn unseen_message_prevents_snoozing() {
    let mut chat = chat_with_ann();
    let snooze_after = |seq: Seq| {
        Command::Snooze(SnoozeRequest {
            wakes_on: WakesOn::Reply,
            until: None,
            seen_seq: Some(seq),
        })
    };
    let too_early = snooze_after(chat.conversation.head_seq());
    chat.send_as_visitor("One more thing");
    assert_rejected!(chat.try_command(&agent_origin(ANN), &too_early), InvalidState);
    let informed = snooze_after(chat.conversation.head_seq());
    assert_eq!(chat.run_command(&agent_origin(ANN), &informed), ["Snoozed"]);
}

/// The due actions at `now_secs` in a queue that ends live chats 300 s after their visitor has left.
/// The visitor has been away since 100 s.
fn actions_for_absence(chat: &ChatWithRules, now_secs: u64) -> Vec<DueAction> {
    let settings = QueueAlarmSettings {
        alarms: &[],
        visitor_gone_after: Millis::from_secs(300),
        return_transfer_after: None,
        hours: None,
        reachability: Reachability::ALWAYS,
    };
    let mut summary = chat.conversation.summary();
    summary.alarm_tracker.visitor_connection =
        Some(VisitorConnection::Disconnected { since: at_secs(100) });
    let mut observed = ObservedConversation::new(&summary, at_secs(100));
    observed.connection_checked_at = Some(at_secs(now_secs));
    observed.assess_alarms(&settings, |_| true, at_secs(now_secs)).due_actions
}

#[test]
fn absent_visitor_with_an_address_is_snoozed_after_the_answer() {
    let mut start = start_request();
    start.attributes.insert("email".into(), "ada@customer.test".into());
    start.first_message = Some(("first".parse().unwrap(), "Hello?".into()));
    let mut chat = ChatWithRules::start_with_request(vec![], start);
    let has_left = [DueAction::HandleAbsentVisitor { quiet_since: at_secs(100) }];
    assert_eq!(actions_for_absence(&chat, 9_000), has_left);
    chat.now_secs = 9_000;
    chat.assign_to_agent(ANN);
    assert_eq!(actions_for_absence(&chat, 10_000), has_left);
    chat.now_secs = 10_000;
    chat.run_command(&agent_origin(ANN), &send_command("a", "Good morning"));
    assert_eq!(actions_for_absence(&chat, 10_299), []);
    let quiet_since = at_secs(10_000);
    let due = actions_for_absence(&chat, 10_300);
    assert_eq!(due, [DueAction::HandleAbsentVisitor { quiet_since }]);

    let snooze = Command::HandleAbsentVisitor { quiet_since };
    let mut continued = chat.conversation.clone();
    continued.run_command(&visitor_origin(), &send_command("b", "Thanks"), 10_300);
    assert_eq!(continued.run_command(&Origin::System, &snooze, 10_300), []);
    assert_eq!(chat.run_command(&Origin::System, &snooze), ["Snoozed"]);
    assert_eq!(chat.conversation.phase().customer_state(), CustomerState::YourTurn);
}

#[test]
fn woken_conversation_is_not_resolved_as_lost() {
    let mut chat = snoozed_chat(WakesOn::Time, Some(500));
    assert_eq!(actions_for_absence(&chat, 450), []);
    chat.now_secs = 500;
    chat.run_command(&Origin::System, &Command::CheckTimers);
    assert_eq!(actions_for_absence(&chat, 9_000), []);
}
