//! A time zone of the database that is compiled into the binary.

use frontdesk_core::time::Timestamp;
use jiff::tz::{TimeZone, TimeZoneDatabase};
use std::sync::LazyLock;

pub static TIME_ZONES: LazyLock<TimeZoneDatabase> = LazyLock::new(TimeZoneDatabase::bundled);

#[derive(Debug, Clone)]
pub struct NamedTimeZone(TimeZone);

impl NamedTimeZone {
    /// `None` if there is no such zone.
    pub fn from_name(name: &str) -> Option<Self> {
        TIME_ZONES.get(name).ok().filter(|zone| zone.iana_name().is_some()).map(Self)
    }

    pub fn name(&self) -> &str {
        self.0.iana_name().unwrap_or("UTC")
    }

    /// Such as `2026-12-26 14:03:07`. `None` after the year 9999.
    pub fn format_local_time(&self, at: Timestamp) -> Option<String> {
        let at = jiff::Timestamp::from_millisecond(i64::try_from(at.as_millis()).ok()?).ok()?;
        Some(self.0.to_datetime(at).strftime("%Y-%m-%d %H:%M:%S").to_string())
    }
}

/// Writes a time for a customer, with `strftime` patterns for the date and for the time of day.
/// Without a zone it has only the date, because people do not write to each other in UTC.
pub fn format_for_reader(
    at: Timestamp,
    zone: Option<&NamedTimeZone>,
    [date, time_of_day]: [&str; 2],
) -> String {
    let millis = i64::try_from(at.as_millis()).unwrap_or_default();
    let at = jiff::Timestamp::from_millisecond(millis).unwrap_or_default();
    match zone {
        Some(zone) => zone.0.to_datetime(at).strftime(&[date, time_of_day].concat()).to_string(),
        None => TimeZone::UTC.to_datetime(at).strftime(date).to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reader_gets_the_local_time_or_only_the_date() {
        let zone = NamedTimeZone::from_name("Asia/Shanghai");
        let format = |zone| format_for_reader(Timestamp::ZERO, zone, ["%Y年%-m月%-d日", " %H:%M"]);

        assert_eq!(format(zone.as_ref()), "1970年1月1日 08:00");
        assert_eq!(format(None), "1970年1月1日");
    }

    #[test]
    fn local_time_has_whole_seconds() {
        let zone = NamedTimeZone::from_name("Asia/Kolkata").unwrap();
        let local_time = zone.format_local_time(Timestamp::from_millis(1_999));
        assert_eq!(local_time.as_deref(), Some("1970-01-01 05:30:01"));
        for unknown in ["", "Mars/Olympus", "Etc/Unknown"] {
            assert!(NamedTimeZone::from_name(unknown).is_none(), "{unknown}");
        }
    }
}
