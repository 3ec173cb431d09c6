//! Working hours for new agents in a replay. They have no recorded presence, so each is assumed to
//! work whenever one of its queues is open.

use crate::reports::planning::simulator::SimulatedAgent;
use crate::reports::statistics::merge_close_ranges;
use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::opening_hours::{OpeningHours, OpeningState};
use frontdesk_core::time::{Millis, TimeRange, Timestamp};
use frontdesk_presence_core::AgentProfile;

/// An agent who works during the opening hours of its queues, within a period.
pub(super) fn simulated_agent_from_opening_hours(
    site: &SiteConfig,
    profile: &AgentProfile,
    period: TimeRange,
) -> SimulatedAgent {
    let serves = |queue: &frontdesk_core::ids::QueueId| {
        profile.queues.is_empty() || profile.queues.contains(queue)
    };
    let mut shifts = Vec::new();
    for queue in site.queues.iter().filter(|queue| serves(&queue.id)) {
        match site.opening_hours_of_queue(queue) {
            Some(hours) => shifts.extend(opening_periods(hours, period)),
            None => shifts.push(period),
        }
    }
    SimulatedAgent { profile: profile.clone(), shifts: merge_close_ranges(shifts, Millis::ZERO) }
}

/// The opening times within a period.
fn opening_periods(hours: &OpeningHours, (from, to): TimeRange) -> Vec<TimeRange> {
    let mut at = from;
    let mut periods = Vec::new();
    while at < to {
        let until = match hours.opening_state(at) {
            OpeningState::Open { until } => {
                let until = until.unwrap_or(to).min(to);
                periods.push((at, until));
                until
            }
            OpeningState::Closed { until } => until.unwrap_or(to),
        };
        // Always advances, so that the loop ends for any opening hours.
        at = until.max(Timestamp::from_millis(at.as_millis() + 1));
    }
    periods
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In hours after the epoch, which was a Thursday.
    fn period((from, to): (u64, u64)) -> TimeRange {
        let at = |hours: u64| Timestamp::ZERO + Millis::from_mins(hours * 60);
        (at(from), at(to))
    }

    fn office_hours() -> OpeningHours {
        let mut hours = OpeningHours::new("UTC").unwrap();
        hours.set_weekday_shifts("mon-fri", &["09:00-12:00", "13:00-17:00"]).unwrap();
        hours
    }

    #[test]
    fn opening_periods_exclude_nights_and_weekends() {
        let periods = opening_periods(&office_hours(), period((10, 5 * 24)));
        // The rest of Thursday, Friday and Monday.
        let expected = [(10, 12), (13, 17), (33, 36), (37, 41), (105, 108), (109, 113)];
        assert_eq!(periods, expected.map(period));
        assert_eq!(opening_periods(&OpeningHours::new_always_closed(), period((0, 50))), []);
    }
}
