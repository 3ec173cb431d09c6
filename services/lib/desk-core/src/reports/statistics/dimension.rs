//! The dimensions by which a report groups and filters its figures.

use strum::EnumString;

/// The dimensions by which statistics can be grouped. Their positions are stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumString)]
#[strum(serialize_all = "snake_case")]
#[strum(parse_err_ty = UnknownDimensionError, parse_err_fn = unknown_dimension)]
pub enum Dimension {
    Queue,
    /// By id.
    Agent,
    /// By digest. A conversation with several tags counts for each of them.
    Tag,
    /// The visitor's language.
    Language,
    /// How the visitor came.
    Channel,
    /// 0 to 3, in the hour of UTC. It lets hourly sums serve time zones such as India's.
    #[strum(disabled)]
    QuarterHour,
    Hour,
    /// The hour without its day, from `00` to `23`.
    HourOfDay,
    Day,
    /// From `1` for Monday to `7`.
    Weekday,
    /// Has no value. It leaves out all figures but `new`, so that busy hours read few bytes.
    #[strum(disabled)]
    OnlyNew,
    /// By name. No cell stores it, because it follows the current members.
    Company,
}

impl Dimension {
    pub fn time_format(self) -> Option<&'static str> {
        match self {
            Self::Hour => Some("%Y-%m-%dT%H:00%:z"),
            Self::HourOfDay => Some("%H"),
            Self::Day => Some("%Y-%m-%d"),
            Self::Weekday => Some("%u"),
            _ => None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not one of queue, agent, tag, company, language, channel, hour, hour_of_day, day, weekday"
)]
pub struct UnknownDimensionError(String);

fn unknown_dimension(name: &str) -> UnknownDimensionError {
    UnknownDimensionError(name.to_owned())
}
