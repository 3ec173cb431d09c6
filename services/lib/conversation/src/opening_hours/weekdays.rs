//! The names of the weekdays, and their order, which begins with Monday.

use super::shift::split_range;
use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use jiff::civil::Weekday;

pub(super) const WEEKDAYS: [(&str, Weekday); 7] = [
    ("mon", Weekday::Monday),
    ("tue", Weekday::Tuesday),
    ("wed", Weekday::Wednesday),
    ("thu", Weekday::Thursday),
    ("fri", Weekday::Friday),
    ("sat", Weekday::Saturday),
    ("sun", Weekday::Sunday),
];

const FULL_NAMES: [&str; 7] =
    ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/// Reads `mon`, `Monday`, `Mon-Fri` or `sat, sun`. A range may go past Sunday.
pub fn parse_weekdays(text: &str) -> Result<Vec<Weekday>, Problem> {
    let index = |name: &str| {
        let name = name.trim().trim_end_matches('.').to_ascii_lowercase();
        let found = FULL_NAMES.iter().position(|full| name.len() >= 3 && full.starts_with(&name));
        found.ok_or_else(|| problem::unknown_weekday(text))
    };

    let mut days = Vec::new();
    for range in text.split(',') {
        let (first, last) = split_range(range).unwrap_or((range, range));
        let first = index(first)?;
        let count = (index(last)? + 7 - first) % 7 + 1;
        days.extend((first..first + count).map(|day| WEEKDAYS[day % 7].1));
    }
    Ok(days)
}

pub(super) fn weekday_name(day: Weekday) -> &'static str {
    WEEKDAYS[weekday_index(day)].0
}

pub(super) fn weekday_index(day: Weekday) -> usize {
    usize::from(day.to_monday_zero_offset().unsigned_abs())
}
