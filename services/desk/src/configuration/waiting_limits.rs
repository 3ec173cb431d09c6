//! Limits for waiting in a queue, and what happens when they are reached. Refuses limits that
//! cannot work, and chains of queues that lead back to the start.

use super::document_check::DocumentChecker;
use super::yaml_format::{YamlDuration, YamlQueue};
use frontdesk_core::ids::{CalendarId, QueueId};
use frontdesk_core::queue::{AlarmRule, QueueLimits, UnservedPolicy};
use frontdesk_core::site::QueueConfig;
use frontdesk_core::site::opening_hours::OpeningHours;
use frontdesk_core::time::Millis;
use serde_saphyr::{Location, Spanned};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Highest limit for the number of waiting conversations.
const MAX_WAITING_CONVERSATIONS: u32 = 100_000;
/// Shortest limit for the waiting time. An agent must have time to get an offer.
const MIN_WAIT_LIMIT: Millis = Millis::from_secs(30);
/// Longest limit for the waiting time: a week.
const MAX_WAIT_LIMIT: Millis = Millis::from_mins(7 * 24 * 60);

pub(super) const fn default_ask_for_contact_after() -> YamlDuration {
    YamlDuration(Millis::from_mins(3))
}

/// Checks the limits of a queue and converts them to their stored form.
pub(super) fn check_and_convert_waiting_limits(
    checker: &mut DocumentChecker,
    at: Location,
    queue: &YamlQueue,
) -> QueueLimits {
    let mut refuse = checker.queue_refusal(at, &queue.name);
    if let Some(max) = queue.max_waiting
        && !(1..=MAX_WAITING_CONVERSATIONS).contains(&max)
    {
        refuse(
            "max_waiting",
            format!("max_waiting {max} is not within 1 to {MAX_WAITING_CONVERSATIONS}"),
        );
    }
    let ask_after = Some(queue.ask_for_contact_after).filter(|after| after.0 != Millis::ZERO);
    for (setting, wait) in [("max_wait", queue.max_wait), ("ask_for_contact_after", ask_after)] {
        if let Some(wait) = wait.filter(|w| !(MIN_WAIT_LIMIT..=MAX_WAIT_LIMIT).contains(&w.0)) {
            let (least, most) = (YamlDuration(MIN_WAIT_LIMIT), YamlDuration(MAX_WAIT_LIMIT));
            refuse(setting, format!("{setting} {wait} is not within {least} to {most}"));
        }
    }
    let closed = ("when_closed", &queue.when_closed, "hours", queue.hours.is_some());
    let full = ("when_full", &queue.when_full, "max_waiting", queue.max_waiting.is_some());
    let max_wait_reached = (
        "when_max_wait_reached",
        &queue.when_max_wait_reached,
        "max_wait",
        queue.max_wait.is_some(),
    );
    for (setting, policy, limit, has_limit) in [closed, full, max_wait_reached] {
        if policy.is_some() && !has_limit {
            refuse(setting, format!("{setting} needs {limit}"));
        }
        if *policy == Some(UnservedPolicy::Wait) && limit != "hours" {
            refuse(setting, format!("{setting}: wait has no effect, remove {limit} instead"));
        }
    }
    let or_default = |policy: &Option<UnservedPolicy>| policy.clone().unwrap_or_default();
    QueueLimits {
        max_waiting: queue.max_waiting,
        max_wait: queue.max_wait.map(|max| max.0),
        ask_for_contact_after: ask_after.map(|after| after.0),
        when_closed: or_default(&queue.when_closed),
        when_full: or_default(&queue.when_full),
        when_max_wait_reached: or_default(&queue.when_max_wait_reached),
    }
}

/// Checks that the named calendars and queues exist, and that no conversation can move in a circle.
pub(super) fn check_queue_references_and_cycles(
    checker: &mut DocumentChecker,
    yaml_queues: &[Spanned<YamlQueue>],
    queues: &[QueueConfig],
    calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
) {
    for (Spanned { referenced, .. }, queue) in yaml_queues.iter().zip(queues) {
        let mut refuse = checker.queue_refusal(*referenced, &queue.id);
        if let Some(missing) = queue.hours.as_ref().filter(|name| !calendars.contains_key(*name)) {
            refuse("hours", format!("there is no calendar {missing}"));
        }
        let is_queue = |name: &QueueId| queues.iter().any(|queue| queue.id == *name);
        for (setting, policy) in [
            ("when_closed", &queue.limits.when_closed),
            ("when_full", &queue.limits.when_full),
            ("when_max_wait_reached", &queue.limits.when_max_wait_reached),
        ] {
            if let UnservedPolicy::Queue(name) = policy
                && !is_queue(name)
            {
                refuse(setting, format!("there is no queue {name}"));
            }
        }
        if let Some(cycle) = find_queue_cycle(queues, &queue.id) {
            let names: Vec<&str> = cycle.iter().map(|name| name.as_str()).collect();
            refuse("", format!("unserved chats would move in a circle: {}", names.join(" -> ")));
        }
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
