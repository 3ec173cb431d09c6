//! The text form of opening hours, in settings and in storage.

use super::shift::{OpeningHoursError, OpeningShift};
use super::{OpeningHours, weekday_index};
use jiff::civil::Weekday;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const WEEKDAYS: [(&str, Weekday); 7] = [
    ("mon", Weekday::Monday),
    ("tue", Weekday::Tuesday),
    ("wed", Weekday::Wednesday),
    ("thu", Weekday::Thursday),
    ("fri", Weekday::Friday),
    ("sat", Weekday::Saturday),
    ("sun", Weekday::Sunday),
];

/// The stored form of opening hours.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StoredOpeningHours {
    pub zone: String,
    pub week: BTreeMap<String, Vec<String>>,
    pub holidays: BTreeMap<String, Vec<String>>,
}

impl TryFrom<StoredOpeningHours> for OpeningHours {
    type Error = OpeningHoursError;

    fn try_from(stored: StoredOpeningHours) -> Result<Self, OpeningHoursError> {
        let mut hours = Self::new(&stored.zone)?;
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
            zone: hours.time_zone_name().to_owned(),
            week: WEEKDAYS.iter().filter_map(of_day).collect(),
            holidays: hours.holiday_shifts.iter().map(of_date).collect(),
        }
    }
}

/// Reads `mon` or `mon-fri`. A range may go past Sunday.
pub(super) fn parse_weekdays(text: &str) -> Result<Vec<Weekday>, OpeningHoursError> {
    let invalid_day = || OpeningHoursError::InvalidDay(text.to_owned());
    let index =
        |name: &str| WEEKDAYS.iter().position(|(known, _)| *known == name).ok_or_else(invalid_day);
    let (first, last) = match text.split_once('-') {
        Some((first, last)) => (index(first)?, index(last)?),
        None => (index(text)?, index(text)?),
    };
    let count = (last + 7 - first) % 7 + 1;
    Ok((first..first + count).map(|day| WEEKDAYS[day % 7].1).collect())
}

pub(super) fn weekday_name(day: Weekday) -> &'static str {
    WEEKDAYS[weekday_index(day)].0
}
