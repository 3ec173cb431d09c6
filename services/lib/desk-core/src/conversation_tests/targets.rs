//! Due times, missed targets, and the rules that react to them.

use super::fixtures::targets::{answer_as_ann, chat_with_targets, due_secs};
use super::*;
use crate::notifications::{NotificationKind, plan_notifications};
use frontdesk_core::tickets::Target;

#[test]
fn first_answer_that_has_failed_is_due_again() {
    let mut chat = chat_with_targets([10, 60, 900], None, vec![]);
    chat.assign_to_agent(ANN);
    chat.send_as_visitor("Where is it?");
    let reply = chat.conversation.head_seq().next();
    chat.now_secs = 105;
    answer_as_ann(&mut chat);

    fixtures::delivery::report(&mut chat, reply, DeliveryOutcome::Failed);
    assert_eq!(due_secs(&chat)[0], (Target::Answer, 110));

    fixtures::alarms::check_timers_at(&mut chat, 110);
    assert_eq!(
        ["answers_due", "answers_in_time"].map(|name| chat.reported_count(Some(ANN), name)),
        [1, 0]
    );
}

#[test]
fn assignee_is_notified_until_they_look() {
    let mut chat = chat_with_targets([10, 60, 900], None, vec![]);
    chat.send_as_visitor("Where is it?");
    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.run_command(&supervisor_origin(), &Command::Reopen);
    let Origin::Client(ann) = agent_origin(ANN) else { panic!("Ann is no client") };
    let planned = |chat: &ChatWithRules| {
        let all = plan_notifications(&chat.conversation.summary(), &[], &chat.events);
        Vec::from_iter(all.iter().map(|one| one.kind))
    };

    chat.run_command(&Origin::System, &Command::AssignInTurn { assignee: ann.to_participant() });
    fixtures::alarms::check_timers_at(&mut chat, 110);
    assert_eq!(planned(&chat), [NotificationKind::Assigned, NotificationKind::Late]);

    let seq = chat.conversation.head_seq();
    chat.run_command(&agent_origin(ANN), &Command::MarkRead { seq });
    assert!(planned(&chat).is_empty());
}
