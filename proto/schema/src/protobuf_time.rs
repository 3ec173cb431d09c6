//! `google.protobuf.Timestamp` and `Duration` with their canonical JSON forms:
//! RFC 3339 ending in `Z`, and seconds with an `s`.
//!
//! `pbjson-types` cannot replace this file, because it writes `+00:00` where ProtoJSON requires
//! `Z`.

use chrono::{DateTime, SecondsFormat, Utc};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

const NANOS_PER_SECOND: u32 = 1_000_000_000;

/// A point in time, UTC.
#[derive(Clone, Copy, PartialEq, Eq, Hash, prost::Message)]
pub struct ProtoTimestamp {
    /// Seconds since the Unix epoch.
    #[prost(int64, tag = "1")]
    pub seconds: i64,
    /// Nanoseconds within the second, 0–999,999,999.
    #[prost(int32, tag = "2")]
    pub nanos: i32,
}

impl Serialize for ProtoTimestamp {
    fn serialize<S: Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
        let nanos = u32::try_from(self.nanos).map_err(serde::ser::Error::custom)?;
        let time = DateTime::<Utc>::from_timestamp(self.seconds, nanos)
            .ok_or_else(|| serde::ser::Error::custom("timestamp out of range"))?;
        s.serialize_str(&time.to_rfc3339_opts(SecondsFormat::AutoSi, true))
    }
}

impl<'de> Deserialize<'de> for ProtoTimestamp {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        let text = std::borrow::Cow::<str>::deserialize(d)?;
        let time = DateTime::parse_from_rfc3339(&text).map_err(D::Error::custom)?;
        Ok(Self { seconds: time.timestamp(), nanos: time.timestamp_subsec_nanos() as i32 })
    }
}

/// A length of time.
#[derive(Clone, Copy, PartialEq, Eq, Hash, prost::Message)]
pub struct ProtoDuration {
    /// Whole seconds.
    #[prost(int64, tag = "1")]
    pub seconds: i64,
    /// Nanoseconds of the same sign, below one second.
    #[prost(int32, tag = "2")]
    pub nanos: i32,
}

impl Serialize for ProtoDuration {
    fn serialize<S: Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
        let sign = if self.seconds < 0 || self.nanos < 0 { "-" } else { "" };
        let seconds = self.seconds.unsigned_abs();
        let nanos = self.nanos.unsigned_abs();
        let text = match (nanos, nanos % 1_000_000) {
            (0, _) => format!("{sign}{seconds}s"),
            (_, 0) => format!("{sign}{seconds}.{:03}s", nanos / 1_000_000),
            _ => format!("{sign}{seconds}.{nanos:09}s"),
        };
        s.serialize_str(&text)
    }
}

impl<'de> Deserialize<'de> for ProtoDuration {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        let text = std::borrow::Cow::<str>::deserialize(d)?;
        parse_duration(&text).ok_or_else(|| D::Error::custom("expected seconds such as \"1.5s\""))
    }
}

fn parse_duration(text: &str) -> Option<ProtoDuration> {
    let number = text.strip_suffix('s')?;
    let (sign, number) = match number.strip_prefix('-') {
        Some(rest) => (-1, rest),
        None => (1, number),
    };
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let is_digits = |s: &str| s.bytes().all(|b| b.is_ascii_digit());
    if whole.is_empty() || fraction.len() > 9 || !is_digits(whole) || !is_digits(fraction) {
        return None;
    }

    let scale = 10_u32.pow(9 - fraction.len() as u32);
    let nanos = if fraction.is_empty() { 0 } else { fraction.parse::<u32>().ok()? * scale };
    debug_assert!(nanos < NANOS_PER_SECOND);
    Some(ProtoDuration {
        seconds: sign * whole.parse::<i64>().ok()?,
        nanos: sign as i32 * nanos as i32,
    })
}
