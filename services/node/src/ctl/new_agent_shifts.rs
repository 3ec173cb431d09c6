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

    /// Hours after the epoch, which was a Thursday.
    fn hours_after_epoch(hours: u64) -> Timestamp {
        Timestamp::ZERO + Millis::from_mins(hours * 60)
    }

    fn office_hours() -> OpeningHours {
        let mut hours = OpeningHours::new("UTC").unwrap();
        hours.set_weekday_shifts("mon-fri", &["09:00-12:00", "13:00-17:00"]).unwrap();
        hours
    }

    #[test]
    fn opening_periods_exclude_nights_and_weekends() {
        let periods =
            opening_periods(&office_hours(), (hours_after_epoch(10), hours_after_epoch(5 * 24)));
        let day = |n: u64| {
            [
                (hours_after_epoch(n * 24 + 9), hours_after_epoch(n * 24 + 12)),
                (hours_after_epoch(n * 24 + 13), hours_after_epoch(n * 24 + 17)),
            ]
        };
        let [_, afternoon] = day(0);
        let friday = day(1);
        let monday = day(4);
        assert_eq!(
            periods,
            [
                (hours_after_epoch(10), hours_after_epoch(12)),
                afternoon,
                friday[0],
                friday[1],
                monday[0],
                monday[1]
            ]
        );
        assert_eq!(
            opening_periods(
                &OpeningHours::new_always_closed(),
                (hours_after_epoch(0), hours_after_epoch(50))
            ),
            []
        );
    }

    #[test]
    fn overlapping_periods_are_merged() {
        let all = vec![
            (hours_after_epoch(4), hours_after_epoch(8)),
            (hours_after_epoch(1), hours_after_epoch(3)),
            (hours_after_epoch(2), hours_after_epoch(4)),
            (hours_after_epoch(9), hours_after_epoch(10)),
        ];
        assert_eq!(
            merge_overlapping_or_adjacent_periods(all),
            [
                (hours_after_epoch(1), hours_after_epoch(8)),
                (hours_after_epoch(9), hours_after_epoch(10))
            ]
        );
    }
}
