//! Opening hours in a site's document: checks them and lists the differences to the current ones.

use super::change_lines;
use super::document_check::DocumentChecker;
use super::yaml_format::without_position;
use frontdesk_core::ids::CalendarId;
use frontdesk_core::site::opening_hours::{OpeningHours, StoredOpeningHours};
use serde::{Deserialize, Serialize};
use serde_saphyr::{Location, Spanned};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of calendars per site.
const MAX_CALENDARS: usize = 64;

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a calendar")]
pub(super) struct YamlCalendar {
    pub(super) name: CalendarId,
    /// A time zone name from the IANA database.
    zone: Spanned<String>,
    /// Shifts for a day or several days of the week.
    #[serde(default)]
    week: BTreeMap<String, Spanned<Vec<String>>>,
    /// Shifts that replace those of the week on single dates. An empty list means closed.
    #[serde(default)]
    holidays: BTreeMap<String, Spanned<Vec<String>>>,
}

/// Checks the calendars and converts them to their stored form. Problems are added to `checker`.
pub(super) fn check_and_convert_calendars(
    checker: &mut DocumentChecker,
    yaml_calendars: &[Spanned<YamlCalendar>],
) -> BTreeMap<CalendarId, Arc<OpeningHours>> {
    let mut calendars = BTreeMap::new();
    for (nth, Spanned { value, referenced, .. }) in yaml_calendars.iter().enumerate() {
        let name = &value.name;
        if nth == MAX_CALENDARS {
            checker
                .add_problem(*referenced, format!("there are more than {MAX_CALENDARS} calendars"));
        }
        let mut is_valid = true;
        let hours = calendar_to_opening_hours(value, |at, reason| {
            is_valid = false;
            checker.add_problem(at, format!("calendar {name}: {reason}"));
        });
        if is_valid && hours.is_always_closed() {
            checker.add_problem(*referenced, format!("calendar {name}: never opens"));
        }
        if calendars.insert(name.clone(), hours.into()).is_some() {
            checker.add_problem(*referenced, format!("calendar {name} is listed twice"));
        }
    }
    calendars
}

/// Returns the valid parts even if there are problems, so that queues which use this calendar can
/// be checked too.
fn calendar_to_opening_hours(
    calendar: &YamlCalendar,
    mut refuse: impl FnMut(Location, String),
) -> OpeningHours {
    let mut hours = OpeningHours::new(&calendar.zone.value).unwrap_or_else(|reason| {
        refuse(calendar.zone.referenced, reason.to_string());
        OpeningHours::new_always_closed()
    });
    let days = calendar.week.iter().map(|(days, shifts)| (false, days, shifts));
    let dates = calendar.holidays.iter().map(|(date, shifts)| (true, date, shifts));
    for (is_date, key, shifts) in days.chain(dates) {
        let set = match is_date {
            true => hours.set_holiday_shifts(key, &shifts.value),
            false => hours.set_weekday_shifts(key, &shifts.value),
        };
        if let Err(reason) = set {
            refuse(shifts.referenced, format!("{key}: {reason}"));
        }
    }
    hours
}

pub(super) fn to_yaml_calendar((name, hours): (&CalendarId, &Arc<OpeningHours>)) -> YamlCalendar {
    let StoredOpeningHours { zone, week, holidays } = OpeningHours::clone(hours).into();
    let to_yaml_days = |days: BTreeMap<String, Vec<String>>| {
        days.into_iter().map(|(day, shifts)| (day, without_position(shifts))).collect()
    };
    YamlCalendar {
        name: name.clone(),
        zone: without_position(zone),
        week: to_yaml_days(week),
        holidays: to_yaml_days(holidays),
    }
}

/// Describes the differences between calendars, one line each.
pub(super) fn describe_calendar_changes(
    before: &BTreeMap<CalendarId, Arc<OpeningHours>>,
    now: &BTreeMap<CalendarId, Arc<OpeningHours>>,
) -> Vec<String> {
    let names = before.keys().chain(now.keys().filter(|name| !before.contains_key(*name)));
    let describe_changes = |name| {
        change_lines::describe_object_changes(
            &format!("calendar {name}"),
            before.get(name),
            now.get(name),
        )
    };
    names.flat_map(describe_changes).collect()
}
