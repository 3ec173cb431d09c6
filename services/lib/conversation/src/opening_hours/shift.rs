//! Shifts of a day.

use frontdesk_core::problem::{self, Problem};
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
        let (from, to) = split_range(text).ok_or_else(invalid_shift)?;
        let from_minute = parse_minute_of_day(from).ok_or_else(invalid_shift)?;
        let mut to_minute = parse_minute_of_day(to).ok_or_else(invalid_shift)?;
        // A shift that begins during the day can only end at the next midnight.
        if to_minute == 0 && from_minute > 0 {
            to_minute = MINUTES_PER_DAY;
        }
        // In `1-5pm`, the shift may begin at 01:00 or at 13:00.
        let names_half_day = |time: &str| time.ends_with(['m', 'M']);
        if from_minute == MINUTES_PER_DAY || names_half_day(from) != names_half_day(to) {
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

/// Splits `9:00-17:00` or `mon-fri`, also with the dashes that word processors and input methods
/// put in the hyphen's place.
pub(super) fn split_range(text: &str) -> Option<(&str, &str)> {
    let dashes = ['-', '‐', '‑', '–', '—', '−', '－', '~', '～'];
    let (first, last) = text.split_once(dashes).or_else(|| text.split_once(" to "))?;
    Some((first.trim(), last.trim()))
}

/// The minutes from midnight of a time such as `09:30`, `9.30`, `24:00` or `5pm`.
fn parse_minute_of_day(text: &str) -> Option<u16> {
    let text = text.to_ascii_lowercase();
    let (clock, half_day_start) = match (text.strip_suffix("am"), text.strip_suffix("pm")) {
        (Some(clock), _) => (clock.trim_end(), Some(0)),
        (_, Some(clock)) => (clock.trim_end(), Some(12)),
        _ => (text.as_str(), None),
    };

    // An hour alone, as in `1-5`, may belong to either half of the day.
    let whole_hour = half_day_start.map(|_| (clock, "00"));
    let (hours, minutes) = clock.split_once([':', '：', '.']).or(whole_hour)?;
    let minutes = minutes.strip_suffix(":00").unwrap_or(minutes);
    let is_number = |digits: &str| digits.bytes().all(|byte| byte.is_ascii_digit());
    if hours.len() > 2 || minutes.len() != 2 || !is_number(hours) || !is_number(minutes) {
        return None;
    }
    let mut hours: u16 = hours.parse().ok()?;
    let minutes: u16 = minutes.parse().ok()?;

    if let Some(start) = half_day_start {
        if !(1..=12).contains(&hours) {
            return None;
        }
        hours = start + hours % 12;
    }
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
