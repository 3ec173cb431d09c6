//! Visitors who ask and leave, one at a time and as a flood.

use super::*;
use crate::chat::tests::fixtures::absent_visitors::{chat_left_after, leave_address, sign_in};
use crate::chat::tests::fixtures::alarms::{check_timers_at, lose_visitor};

const WEEK_LATER: u64 = 100 + 7 * 86_400;

#[test]
fn anonymous_question_is_missed_after_a_week_and_a_return_revives_it() {
    let mut chat = chat_left_after(|_| {});
    assert_eq!(chat.conversation.summary().next_timer_at(), Some(at_secs(WEEK_LATER)));
    assert!(check_timers_at(&mut chat, WEEK_LATER - 1).is_empty());
    assert_eq!(check_timers_at(&mut chat, WEEK_LATER), ["resolved Missed"]);

    chat.now_secs = 2 * WEEK_LATER;
    chat.run_command(&visitor_origin(), &Command::Reopen);
    assert_eq!(chat.conversation.request().unanswered_since(), Some(at_secs(100)));
    assert!(chat.run_command(&Origin::System, &Command::ResolveAsMissed).is_empty());
}

#[test]
fn question_with_an_address_a_customer_or_an_assignee_is_kept() {
    let assigned = chat_left_after(|chat| chat.assign_to_agent(ANN));
    for mut chat in [chat_left_after(leave_address), chat_left_after(sign_in), assigned] {
        assert!(check_timers_at(&mut chat, 2 * WEEK_LATER).is_empty());
    }
}

#[test]
fn answered_anonymous_chat_expires_at_the_end_of_its_snooze() {
    for (is_read, end) in [(true, "resolved Expired"), (false, "resolved Unreachable")] {
        let mut chat = ChatWithRules::start(vec![], Some("Do you sell tea?"));
        chat.assign_to_agent(ANN);
        chat.run_command(&agent_origin(ANN), &send_command("a", "Yes"));
        if is_read {
            let seq = chat.conversation.summary().public_head_seq;
            chat.run_command(&visitor_origin(), &Command::MarkRead { seq });
        }

        assert_eq!(lose_visitor(&mut chat), ["Snoozed"]);
        assert_eq!(check_timers_at(&mut chat, 2 * WEEK_LATER), [end]);
    }
}

#[test]
fn chat_without_a_question_expires() {
    let mut chat = ChatWithRules::start(vec![], None);
    assert_eq!(lose_visitor(&mut chat), ["resolved Expired"]);
}

#[test]
fn undo_keeps_the_time_at_which_a_question_is_missed() {
    let mut chat = chat_left_after(|_| {});
    chat.now_secs = 5_000;

    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.run_command(&supervisor_origin(), &Command::Reopen);
    assert_eq!(check_timers_at(&mut chat, WEEK_LATER), ["resolved Missed"]);

    chat.run_command(&supervisor_origin(), &Command::Reopen);
    assert_eq!(chat.conversation.summary().next_timer_at(), None, "the staff wants to keep it");
}

#[test]
fn wish_in_a_rating_counts_against_the_cap() {
    let mut chat = ChatWithRules::start(vec![], None);
    chat.run_command(&visitor_origin(), &Command::RESOLVE);

    chat.run_command(&visitor_origin(), &Command::Rate { score: 1, comment: "Call me".into() });

    assert_eq!(chat.run_command(&Origin::System, &Command::ResolveAsMissed), ["resolved Missed"]);
}
