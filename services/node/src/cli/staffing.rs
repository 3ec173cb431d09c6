//! Defines the command line of `frontdesk ctl staffing`. Contains no logic.

use clap::Args;
use std::time::Duration;

/// The goal, and either the period to measure or the expected load.
#[derive(Debug, Args)]
pub(crate) struct StaffingArgs {
    /// Service level: share of the visitors who should get an agent in time.
    #[arg(long, value_name = "SHARE", default_value = "80%", value_parser = parse_share)]
    pub(crate) service_level: f64,
    /// Time within which these visitors should get an agent.
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = humantime::parse_duration)]
    pub(crate) within: Duration,
    /// Largest share of the agents' slots that may be taken on average.
    #[arg(long, value_name = "SHARE", default_value = "85%", value_parser = parse_share)]
    pub(crate) max_occupancy: f64,
    /// Share of the paid time in which an agent is absent.
    #[arg(long, value_name = "SHARE", default_value = "0%", value_parser = parse_share)]
    pub(crate) shrinkage: f64,
    /// Chats that an agent has at the same time. By default, as measured, or 1.
    #[arg(long, value_name = "CHATS", value_parser = clap::value_parser!(u32).range(1..=100))]
    pub(crate) concurrent_chats: Option<u32>,
    /// Also run a simulation, in which chats take longer if an agent has several.
    #[arg(long)]
    pub(crate) simulate: bool,
    /// Start of the measured period: a date, a time (RFC 3339), or a time before now.
    #[arg(long, value_name = "TIME", default_value = "7d")]
    pub(crate) from: String,
    /// End of the measured period. By default, now.
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<String>,
    /// Measure only this queue.
    #[arg(long)]
    pub(crate) queue: Option<String>,
    /// Time zone of dates and hours.
    #[arg(long, value_name = "ZONE", default_value = "UTC")]
    pub(crate) time_zone: String,
    /// Expected number of chats, instead of measuring. Needs --handling-time.
    #[arg(long, value_name = "CHATS", conflicts_with = "visits")]
    pub(crate) arrivals: Option<f64>,
    /// Expected number of visits to your website, instead of measuring. Needs --handling-time.
    #[arg(long, value_name = "VISITS")]
    pub(crate) visits: Option<f64>,
    /// Share of the visits that reach a page where visitors may have questions.
    #[arg(long, value_name = "SHARE", default_value = "100%", value_parser = parse_share)]
    pub(crate) interested_share: f64,
    /// Share of the interested visits in which the visitor opens a chat.
    #[arg(long, value_name = "SHARE", default_value = "2%", value_parser = parse_share)]
    pub(crate) chat_share: f64,
    /// Period in which the expected chats or visits arrive.
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = humantime::parse_duration)]
    pub(crate) period: Duration,
    /// Average length of a chat, for an agent who has --concurrent-chats chats.
    #[arg(long, value_name = "DURATION", value_parser = humantime::parse_duration)]
    pub(crate) handling_time: Option<Duration>,
    /// Average time after which visitors give up. By default, they never do.
    #[arg(long, value_name = "DURATION", value_parser = humantime::parse_duration)]
    pub(crate) patience: Option<Duration>,
}

/// Accepts `80%` or `0.8`.
fn parse_share(text: &str) -> Result<f64, String> {
    let (number, divisor) = match text.strip_suffix('%') {
        Some(percent) => (percent, 100.0),
        None => (text, 1.0),
    };
    let share = number.trim().parse::<f64>().map_err(|e| e.to_string())? / divisor;
    if (0.0..=1.0).contains(&share) { Ok(share) } else { Err("must be between 0% and 100%".into()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_a_percentage_or_a_fraction() {
        assert_eq!(["80%", "0.8", "100 %"].map(parse_share), [Ok(0.8), Ok(0.8), Ok(1.0)]);
        for bad in ["", "%", "80", "-1%", "NaN", "101%"] {
            assert!(parse_share(bad).is_err(), "{bad:?}");
        }
    }
}
