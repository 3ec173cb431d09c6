//! Computes whether opening hours are open, until when, and for how long between two moments.
//!
//! Shifts follow local time. If clocks skip the beginning or the end of a shift, the moment of the
//! skip counts. If clocks show it twice, a shift begins with the first and ends with the second.

use super::OpeningHours;
use frontdesk_core::time::{Millis, Timestamp};
use jiff::civil::Date;
use jiff::tz::AmbiguousOffset;
use jiff::{SignedDuration, Span as JiffSpan};

/// How many days ahead the next change is searched.
const MAX_SEARCH_DAYS: i64 = 400;
/// How many days ahead a due time is searched.
const MAX_DUE_DAYS: i64 = 10 * 365;

/// Whether opening hours are open at a moment, and when that changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OpeningState {
    Open {
        /// When it closes; `None` if not within 400 days.
        until: Option<Timestamp>,
    },
    Closed {
        /// When it opens; `None` if not within 400 days.
        until: Option<Timestamp>,
    },
}

/// Opening hours without a gap.
#[derive(Debug, Clone, Copy)]
struct OpenInterval {
    from: Timestamp,
    to: Timestamp,
}

impl OpeningHours {
    pub fn is_open(&self, at: Timestamp) -> bool {
        // If clocks are set back, a shift may reach into the next day.
        self.open_intervals(at, 3).any(|interval| interval.from <= at && at < interval.to)
    }

    pub fn opening_state(&self, at: Timestamp) -> OpeningState {
        let mut next_interval: Option<OpenInterval> = None;
        for interval in self.open_intervals(at, MAX_SEARCH_DAYS).filter(|interval| interval.to > at)
        {
            match &mut next_interval {
                None => next_interval = Some(interval),
                Some(next_interval) if interval.from <= next_interval.to => {
                    next_interval.to = next_interval.to.max(interval.to)
                }
                Some(next_interval) => return next_interval.opening_state_at(at),
            }
        }

        match next_interval {
            // It stays open beyond the days that were searched.
            Some(next_interval) if next_interval.from <= at && self.is_open(next_interval.to) => {
                OpeningState::Open { until: None }
            }
            Some(next_interval) => next_interval.opening_state_at(at),
            None => OpeningState::Closed { until: None },
        }
    }

    /// The open time between two moments.
    pub fn open_time_between(&self, from: Timestamp, to: Timestamp) -> Millis {
        let days = to.since(from).to_duration().as_secs() / 86_400 + 3;
        let days = i64::try_from(days).unwrap_or(i64::MAX);
        let mut counted_to = from;
        let mut open_millis = 0;
        for interval in self.open_intervals(from, days) {
            let begin = interval.from.max(counted_to);
            let end = interval.to.min(to);
            open_millis += end.since(begin).get();
            counted_to = counted_to.max(end);
        }
        Millis::new(open_millis)
    }

    /// The moment at which so much open time has passed since `from`; `None` if not within ten
    /// years.
    pub fn time_after_open_time(&self, from: Timestamp, open_time: Millis) -> Option<Timestamp> {
        let mut counted_to = from;
        let mut remaining = open_time;
        for interval in self.open_intervals(from, MAX_DUE_DAYS) {
            let begin = interval.from.max(counted_to);
            if interval.to >= begin + remaining {
                return Some(begin + remaining);
            }
            remaining = remaining.saturating_sub(interval.to.since(begin));
            counted_to = counted_to.max(interval.to);
        }
        None
    }

    /// The shifts of so many days in order, beginning with the day before `at`.
    fn open_intervals(&self, at: Timestamp, days: i64) -> impl Iterator<Item = OpenInterval> {
        let first = self.local_date(at).and_then(|date| date.yesterday().ok());
        let date = move |n: i64| first?.checked_add(JiffSpan::new().try_days(n).ok()?).ok();
        (0..days).map_while(date).flat_map(move |date| {
            self.shifts_on_date(date).iter().filter_map(move |shift| {
                let from = self.timestamp_at_local_minute(date, shift.from_minute, false)?;
                let to = self.timestamp_at_local_minute(date, shift.to_minute, true)?;
                (from < to).then_some(OpenInterval { from, to })
            })
        })
    }

    fn local_date(&self, at: Timestamp) -> Option<Date> {
        let millis = i64::try_from(at.as_millis()).ok()?;
        let at = jiff::Timestamp::from_millisecond(millis).ok()?;
        Some(self.time_zone.to_datetime(at).date())
    }

    /// `None` outside the years 1970 to 9999.
    fn timestamp_at_local_minute(
        &self,
        date: Date,
        minute: u16,
        is_end: bool,
    ) -> Option<Timestamp> {
        let midnight = date.at(0, 0, 0, 0);
        let local = midnight.checked_add(SignedDuration::from_mins(i64::from(minute))).ok()?;
        let local_moment = self.time_zone.to_ambiguous_timestamp(local);
        let moment = match local_moment.offset() {
            AmbiguousOffset::Gap { .. } => {
                self.time_zone.following(local_moment.earlier().ok()?).next()?.timestamp()
            }
            _ if is_end => local_moment.later().ok()?,
            _ => local_moment.earlier().ok()?,
        };
        Some(Timestamp::from_millis(u64::try_from(moment.as_millisecond()).ok()?))
    }
}

impl OpenInterval {
    fn opening_state_at(self, at: Timestamp) -> OpeningState {
        if self.from <= at {
            OpeningState::Open { until: Some(self.to) }
        } else {
            OpeningState::Closed { until: Some(self.from) }
        }
    }
}

/// The waiting time, counted by the opening hours.
pub fn open_time_since(hours: Option<&OpeningHours>, since: Timestamp, now: Timestamp) -> Millis {
    match hours {
        Some(hours) => hours.open_time_between(since, now),
        None => now.since(since),
    }
}
