//! The text form of opening hours, in settings and in storage.

use super::shift::OpeningShift;
use super::{MAX_HOLIDAYS, OpeningHours, weekday_index};
use crate::ids::CalendarId;
use crate::problem::{self, Problem};
use crate::setting_schema::{Format, MapKeys};
use jiff::civil::Weekday;
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::sync::Arc;

const WEEKDAYS: [(&str, Weekday); 7] = [
    ("mon", Weekday::Monday),
    ("tue", Weekday::Tuesday),
    ("wed", Weekday::Wednesday),
    ("thu", Weekday::Thursday),
    ("fri", Weekday::Friday),
    ("sat", Weekday::Saturday),
    ("sun", Weekday::Sunday),
];

type ShiftsByDay = BTreeMap<String, Vec<String>>;

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct StoredOpeningHours {
    /// A name of the IANA database, such as `Europe/Berlin`.
    #[schemars(transform = Format::TimeZone)]
    zone: String,
    /// Shifts such as `09:00-17:30`, by weekday (`mon`) or range of weekdays (`mon-fri`).
    #[serde(default, serialize_with = "serialize_from_monday")]
    #[schemars(transform = shifts_by_day, transform = MapKeys(Format::Weekdays, 7))]
    week: ShiftsByDay,
    /// Shifts that replace those of the week, by date (`2026-12-24`). `[]` closes the date.
    #[serde(default)]
    #[schemars(transform = shifts_by_day, transform = MapKeys(Format::Date, MAX_HOLIDAYS))]
    holidays: ShiftsByDay,
}

fn shifts_by_day(days: &mut Schema) {
    if let Some(shifts) = days.get_mut("additionalProperties") {
        shifts["x-format"] = serde_json::json!(Format::Shifts);
    }
}

fn serialize_from_monday<S: Serializer>(week: &ShiftsByDay, out: S) -> Result<S::Ok, S::Error> {
    out.collect_map(WEEKDAYS.iter().filter_map(|(name, _)| week.get_key_value(*name)))
}

/// Opening hours.
#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Calendar", extend("x-key" = "name", "x-format" = Format::Calendar))]
struct Calendar {
    /// The name by which queues, routes and rules refer to the calendar.
    name: CalendarId,
    #[serde(flatten)]
    hours: Arc<OpeningHours>,
}

/// Writes opening hours by name as a list.
#[derive(JsonSchema)]
#[schemars(with = "Vec<Calendar>")]
pub struct CalendarList;

impl CalendarList {
    pub fn serialize<S: Serializer>(
        calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let calendars = calendars.clone().into_iter();
        serializer.collect_seq(calendars.map(|(name, hours)| Calendar { name, hours }))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<BTreeMap<CalendarId, Arc<OpeningHours>>, D::Error> {
        let calendars = Vec::<Calendar>::deserialize(deserializer)?.into_iter();
        Ok(calendars.map(|calendar| (calendar.name, calendar.hours)).collect())
    }
}

impl TryFrom<StoredOpeningHours> for OpeningHours {
    type Error = Problem;

    fn try_from(stored: StoredOpeningHours) -> Result<Self, Problem> {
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
pub fn parse_weekdays(text: &str) -> Result<Vec<Weekday>, Problem> {
    let invalid_day = || problem::unknown_weekday(text);
    let index =
        |name: &str| WEEKDAYS.iter().position(|(known, _)| *known == name).ok_or_else(invalid_day);
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let first = index(first)?;
    let last = index(last)?;
    let count = (last + 7 - first) % 7 + 1;
    Ok((first..first + count).map(|day| WEEKDAYS[day % 7].1).collect())
}

pub(super) fn weekday_name(day: Weekday) -> &'static str {
    WEEKDAYS[weekday_index(day)].0
}
