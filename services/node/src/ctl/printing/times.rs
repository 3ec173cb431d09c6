//! Reads the times and time zones of the command line.

use crate::ctl::error::CtlError;
use frontdesk_proto::protobuf_time::{ProtoDuration, ProtoTimestamp};
use jiff::civil::Date;
use jiff::tz::{TimeZone, TimeZoneDatabase};

/// Finds a time zone by name, such as Europe/Berlin.
pub(crate) fn find_time_zone(name: &str) -> Result<TimeZone, CtlError> {
    let found = TimeZoneDatabase::bundled().get(name);
    found.map_err(|_| {
        CtlError::Usage(format!("unknown time zone {name:?}: use a name such as Europe/Berlin"))
    })
}

/// Parses a date (its first moment), a time with offset, or a duration before now.
pub(crate) fn parse_date_time_or_age(
    text: &str,
    zone: &TimeZone,
) -> Result<ProtoTimestamp, CtlError> {
    let at = if let Ok(ago) = humantime::parse_duration(text) {
        jiff::Timestamp::now().checked_sub(ago).ok()
    } else if let Ok(date) = text.parse::<Date>()
        && text.len() == 10
    {
        date.to_zoned_datetime(zone.clone()).ok().map(|begin| begin.timestamp())
    } else {
        text.parse::<jiff::Timestamp>().ok()
    };

    let at = at.ok_or_else(|| {
        CtlError::Usage(format!(
            "{text:?} is not a date (2026-11-24), a time (2026-11-24T09:00:00Z) or a duration \
             before now (7d)"
        ))
    })?;
    Ok(ProtoTimestamp { seconds: at.as_second(), nanos: at.subsec_nanosecond() })
}

pub(crate) fn duration_in_seconds(duration: &ProtoDuration) -> f64 {
    duration.seconds as f64 + f64::from(duration.nanos) / 1e9
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn date_time_or_age_is_parsed() {
        let berlin =
            TimeZoneDatabase::bundled().get("Europe/Berlin").expect("the time zone exists");
        let at = |text: &str| parse_date_time_or_age(text, &berlin).map(|at| at.seconds).ok();
        assert_eq!(at("1970-01-02"), Some(86_400 - 3_600));
        assert_eq!(at("1970-01-02T00:00:00Z"), Some(86_400));
        assert!(at("7d").is_some_and(|at| at > 1_600_000_000));
        for bad in ["", "yesterday", "2026-02-30", "2026-11-24T09:00:00"] {
            assert_eq!(at(bad), None, "{bad:?}");
        }
    }
}
