//! Values that a document writes as text, such as durations. A field names its form with
//! `#[serde(with = "…")]`, which also gives the field its schema.

use super::format::Format;
use crate::problem::{self, Problem};
use crate::time::Millis;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

const MINUTE_MILLIS: u64 = 60_000;
const DAY_MILLIS: u64 = 24 * 60 * MINUTE_MILLIS;

/// Gives a type that has the functions `parse` and `print` what `serde(with)` needs.
macro_rules! text_form {
    ($form:ident, $value:ty, $format:ident) => {
        impl $form {
            pub fn serialize<S: serde::Serializer>(
                value: &$value,
                serializer: S,
            ) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&Self::print(*value))
            }

            pub fn deserialize<'de, D: serde::Deserializer<'de>>(
                deserializer: D,
            ) -> Result<$value, D::Error> {
                let text: String = serde::Deserialize::deserialize(deserializer)?;
                Self::parse(&text).map_err(serde::de::Error::custom)
            }
        }

        impl JsonSchema for $form {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($form).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                schemars::json_schema!({ "type": "string", "x-format": Format::$format })
            }
        }
    };
}

/// `90s` or `2m 30s`.
pub struct DurationText;
text_form!(DurationText, Millis, Duration);

impl DurationText {
    pub fn parse(text: &str) -> Result<Millis, Problem> {
        // The library takes capitals only in `M`, which means months, so it tries the text first.
        let parsed = humantime::parse_duration(text)
            .or_else(|_| humantime::parse_duration(&text.to_lowercase()))
            .map(Millis::from);
        parsed.map_err(|error| problem::invalid_duration(text, error))
    }

    pub fn print(time: Millis) -> String {
        match (time.get() / DAY_MILLIS, time.get() % DAY_MILLIS) {
            // The library would write 90 days as "2months 29days 2h 52m 48s".
            (days @ 31.., 0) => format!("{days}days"),
            _ => humantime::format_duration(time.to_duration()).to_string(),
        }
    }
}

/// A duration that may be absent.
#[derive(JsonSchema)]
#[schemars(with = "DurationText")]
pub struct OptionalDuration;

impl OptionalDuration {
    pub fn serialize<S: Serializer>(
        time: &Option<Millis>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        time.map(DurationText::print).serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Millis>, D::Error> {
        let text = Option::<String>::deserialize(deserializer)?;
        text.map(|text| DurationText::parse(&text).map_err(D::Error::custom)).transpose()
    }
}

/// A duration, or `0s` for `None`.
pub struct DurationOrNever;
text_form!(DurationOrNever, Option<Millis>, DurationOrNever);

impl DurationOrNever {
    fn parse(text: &str) -> Result<Option<Millis>, Problem> {
        Ok(Some(DurationText::parse(text)?).filter(|time| *time != Millis::ZERO))
    }

    fn print(time: Option<Millis>) -> String {
        DurationText::print(time.unwrap_or_default())
    }
}

/// A duration, or `reply` for `None`.
pub struct SnoozeText;
text_form!(SnoozeText, Option<Millis>, Snooze);

impl SnoozeText {
    pub fn parse(text: &str) -> Result<Option<Millis>, Problem> {
        let time = (text != "reply").then(|| DurationText::parse(text)).transpose();
        time.map_err(|_| problem::invalid_snooze())
    }

    fn print(time: Option<Millis>) -> String {
        time.map_or_else(|| "reply".into(), DurationText::print)
    }
}

/// A number of minutes, written as a duration.
pub struct MinutesText;
text_form!(MinutesText, u32, Minutes);

impl MinutesText {
    pub fn parse(text: &str) -> Result<u32, Problem> {
        let millis = DurationText::parse(text)?.get();
        if !millis.is_multiple_of(MINUTE_MILLIS) {
            return Err(problem::not_whole_minutes(text));
        }
        Ok(u32::try_from(millis / MINUTE_MILLIS).unwrap_or(u32::MAX))
    }

    pub fn print(minutes: u32) -> String {
        DurationText::print(Millis::from_mins(minutes.into()))
    }
}

/// The share of a control group, such as `20%`.
pub struct PercentText;
text_form!(PercentText, u32, Percent);

impl PercentText {
    pub fn parse(text: &str) -> Result<u32, Problem> {
        let percent = text.strip_suffix('%').and_then(|number| number.trim().parse().ok());
        percent.filter(|percent| *percent <= 90).ok_or_else(problem::invalid_share)
    }

    fn print(percent: u32) -> String {
        format!("{percent}%")
    }
}
