//! Decides when Health warns of a token, a key or a certificate that will expire.
//!
//! The page shows a warning two weeks ahead. A push and an email are more intrusive, so they wait
//! for the last quarter of a short lifetime. For example, an administrator who has just created a
//! key for one day needs no email about it.

use frontdesk_core::time::{Millis, Timestamp};

const WARNING_PERIOD: Millis = Millis::from_mins(14 * 24 * 60);
const REMINDER_PERIOD: Millis = Millis::from_mins(24 * 60);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Expiry {
    pub at: Timestamp,
    /// From this time on, the administrators should be told.
    pub notice_at: Timestamp,
}

impl Expiry {
    /// For something whose lifetime is unknown.
    pub fn new(at: Timestamp) -> Self {
        Self { at, notice_at: at - WARNING_PERIOD }
    }

    /// ACME clients renew a certificate after two thirds of its lifetime, so one that reaches its
    /// notice has missed its renewal.
    pub fn of_lifetime(from: Timestamp, until: Timestamp) -> Self {
        let last_quarter = Millis::new(until.since(from).get() / 4);
        Self { at: until, notice_at: until - last_quarter.min(WARNING_PERIOD) }
    }

    pub fn is_near(self, now: Timestamp) -> bool {
        self.at <= now + WARNING_PERIOD
    }

    /// A notice from weeks ago is easily forgotten, so a reminder follows on the last day.
    pub fn is_last_day(self, now: Timestamp) -> bool {
        self.at <= now + REMINDER_PERIOD
    }

    /// Such as `2027-01-09 14:05 UTC`.
    pub fn format_date(self) -> String {
        let millis = i64::try_from(self.at.as_millis()).unwrap_or(i64::MAX);
        let time = jiff::Timestamp::from_millisecond(millis).unwrap_or(jiff::Timestamp::MAX);
        time.strftime("%Y-%m-%d %H:%M UTC").to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_day(day: u64) -> Timestamp {
        Timestamp::ZERO + Millis::from_mins(day * 24 * 60)
    }

    #[test]
    fn notice_comes_two_weeks_ahead_or_in_the_last_quarter() {
        let notice_at = |until| Expiry::of_lifetime(at_day(0), at_day(until)).notice_at;

        assert_eq!(notice_at(90), at_day(76));
        assert_eq!(notice_at(8), at_day(6));
    }
}
