//! Refuses limits and alarms of a queue that cannot take effect, and chains of queues that lead back
//! to the start.

use super::actions::check_action;
use super::triggers::{check_delay, ends_wait_before};
use super::{Problems, check_calendar_exists, check_queue_exists};
use frontdesk_core::ids::QueueId;
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::queue::{AlarmRule, UnservedPolicy};
use frontdesk_core::rules::{AlarmKind, RuleAction};
use frontdesk_core::site::{QueueConfig, SiteConfig};
use frontdesk_core::time::Millis;

/// With a shorter time, visitors would count as lost whenever a conversation moves to another
/// process.
const MIN_LOST_VISITOR_DELAY: Millis = Millis::from_secs(5);
const MAX_LOST_VISITOR_DELAY: Millis = Millis::from_mins(7 * 24 * 60);

pub(super) fn check_queue(problems: &mut Problems, queue: &QueueConfig, site: &SiteConfig) {
    check_calendar_exists(problems, "hours", &queue.hours, site);
    for (setting, policy, limit) in [
        ("when_closed", &queue.limits.when_closed, None),
        ("when_full", &queue.limits.when_full, Some("max_waiting")),
        ("when_max_wait_reached", &queue.limits.when_max_wait_reached, Some("max_wait")),
    ] {
        match (policy, limit) {
            (UnservedPolicy::Queue(name), _) => check_queue_exists(problems, setting, name, site),
            (UnservedPolicy::Wait, Some(limit)) => {
                let reason = problem::wait_at_limit(setting, limit);
                problems.reject(setting, reason);
            }
            _ => {}
        }
    }

    if queue.rules.language_rule.is_some_and(|rule| !rule.require && rule.relax_after.is_some()) {
        problems.reject("language", problem::relax_without_require());
    }
    if let Some(cycle) = find_queue_cycle(&site.queues, &queue.id) {
        let names = cycle.iter().map(|name| name.as_str()).collect::<Vec<_>>().join(" -> ");
        problems.reject("", problem::queue_cycle(names));
    }

    problems.for_each("alarms", &queue.alarms, |problems, alarm, earlier| {
        check_alarm_delay(alarm, queue).unwrap_or_else(|reason| problems.reject("after", reason));
        let is_same = |other: &AlarmRule| (other.kind, other.after) == (alarm.kind, alarm.after);
        problems.reject_if(earlier.iter().any(is_same), "", problem::listed_twice("the alarm"));
        problems.for_each("do", &alarm.actions, |problems, action, earlier| {
            let name = action.action_kind().as_str();
            if let Some(reason) = ineffectiveness_reason(action, alarm.kind) {
                problems.reject("", reason.with_prefix(&format!("{name} is not possible: ")));
            }
            // Only a rule or a question may send several messages.
            let is_message = |action: &RuleAction| matches!(action, RuleAction::Message(_));
            let is_repeated = is_message(action) && earlier.iter().any(is_message);
            problems.reject_if(is_repeated, "", problem::listed_twice("message"));
            check_action(problems, action, earlier, site);
        });
    });
}

fn check_alarm_delay(alarm: &AlarmRule, queue: &QueueConfig) -> Result<(), Problem> {
    let reason = match (alarm.kind, alarm.after) {
        (AlarmKind::AnswerOverdue, Some(_)) => problem::delay_of_overdue_alarm(),
        (AlarmKind::AnswerOverdue, None) if queue.answer_within.is_none() => {
            problem::alarm_without_target()
        }
        (AlarmKind::Abandoned, Some(_)) => problem::delay_of_immediate_alarm(),
        (AlarmKind::AnswerOverdue | AlarmKind::Abandoned, None) => return Ok(()),
        (_, None) => problem::after_is_missing(),
        (AlarmKind::LongWait, Some(after)) if ends_wait_before(queue, after) => {
            problem::alarm_after_longest_wait()
        }
        (AlarmKind::VisitorLost, Some(after)) => {
            return check_delay(after, MIN_LOST_VISITOR_DELAY..=MAX_LOST_VISITOR_DELAY);
        }
        (AlarmKind::LongWait | AlarmKind::Unanswered, Some(_)) => return Ok(()),
    };
    Err(reason)
}

/// Returns the reason if this action can never take effect in such an alarm.
fn ineffectiveness_reason(action: &RuleAction, on: AlarmKind) -> Option<Problem> {
    use AlarmKind::{Abandoned, AnswerOverdue, LongWait, Unanswered, VisitorLost};
    use RuleAction::{
        Ask, Email, Invite, Message, MoveToQueue, Notify, Priority, Resolve, Snooze, Tag,
        Transcript, Webhook,
    };

    match (on, action) {
        (_, Notify | Email(_) | Transcript | Webhook(_))
        | (AnswerOverdue | LongWait, Priority(_) | MoveToQueue(_) | Message(_))
        | (Unanswered, Message(_))
        | (VisitorLost, Message(_) | Resolve) => None,
        (_, Ask(_) | Tag(_) | Invite(_) | Snooze(_)) => Some(problem::needs_rule()),
        (AnswerOverdue | LongWait, Resolve) => Some(problem::resolve_while_waiting()),
        (Unanswered, _) => Some(problem::already_assigned()),
        (Abandoned, _) => Some(problem::already_resolved()),
        (VisitorLost, _) => Some(problem::visitor_gone()),
    }
}

/// Queues to which conversations in this one may move.
fn direct_target_queues(queue: &QueueConfig) -> impl Iterator<Item = &QueueId> {
    queue.limits.fallback_queues().chain(queue.alarms.iter().filter_map(AlarmRule::target_queue))
}

/// Finds a chain of moves from a queue back to itself.
fn find_queue_cycle<'q>(queues: &'q [QueueConfig], start: &'q QueueId) -> Option<Vec<&'q QueueId>> {
    let mut paths = vec![vec![start]];
    let mut seen = Vec::new();
    while let Some(path) = paths.pop() {
        let last = *path.last()?;
        let last_queue = queues.iter().find(|queue| queue.id == *last);
        for next in last_queue.into_iter().flat_map(direct_target_queues) {
            let mut longer_path = path.clone();
            longer_path.push(next);
            if next == start {
                return Some(longer_path);
            }
            if !seen.contains(&next) {
                seen.push(next);
                paths.push(longer_path);
            }
        }
    }
    None
}
