//! The names of the weekdays, and their order, which begins with Monday.

use crate::problem;
use crate::problem::Problem;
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

pub(super) fn weekday_index(day: Weekday) -> usize {
    usize::from(day.to_monday_zero_offset().unsigned_abs())
}
