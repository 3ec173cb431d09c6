//! Working hours for new agents in a replay. They have no recorded presence, so each is assumed to
//! work whenever one of its queues is open.

use frontdesk_core::planning::simulator::SimulatedAgent;
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::site::opening_hours::{OpeningHours, OpeningState};
use frontdesk_core::statistics::TimeRange;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::SiteConfig;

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
    SimulatedAgent {
        profile: profile.clone(),
        shifts: merge_overlapping_or_adjacent_periods(shifts),
    }
}

/// The opening times within a period.
fn opening_periods(hours: &OpeningHours, (from, to): TimeRange) -> Vec<TimeRange> {
    let (mut at, mut periods) = (from, Vec::new());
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

/// Merges overlapping periods.
fn merge_overlapping_or_adjacent_periods(mut periods: Vec<TimeRange>) -> Vec<TimeRange> {
    periods.sort_unstable();
    let mut merged: Vec<TimeRange> = Vec::new();
    for (from, to) in periods {
        match merged.last_mut() {
            Some(last) if from <= last.1 => last.1 = last.1.max(to),
            _ => merged.push((from, to)),
        }
    }
    merged
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::time::Millis;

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

    #[test]
    fn overlapping_periods_are_merged() {
        let all = [(4, 8), (1, 3), (2, 4), (9, 10)].map(period).to_vec();
        assert_eq!(merge_overlapping_or_adjacent_periods(all), [(1, 8), (9, 10)].map(period));
    }
}
