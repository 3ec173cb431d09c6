//! Decides how fast a site's waiting chats are offered while its gateways report late answers.
//!
//! An assignment costs more than any message, and begins the work of a whole chat. A chat that
//! waits costs almost nothing. Each report therefore cuts the rate of offers. The rate grows again
//! gradually, so that the visitors who have waited do not cause the next overload all at once. For
//! example, a site that made 20 offers a second makes 14 after a cut, and 28 five seconds later.
//!
//! Nothing here needs to survive a crash, because the gateways repeat their reports.

use crate::time::{Millis, Timestamp};

/// Offers a second. So few are not the cause of a delay, so a small site never waits.
const MIN_RATE: f64 = 5.0;
/// The first report only starts the count of offers, because the site's rate is not known before.
const FIRST_RATE: f64 = 500.0;
const RATE_AT_THE_END: f64 = 2.0 * FIRST_RATE;
const SHARE_LEFT_BY_CUT: f64 = 0.7;
/// All gateways report the same overload, and a cut needs time to show in their delays.
const TIME_BETWEEN_CUTS: Millis = Millis::from_secs(1);
const DOUBLING_SECONDS: f64 = 5.0;
/// The offers of this time are made together, so that they share their commits.
const BATCH_SECONDS: f64 = 0.5;

#[derive(Debug)]
pub struct OfferPace {
    cut_at: Timestamp,
    /// Offers a second.
    rate_after_cut: f64,
    offers_since_cut: usize,
    next_batch_at: Timestamp,
}

impl OfferPace {
    pub fn from_first_report(now: Timestamp) -> Self {
        Self { cut_at: now, rate_after_cut: FIRST_RATE, offers_since_cut: 0, next_batch_at: now }
    }

    pub fn record_report(&mut self, now: Timestamp) {
        if now < self.cut_at + TIME_BETWEEN_CUTS {
            return;
        }

        let actual_rate = self.offers_since_cut as f64 / self.seconds_since_cut(now);
        let rate = actual_rate.min(self.allowed_rate(now));
        self.rate_after_cut = (rate * SHARE_LEFT_BY_CUT).max(MIN_RATE);
        self.cut_at = now;
        self.offers_since_cut = 0;
    }

    /// Whether the site needs no pace any more. A clock that was set back also ends it.
    pub fn has_ended(&self, now: Timestamp) -> bool {
        self.allowed_rate(now) > RATE_AT_THE_END || self.cut_at.is_far_ahead_of(now)
    }

    pub fn next_batch_time(&self) -> Timestamp {
        self.next_batch_at
    }

    pub fn max_batch_size(&self, now: Timestamp) -> usize {
        (self.allowed_rate(now) * BATCH_SECONDS).ceil() as usize
    }

    pub fn count_batch(&mut self, offers: usize, now: Timestamp) {
        let millis = 1_000.0 * offers as f64 / self.allowed_rate(now);
        self.next_batch_at = now + Millis::new(millis as u64);
        self.offers_since_cut += offers;
    }

    fn allowed_rate(&self, now: Timestamp) -> f64 {
        self.rate_after_cut * (self.seconds_since_cut(now) / DOUBLING_SECONDS).exp2()
    }

    fn seconds_since_cut(&self, now: Timestamp) -> f64 {
        now.since(self.cut_at).to_duration().as_secs_f64()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_second(second: u64) -> Timestamp {
        Timestamp::from_millis(second * 1_000)
    }

    #[test]
    fn reports_of_many_gateways_cut_the_actual_rate_once() {
        let mut pace = OfferPace::from_first_report(at_second(0));
        pace.count_batch(41, at_second(0));

        (0..3).for_each(|_| pace.record_report(at_second(2)));

        assert_eq!(pace.max_batch_size(at_second(2)), 8);
        assert_eq!(pace.max_batch_size(at_second(7)), 15);
    }

    #[test]
    fn offers_never_stop_and_the_pace_ends_by_itself() {
        let mut pace = OfferPace::from_first_report(at_second(0));
        (1..=100).for_each(|second| pace.record_report(at_second(second)));

        pace.count_batch(5, at_second(100));

        assert_eq!(pace.next_batch_time(), at_second(101));
        assert_eq!(
            [0, 130, 140].map(|second| pace.has_ended(at_second(second))),
            [true, false, true]
        );
    }
}
