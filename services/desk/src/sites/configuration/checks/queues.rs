//! Rejects limits of a queue that cannot take effect, and chains of queues that lead back
//! to the start.

use super::references::{check_calendar_exists, check_queue_exists};
use crate::sites::configuration::problems::Problems;
use frontdesk_conversation::queue::UnservedPolicy;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_core::ids::QueueId;
use frontdesk_core::problem;
use frontdesk_desk_core::sites::configuration::SiteConfig;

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
}

/// Finds a chain of moves from a queue back to itself.
fn find_queue_cycle<'q>(queues: &'q [QueueConfig], start: &'q QueueId) -> Option<Vec<&'q QueueId>> {
    let mut paths = vec![vec![start]];
    let mut seen = Vec::new();
    while let Some(path) = paths.pop() {
        let last = *path.last()?;
        let last_queue = queues.iter().find(|queue| queue.id == *last);
        for next in last_queue.into_iter().flat_map(|queue| queue.limits.fallback_queues()) {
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
