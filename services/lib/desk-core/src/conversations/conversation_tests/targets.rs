//! Due times, missed targets, and the rules that react to them.

use super::fixtures::targets::{answer_as_ann, chat_with_targets, due_secs};
use super::*;
use crate::conversations::inbox_assignment::InboxAssigner;
use crate::team::notifications::{NotificationKind, plan_notifications};
use frontdesk_conversation::opening_hours::OpeningHours;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation::tickets::{Target, TicketSettings};
use frontdesk_core::time::Millis;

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

/// The queue `sales` answers within these seconds. With `shift`, it is open only then.
fn site_with_target(secs: Option<u64>, shift: Option<&str>) -> EngineConfig {
    let queue = QueueConfig {
        answer_within: secs.map(Millis::from_secs),
        hours: shift.map(|_| "office".parse().unwrap()),
        ..QueueConfig::queue_with_defaults(queue_id("sales"))
    };
    let mut site = EngineConfig::with_one_queue("shop".parse().unwrap(), queue);
    site.tickets = Arc::new(TicketSettings::with_usual_priorities());
    site.calendars.extend(shift.map(|shift| {
        let mut hours = OpeningHours::new("UTC").unwrap();
        hours.set_weekday_shifts("mon-sun", &[shift]).unwrap();
        ("office".parse().unwrap(), Arc::new(hours))
    }));
    site
}

/// Does what the courier does after a save. Returns whether the conversation was outdated.
fn save_settings(chat: &mut ChatWithRules, site: &EngineConfig) -> bool {
    let desk = SiteConfig { tickets: site.tickets.clone(), ..desk_site(site.clone()) };
    let is_outdated = |chat: &ChatWithRules| {
        let mut assigner = InboxAssigner::new(Timestamp::ZERO);
        assigner.update_conversation(&chat.conversation.summary());
        !assigner.find_outdated_timers(&desk, 1).is_empty()
    };
    let was_outdated = is_outdated(chat);

    chat.engine = site.build_rule_engine();
    chat.run_command(&Origin::System, &Command::CheckTimers);
    assert!(!is_outdated(chat), "the courier would send its command in every round");
    was_outdated
}

#[test]
fn saved_targets_and_hours_reach_a_conversation_in_the_inbox() {
    let mut chat = ChatWithRules::start(vec![], Some("Where is it?"));
    fixtures::alarms::lose_visitor(&mut chat);

    for (secs, shift, due) in [
        (Some(3_600), None, Some(3_700)),
        (Some(7_200), None, Some(7_300)),
        (Some(7_200), Some("09:00-17:00"), Some(11 * 3_600)),
        (None, None, None),
    ] {
        let site = site_with_target(secs, shift);
        assert!(save_settings(&mut chat, &site));
        assert_eq!(due_secs(&chat), Vec::from_iter(due.map(|at| (Target::Answer, at))));
        assert!(!save_settings(&mut chat, &site));
    }
}

#[test]
fn live_chat_misses_no_target_that_a_setting_has_moved() {
    let mut chat = chat_with_targets([10, 60, 900], None, vec![]);
    chat.engine = site_with_target(Some(600), None).build_rule_engine();

    assert_eq!(fixtures::alarms::check_timers_at(&mut chat, 111), ["DueTimesChanged"]);

    assert_eq!(chat.reported_count(None, "counted_for_sla"), 0);
}

#[test]
fn conversation_keeps_its_priority_when_the_minutes_change() {
    let mut chat = ChatWithRules::start(vec![], Some("Where is it?"));
    fixtures::alarms::lose_visitor(&mut chat);
    chat.run_command(
        &supervisor_origin(),
        &Command::SetPriority { extra_priority_minutes: 240, seen_seq: None },
    );
    let mut site = site_with_target(None, None);
    let tickets = Arc::make_mut(&mut site.tickets);
    tickets.priorities[0].minutes = 300;
    tickets.inherit_former_minutes(&TicketSettings::with_usual_priorities());

    assert!(save_settings(&mut chat, &site));

    assert_eq!(chat.conversation.summary().extra_priority_minutes, 300);
}
