//! Opening hours: a week of shifts, and dates that differ from it, in one time zone. This module
//! reads no clock and no file, because the time zones are compiled into the binary.

mod calendars;
mod local_day;
mod named_time_zone;
mod open_times;
pub mod shift;
pub mod stored_format;
#[cfg(test)]
mod tests;
mod week_text;
mod weekdays;

pub use calendars::CalendarList;
pub use local_day::day_bounds;
pub use named_time_zone::{NamedTimeZone, TIME_ZONES, format_for_reader};
pub use open_times::{OpeningState, open_time_since};
pub use shift::{MAX_SHIFTS, OpeningShift};
pub use stored_format::MAX_HOLIDAYS;
pub use week_text::fill_in_opening_hours;
pub use weekdays::parse_weekdays;

pub(crate) use shift::parse_day_shifts;
pub(crate) use stored_format::StoredOpeningHours;

use frontdesk_core::problem::{self, Problem};
use frontdesk_core::time::Timestamp;
use jiff::civil::{Date, Weekday};
use jiff::tz::TimeZone;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use weekdays::{WEEKDAYS, weekday_index, weekday_name};

/// Opening hours. Shifts of one day never overlap.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "StoredOpeningHours", into = "StoredOpeningHours")]
pub struct OpeningHours {
    title: Option<String>,
    time_zone: TimeZone,
    /// Begins with Monday.
    weekday_shifts: [Vec<OpeningShift>; 7],
    holiday_shifts: BTreeMap<Date, Vec<OpeningShift>>,
}

impl OpeningHours {
    /// Always closed, in UTC.
    pub fn new_always_closed() -> Self {
        Self {
            title: None,
            time_zone: TimeZone::UTC,
            weekday_shifts: Default::default(),
            holiday_shifts: BTreeMap::new(),
        }
    }

    /// Closed until days are set.
    ///
    /// # Errors
    /// The time zone does not exist.
    pub fn new(zone: &str) -> Result<Self, Problem> {
        let zone = TIME_ZONES.get(zone).map_err(|_| problem::unknown_time_zone(zone))?;
        Ok(Self { time_zone: zone, ..Self::new_always_closed() })
    }

    /// Sets the shifts of a weekday such as `mon`, or of several such as `mon-fri`.
    ///
    /// # Errors
    /// The days or a shift are invalid, two shifts overlap, or a day already has shifts.
    pub fn set_weekday_shifts(
        &mut self,
        days: &str,
        shifts: &[impl AsRef<str>],
    ) -> Result<(), Problem> {
        let shifts = parse_day_shifts(shifts)?;
        for day in parse_weekdays(days)? {
            let slot = &mut self.weekday_shifts[weekday_index(day)];
            if !slot.is_empty() {
                return Err(problem::listed_twice(weekday_name(day)));
            }
            slot.clone_from(&shifts);
        }
        Ok(())
    }

    /// Sets the shifts of one date, which replace those of its weekday. Without shifts the date is
    /// closed.
    ///
    /// # Errors
    /// The date or a shift is invalid, two shifts overlap, or there are too many dates.
    pub fn set_holiday_shifts(
        &mut self,
        date: &str,
        shifts: &[impl AsRef<str>],
    ) -> Result<(), Problem> {
        let day: Date =
            date.parse().map_err(|_| problem::invalid_date().with_prefix(&format!("{date:?} ")))?;
        if self.holiday_shifts.len() >= MAX_HOLIDAYS {
            return Err(problem::too_many_holidays(MAX_HOLIDAYS));
        }
        match self.holiday_shifts.insert(day, parse_day_shifts(shifts)?) {
            None => Ok(()),
            Some(_) => Err(problem::listed_twice(date)),
        }
    }

    /// Whether there is no shift at all.
    pub fn is_always_closed(&self) -> bool {
        self.weekday_shifts.iter().all(Vec::is_empty)
            && self.holiday_shifts.values().all(Vec::is_empty)
    }

    /// The name that staff see, if it differs from the calendar's id.
    pub fn title(&self) -> Option<&str> {
        self.title.as_deref()
    }

    /// Name of the time zone, such as `Europe/Berlin`.
    pub fn time_zone_name(&self) -> &str {
        self.time_zone.iana_name().unwrap_or("UTC")
    }

    /// The local time, such as `2026-12-28 09:00`. `None` after the year 9999.
    pub(crate) fn format_minute(&self, at: Timestamp) -> Option<String> {
        let at = jiff::Timestamp::from_millisecond(i64::try_from(at.as_millis()).ok()?).ok()?;
        Some(self.time_zone.to_datetime(at).strftime("%Y-%m-%d %H:%M").to_string())
    }

    fn shifts_on_date(&self, date: Date) -> &[OpeningShift] {
        let of_weekday = || &self.weekday_shifts[weekday_index(date.weekday())];
        self.holiday_shifts.get(&date).unwrap_or_else(of_weekday)
    }
}

impl TryFrom<StoredOpeningHours> for OpeningHours {
    type Error = Problem;

    fn try_from(stored: StoredOpeningHours) -> Result<Self, Problem> {
        let mut hours = Self::new(&stored.zone)?;
        hours.title = stored.title;
        for (days, shifts) in &stored.week {
            hours.set_weekday_shifts(days, shifts)?;
        }
        for (date, shifts) in &stored.holidays {
            hours.set_holiday_shifts(date, shifts)?;
        }
        Ok(hours)
    }
}

impl From<OpeningHours> for StoredOpeningHours {
    fn from(hours: OpeningHours) -> Self {
        let texts = |shifts: &[OpeningShift]| shifts.iter().map(ToString::to_string).collect();
        let of_day = |(name, day): &(&str, Weekday)| {
            let shifts = &hours.weekday_shifts[weekday_index(*day)];
            (!shifts.is_empty()).then(|| ((*name).to_owned(), texts(shifts)))
        };
        let of_date = |(date, shifts): (&jiff::civil::Date, &Vec<OpeningShift>)| {
            (date.to_string(), texts(shifts))
        };
        Self {
            title: hours.title.clone(),
            zone: hours.time_zone_name().to_owned(),
            week: WEEKDAYS.iter().filter_map(of_day).collect(),
            holidays: hours.holiday_shifts.iter().map(of_date).collect(),
        }
    }
}
