//! The days of a time zone.

use super::named_time_zone::TIME_ZONES;
use frontdesk_core::time::Timestamp;
use jiff::ToSpan as _;

/// The beginning and the end of the day that contains `at`. The day has 23 or 25 hours when clocks
/// change. `None` if there is no such zone.
pub fn day_bounds(at: Timestamp, zone: &str) -> Option<(Timestamp, Timestamp)> {
    let zone = TIME_ZONES.get(zone).ok()?;
    let moment = jiff::Timestamp::from_millisecond(i64::try_from(at.as_millis()).ok()?).ok()?;
    let begin = moment.to_zoned_datetime(zone).start_of_day().ok()?;
    let end = begin.checked_add(1.day()).ok()?.start_of_day().ok()?;
    let millis = |at: jiff::Timestamp| u64::try_from(at.as_millisecond()).ok();
    let [begin, end] = [begin, end].map(|at| millis(at.timestamp()));
    Some((Timestamp::from_millis(begin?), Timestamp::from_millis(end?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timestamp(text: &str) -> Timestamp {
        let at: jiff::Timestamp = text.parse().unwrap();
        Timestamp::from_millis(at.as_millisecond().unsigned_abs())
    }

    #[test]
    fn day_follows_time_zone() {
        let day = |now: &str, zone: &str| day_bounds(timestamp(now), zone);
        let utc = (timestamp("2026-11-29T00:00:00Z"), timestamp("2026-11-30T00:00:00Z"));
        assert_eq!(day("2026-11-29T00:00:00Z", "UTC"), Some(utc));
        assert_eq!(day("2026-11-29T23:59:59.999Z", "UTC"), Some(utc));
        let berlin = (timestamp("2026-11-29T23:00:00Z"), timestamp("2026-11-30T23:00:00Z"));
        assert_eq!(day("2026-11-29T23:30:00Z", "Europe/Berlin"), Some(berlin));
        let longest = (timestamp("2026-10-24T22:00:00Z"), timestamp("2026-10-25T23:00:00Z"));
        assert_eq!(day("2026-10-25T12:00:00Z", "Europe/Berlin"), Some(longest));
        assert_eq!(day("2026-10-25T12:00:00Z", "Mars/Olympus"), None);
    }
}
