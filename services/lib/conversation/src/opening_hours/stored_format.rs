//! The text form of opening hours, in settings and in storage.

use super::weekdays::WEEKDAYS;
use frontdesk_core::setting_schema::{Format, MapKeys};
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize, Serializer};
use std::collections::BTreeMap;

/// Dates that differ from their weekday.
pub const MAX_HOLIDAYS: usize = 400;

type ShiftsByDay = BTreeMap<String, Vec<String>>;

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct StoredOpeningHours {
    /// The name that staff see. `name` if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Format::DisplayName)]
    pub(super) title: Option<String>,
    /// A name of the IANA database, such as `Europe/Berlin`.
    #[schemars(transform = Format::TimeZone)]
    pub(super) zone: String,
    /// Shifts such as `09:00-17:30`, by weekday (`mon`) or range of weekdays (`mon-fri`).
    #[serde(default, serialize_with = "serialize_from_monday")]
    #[schemars(transform = shifts_by_day, transform = MapKeys(Format::Weekdays, 7))]
    pub(super) week: ShiftsByDay,
    /// Shifts that replace those of the week, by date (`2026-12-24`). `[]` closes the date.
    #[serde(default)]
    #[schemars(transform = shifts_by_day, transform = MapKeys(Format::Date, MAX_HOLIDAYS))]
    pub(super) holidays: ShiftsByDay,
}

fn shifts_by_day(days: &mut Schema) {
    if let Some(shifts) = days.get_mut("additionalProperties") {
        shifts["x-format"] = serde_json::json!(Format::Shifts);
    }
}

fn serialize_from_monday<S: Serializer>(week: &ShiftsByDay, out: S) -> Result<S::Ok, S::Error> {
    out.collect_map(WEEKDAYS.iter().filter_map(|(name, _)| week.get_key_value(*name)))
}
