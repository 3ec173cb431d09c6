//! Shifts of a day.

use crate::problem::{self, Problem};
use std::fmt;
use std::str::FromStr;

/// In minutes.
const MINUTES_PER_DAY: u16 = 24 * 60;

/// For one day.
pub const MAX_SHIFTS: usize = 12;

/// A shift within one day, in local time. `to_minute` is not included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct OpeningShift {
    /// Minutes from midnight.
    pub(super) from_minute: u16,
    /// Minutes from midnight, after `from_minute`; 1,440 for the end of the day.
    pub(super) to_minute: u16,
}

impl FromStr for OpeningShift {
    type Err = Problem;

    fn from_str(text: &str) -> Result<Self, Problem> {
        let invalid_shift = || problem::invalid_shift(text);
        let (from, to) = text.split_once('-').ok_or_else(invalid_shift)?;
        let from_minute = parse_minute_of_day(from).ok_or_else(invalid_shift)?;
        let to_minute = parse_minute_of_day(to).ok_or_else(invalid_shift)?;
        if from_minute == MINUTES_PER_DAY {
            return Err(invalid_shift());
        }
        if from_minute >= to_minute {
            return Err(problem::shift_ends_too_early(text));
        }
        Ok(Self { from_minute, to_minute })
    }
}

impl fmt::Display for OpeningShift {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let from = self.from_minute;
        let to = self.to_minute;
        write!(f, "{:02}:{:02}-{:02}:{:02}", from / 60, from % 60, to / 60, to % 60)
    }
}

/// The minutes from midnight of a time such as `09:30` or `24:00`.
fn parse_minute_of_day(text: &str) -> Option<u16> {
    let (hours, minutes) = text.trim().split_once(':')?;
    let two_digits = |s: &str| s.len() == 2 && s.bytes().all(|b| b.is_ascii_digit());
    if !two_digits(hours) || !two_digits(minutes) {
        return None;
    }
    let hours: u16 = hours.parse().ok()?;
    let minutes: u16 = minutes.parse().ok()?;
    let minute = hours * 60 + minutes;
    (minutes < 60 && minute <= MINUTES_PER_DAY).then_some(minute)
}

/// The shifts of one day, sorted.
pub fn parse_day_shifts(texts: &[impl AsRef<str>]) -> Result<Vec<OpeningShift>, Problem> {
    if texts.len() > MAX_SHIFTS {
        return Err(problem::too_many_shifts(MAX_SHIFTS));
    }
    let shifts: Result<Vec<OpeningShift>, _> =
        texts.iter().map(|text| text.as_ref().parse()).collect();
    let mut shifts = shifts?;
    shifts.sort();
    let overlap = shifts.windows(2).find(|pair| pair[1].from_minute < pair[0].to_minute);
    match overlap {
        Some(pair) => Err(problem::shifts_overlap(pair[0], pair[1])),
        None => Ok(shifts),
    }
}
