//! Decides from a gateway's own delays which work must give way to the running chats. Nobody is
//! rejected while answers come in time, however many arrive.
//!
//! A desk is usually overloaded by something other than new visitors, for example by all workspaces
//! opening at nine. Rejecting visitors would not help then, because a chat lasts many minutes, so
//! the load would fall only long afterwards. As the delay grows, the gateway therefore gives up
//! other things first:
//!
//! 1. It drops hints, such as "is typing".
//! 2. It slows lists and reports down.
//! 3. It still takes every new chat, but asks `routing` to offer them more slowly (`offer_pace`),
//!    so visitors wait in their queue and see their place.
//! 4. If answers stay late nevertheless, it admits new chats only as fast as the delays allow.
//!
//! A traffic spike skips the third step, because taking all its starts would leave no time to serve
//! them. The last two steps never run together: slower offers would make room for more starts, and
//! the queue would grow while ever fewer chats are served.
//!
//! A gateway that has just started knows no usual rate, so for about half a minute it takes any
//! high rate for a spike.

use crate::ids::SiteId;
use std::collections::BTreeMap;
use std::time::Duration;

/// The rate is adjusted this often.
const WINDOW: Duration = Duration::from_millis(100);
const MAX_SAMPLES_PER_WINDOW: usize = 256;
/// Throttling needs this many windows with late answers. Fewer may be one slow commit.
const LATE_WINDOWS_TO_BEGIN: u32 = 4;
/// Slower lists get this long to help, before new visitors must wait longer in their queue.
const PATIENCE_BEFORE_SLOW_OFFERS: Duration = Duration::from_secs(2);
/// Between two requests to slow down the offers of a site.
const SLOW_OFFERS_INTERVAL: Duration = Duration::from_secs(1);
/// Without a spike, new visitors are not the likely cause. The other steps get this long to help.
const PATIENCE_WITHOUT_SPIKE: Duration = Duration::from_secs(60);
/// At so many times the allowed delay, requests will soon time out, so the patience is shorter.
const STALLED_LATENESS: f64 = 10.0;
const PATIENCE_WHILE_STALLED: Duration = Duration::from_secs(5);
/// Hints give way above this part of the allowed delay.
const LATENESS_TO_SHED_HINTS: f64 = 0.3;
/// A dropped hint does not come back, so the few slow steps of one chat must not be enough.
const SLOW_WINDOWS_TO_SHED_HINTS: u32 = 10;
/// Lists and reports slow down above this part of the allowed delay.
const LATENESS_TO_SLOW_QUERIES: f64 = 0.4;
/// Hints and queries give way for this long, or the load that they cause would return at once.
const GIVE_WAY_TIME: Duration = Duration::from_secs(2);
/// The time between two queries at the allowed delay. It grows with the delay, up to fourfold.
const QUERY_INTERVAL: Duration = Duration::from_millis(50);
/// Throttling begins at the rate of this time. A chat costs most after its start, so the first
/// second of a traffic spike says too little about what fits.
const RECENT_SECONDS: f64 = 8.0;
/// The usual rate is that of a whole chat's length, because the running chats have started at it.
const USUAL_SECONDS: f64 = 720.0;
/// A new gateway assumes that nobody has come for this long before its start.
const ASSUMED_QUIET_SECONDS: f64 = 30.0;
/// Throttling ends when nobody has been rejected for this long.
const CALM_TIME_TO_END: Duration = Duration::from_secs(3);
/// Each site may always start chats at this rate, and `FREE_STARTS` at once. So few are not the
/// cause of a delay, and one site's traffic spike must not close the others.
const FREE_STARTS_PER_SECOND: f64 = 2.0;
const FREE_STARTS: f64 = 50.0;
/// A longer delay is never taken for the normal speed of a slow disk.
const MAX_QUIET_DELAY: Duration = Duration::from_millis(100);
const MAX_RETRY_AFTER: Duration = Duration::from_secs(30);

/// A request whose delay is measured. None of them waits for a person or for the desk.
#[derive(Debug, Clone, Copy)]
pub enum TimedRequest {
    Message,
    Start,
    AcceptOffer,
}

/// How many times the delay of a message each `TimedRequest` may take.
const DELAY_FACTORS: [u32; 3] = [1, 4, 4];
/// A gateway without running chats cannot see how its starts delay those of other gateways.
const DELAY_FACTORS_WITHOUT_MESSAGES: [u32; 3] = [1, 2, 4];
/// A gateway has running chats for this long after a message.
const RUNNING_CHAT_TIME: Duration = Duration::from_secs(3);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ArrivalStep {
    /// A new visitor asks for a token. A rejection is cheapest here.
    Token,
    Start,
}

/// All times count from the gateway's start.
#[derive(Debug, Default)]
pub struct StartThrottle {
    allowed_delay: Duration,
    /// The delay of a message while few visitors arrive.
    quiet_delay: Duration,
    has_running_chats_until: Duration,
    window_began_at: Duration,
    delays: [Vec<Duration>; 3],
    /// Each median of the last window, divided by what is allowed for it.
    lateness: [f64; 3],
    /// Windows with late answers since `in_time_at`.
    late_windows: u32,
    in_time_at: Duration,
    /// The last time at which the lateness was at most `STALLED_LATENESS`.
    moving_at: Duration,
    /// Windows whose answers were slow enough to shed hints, since all delays were last shorter.
    slow_windows: u32,
    hints_are_shed_until: Duration,
    queries_are_slow_until: Duration,
    /// The sites whose offers were slowed within `SLOW_OFFERS_INTERVAL`, with the time.
    offers_slowed_at: BTreeMap<SiteId, Duration>,
    /// Starts a second, averaged over `usual_rate_seconds`.
    usual_rate: f64,
    /// Starts a second, averaged over about `RECENT_SECONDS`.
    recent_rate: f64,
    /// Starts a second. `None` while everybody is admitted.
    allowed_rate: Option<f64>,
    /// Starts that may follow now. Visitors who have a token may overdraw it.
    credit: f64,
    last_rejection_at: Duration,
    /// When there is room for all who were rejected.
    backlog_ends_at: Duration,
    /// An entry lasts at most 25 s after its site's last start.
    used_free_starts: BTreeMap<SiteId, f64>,
    updated_at: Duration,
}

impl StartThrottle {
    /// Keeps the median delay of a message near `allowed_delay`. Zero admits everybody.
    pub fn new(allowed_delay: Duration) -> Self {
        Self { allowed_delay, ..Self::default() }
    }

    pub fn record_delay(&mut self, request: TimedRequest, delay: Duration, now: Duration) {
        self.advance_to(now);
        let delays = &mut self.delays[request as usize];
        if delays.len() < MAX_SAMPLES_PER_WINDOW && !self.allowed_delay.is_zero() {
            delays.push(delay);
        }
    }

    /// `None` if the visitor may go on. Only `count_start` uses up room, so tokens cannot.
    pub fn find_wait(
        &mut self,
        site: &SiteId,
        step: ArrivalStep,
        now: Duration,
    ) -> Option<Duration> {
        self.advance_to(now);
        let rate = self.allowed_rate?;
        let overdraft = if step == ArrivalStep::Start { 5.0 + rate / 2.0 } else { 0.0 };
        let is_free = self.used_free_starts.get(site).is_none_or(|used| used + 1.0 <= FREE_STARTS);
        if is_free || self.credit + overdraft > 0.0 {
            return None;
        }
        let wait = self.backlog_ends_at.saturating_sub(now) + Duration::from_secs_f64(1.0 / rate);
        let wait = wait.min(MAX_RETRY_AFTER);
        (self.last_rejection_at, self.backlog_ends_at) = (now, now + wait);
        Some(wait)
    }

    /// The time between two lists or reports of all sites. `None` while they need not wait.
    pub fn find_query_interval(&mut self, now: Duration) -> Option<Duration> {
        self.advance_to(now);
        let lateness = self.worst_lateness().clamp(LATENESS_TO_SLOW_QUERIES, 4.0);
        (now < self.queries_are_slow_until).then(|| QUERY_INTERVAL.mul_f64(lateness))
    }

    pub fn must_shed_hints(&mut self, now: Duration) -> bool {
        self.advance_to(now);
        now < self.hints_are_shed_until
    }

    /// Whether to ask `routing` now for slower offers. It is true once a second for each site.
    pub fn take_turn_to_slow_offers(&mut self, site: &SiteId, now: Duration) -> bool {
        self.advance_to(now);
        let is_due = self.allowed_rate.is_none()
            && self.late_windows >= LATE_WINDOWS_TO_BEGIN
            && now > self.in_time_at + PATIENCE_BEFORE_SLOW_OFFERS
            && !self.offers_slowed_at.contains_key(site);
        if is_due {
            self.offers_slowed_at.insert(site.clone(), now);
        }
        is_due
    }

    pub fn count_start(&mut self, site: &SiteId) {
        self.usual_rate += 1.0 / self.usual_rate_seconds();
        self.recent_rate += 1.0 / RECENT_SECONDS;
        match self.used_free_starts.entry(site.clone()).or_default() {
            used if *used + 1.0 <= FREE_STARTS => *used += 1.0,
            _ => self.credit -= 1.0,
        }
    }

    fn usual_rate_seconds(&self) -> f64 {
        (self.updated_at.as_secs_f64() + ASSUMED_QUIET_SECONDS).min(USUAL_SECONDS)
    }

    fn advance_to(&mut self, now: Duration) {
        let seconds = now.saturating_sub(self.updated_at).as_secs_f64();
        self.updated_at = self.updated_at.max(now);
        // Lateness brakes at once, so that queues drain. The allowed rate follows slowly.
        self.credit = self.allowed_rate.map_or(0.0, |rate| {
            let earned = seconds * rate / self.worst_lateness().max(1.0).powi(2);
            (self.credit + earned).min(2.0 + rate / 20.0)
        });
        let length = now.saturating_sub(self.window_began_at);
        if length < WINDOW {
            return;
        }

        self.window_began_at = now;
        self.usual_rate *= (-length.as_secs_f64() / self.usual_rate_seconds()).exp();
        self.recent_rate *= (-length.as_secs_f64() / RECENT_SECONDS).exp();
        self.used_free_starts.retain(|_, used| {
            *used -= FREE_STARTS_PER_SECOND * length.as_secs_f64();
            *used > 0.0
        });
        self.offers_slowed_at.retain(|_, at| now < *at + SLOW_OFFERS_INTERVAL);

        let new_lateness = self.measure_lateness(length, now);
        if new_lateness > 1.0 {
            self.late_windows = self.late_windows.saturating_add(1);
        }

        self.shed_hints_if_late(new_lateness, now);
        if self.is_slow(self.worst_lateness(), LATENESS_TO_SLOW_QUERIES) {
            self.queries_are_slow_until = now + GIVE_WAY_TIME;
        }
        self.adjust_allowed_rate(now);
    }

    /// Returns the worst lateness of this window's own answers. A fading finding must not count as
    /// another window, or one slow answer would do.
    fn measure_lateness(&mut self, window: Duration, now: Duration) -> f64 {
        let medians = std::mem::take(&mut self.delays).map(|mut delays| {
            delays.sort_unstable();
            delays.get(delays.len() / 2).copied()
        });
        if let Some(median) = medians[TimedRequest::Message as usize] {
            let is_quiet = self.recent_rate < 3.0 * FREE_STARTS_PER_SECOND;
            let raised = self.quiet_delay + Duration::from_millis(is_quiet.into());
            self.quiet_delay = median.min(raised).min(MAX_QUIET_DELAY);
            self.has_running_chats_until = now + RUNNING_CHAT_TIME;
        }

        let has_running_chats = now < self.has_running_chats_until;
        let factors =
            if has_running_chats { DELAY_FACTORS } else { DELAY_FACTORS_WITHOUT_MESSAGES };
        let allowed = self.allowed_delay_on_this_disk();
        for (kind, lateness) in self.lateness.iter_mut().enumerate() {
            *lateness = match medians[kind].filter(|_| window < CALM_TIME_TO_END) {
                Some(median) => median.div_duration_f64(allowed * factors[kind]),
                // Without recent answers nothing is known, and the last finding fades.
                None => *lateness * (-window.as_secs_f64()).exp(),
            };
        }

        let kinds = medians.iter().zip(self.lateness);
        kinds.filter_map(|(median, lateness)| median.map(|_| lateness)).fold(0.0, f64::max)
    }

    fn allowed_delay_on_this_disk(&self) -> Duration {
        self.allowed_delay.max(2 * self.quiet_delay)
    }

    /// The normal delay of a slow disk does not count.
    fn is_slow(&self, lateness: f64, part_of_allowed_delay: f64) -> bool {
        let delay = self.allowed_delay_on_this_disk().mul_f64(lateness);
        lateness > part_of_allowed_delay && delay > self.quiet_delay.mul_f64(1.5)
    }

    fn shed_hints_if_late(&mut self, new_lateness: f64, now: Duration) {
        if self.is_slow(new_lateness, LATENESS_TO_SHED_HINTS) {
            self.slow_windows = self.slow_windows.saturating_add(1);
            if self.slow_windows >= SLOW_WINDOWS_TO_SHED_HINTS {
                self.hints_are_shed_until = now + GIVE_WAY_TIME;
            }
        } else if !self.is_slow(self.worst_lateness(), LATENESS_TO_SHED_HINTS) {
            self.slow_windows = 0;
        }
    }

    fn must_begin_throttling(&self, now: Duration) -> bool {
        // The factor covers the visitors of another gateway that has died, and the constant covers
        // the chance variation of a low rate.
        let is_spike = self.recent_rate > 2.0 * self.usual_rate + 5.0;
        let is_patience_over = now > self.in_time_at + PATIENCE_WITHOUT_SPIKE
            || now > self.moving_at + PATIENCE_WHILE_STALLED;
        self.late_windows >= LATE_WINDOWS_TO_BEGIN && (is_spike || is_patience_over)
    }

    fn worst_lateness(&self) -> f64 {
        self.lateness.into_iter().fold(0.0, f64::max)
    }

    fn adjust_allowed_rate(&mut self, now: Duration) {
        let lateness = self.worst_lateness();
        let is_late = lateness > 1.0;
        if !is_late {
            self.late_windows = 0;
            self.in_time_at = now;
        }
        if lateness <= STALLED_LATENESS {
            self.moving_at = now;
        }

        let rate = match self.allowed_rate {
            None => self.must_begin_throttling(now).then_some(self.recent_rate),
            Some(_) if !is_late && now > self.last_rejection_at + CALM_TIME_TO_END => None,
            Some(rate) if is_late => Some(rate - 0.02 * rate * (lateness - 1.0).min(1.0)),
            // The constant lets a low rate recover in seconds.
            Some(rate) => Some(rate + (0.03 * rate + 0.3) * (1.0 - lateness)),
        };
        self.allowed_rate = rate.map(|rate| rate.max(1.0));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A server that does 1 ms of work in each millisecond. A chat costs 4 ms, so 250 fit a second.
    struct ModelServer {
        throttle: StartThrottle,
        now: Duration,
        backlog_ms: u64,
        disk_ms: u64,
    }

    impl ModelServer {
        fn new(disk_ms: u64) -> Self {
            let throttle = StartThrottle::new(Duration::from_millis(30));
            Self { throttle, now: Duration::ZERO, backlog_ms: 0, disk_ms }
        }

        /// Returns the starts a second, and the longest backlog.
        fn run_arrivals(&mut self, site: &str, per_second: u64, seconds: u64) -> (u64, u64) {
            let site = site.parse().unwrap();
            let mut starts = 0;
            let mut longest = 0;
            for ms in 0..seconds * 1_000 {
                self.now += Duration::from_millis(1);
                let delay = Duration::from_millis(self.disk_ms + self.backlog_ms);
                self.throttle.record_delay(TimedRequest::Message, delay, self.now);
                if ms * per_second % 1_000 < per_second
                    && self.throttle.find_wait(&site, ArrivalStep::Token, self.now).is_none()
                {
                    self.throttle.count_start(&site);
                    (starts, self.backlog_ms) = (starts + 1, self.backlog_ms + 4);
                }
                self.backlog_ms = self.backlog_ms.saturating_sub(1);
                longest = longest.max(self.backlog_ms);
            }
            (starts / seconds, longest)
        }
    }

    #[test]
    fn spike_is_served_at_capacity_and_leaves_no_trace() {
        for (disk_ms, max_backlog_ms) in [(5, 90), (60, 120)] {
            let mut server = ModelServer::new(disk_ms);
            server.run_arrivals("shop", 1, 10);
            server.run_arrivals("shop", 750, 10);
            let (rate, backlog_ms) = server.run_arrivals("shop", 750, 60);
            assert!(rate > 225 && backlog_ms < max_backlog_ms, "{rate}/s, {backlog_ms} ms");
            server.run_arrivals("shop", 200, 5);
            assert_eq!(server.throttle.allowed_rate, None);
        }
    }

    #[test]
    fn few_visitors_get_in_at_any_delay_and_beside_a_spike() {
        let mut server = ModelServer::new(2_000);
        assert!(server.run_arrivals("shop", 750, 60).0 < 20);
        assert_eq!(server.run_arrivals("other", 40, 1).0, 40);
        assert_eq!(server.run_arrivals("other", 2, 60).0, 2);
    }

    #[test]
    fn usual_arrivals_are_turned_away_only_after_all_other_steps() {
        let mut server = ModelServer::new(5);
        let site: SiteId = "shop".parse().unwrap();
        let mut steps_after = |disk_ms, seconds| {
            server.disk_ms = disk_ms;
            server.run_arrivals("shop", 28, seconds);
            let now = server.now;
            [
                server.throttle.must_shed_hints(now),
                server.throttle.find_query_interval(now).is_some(),
                // The second request within a second must get no turn.
                server.throttle.take_turn_to_slow_offers(&site, now)
                    && !server.throttle.take_turn_to_slow_offers(&site, now),
                server.throttle.allowed_rate.is_some(),
            ]
        };

        assert_eq!(steps_after(5, 60), [false, false, false, false]);
        assert_eq!(steps_after(11, 5), [true, false, false, false]);
        assert_eq!(steps_after(20, 5), [true, true, false, false]);
        assert_eq!(steps_after(200, 3), [true, true, true, false]);
        assert_eq!(steps_after(200, 55), [true, true, true, false]);
        assert_eq!(steps_after(200, 5), [true, true, false, true]);
        assert_eq!(steps_after(5, 20), [false, false, false, false]);
    }

    #[test]
    fn visitors_of_a_dead_gateway_are_no_spike_but_three_times_as_many_are() {
        for (per_second, is_spike) in [(56, false), (84, true)] {
            let mut server = ModelServer::new(5);
            server.run_arrivals("shop", 28, 600);

            server.disk_ms = 200;
            server.run_arrivals("shop", per_second, 15);

            assert_eq!(server.throttle.allowed_rate.is_some(), is_spike, "{per_second}/s");
        }
    }

    #[test]
    fn stalled_server_turns_usual_arrivals_away_within_seconds() {
        let mut server = ModelServer::new(5);
        server.run_arrivals("shop", 28, 30);
        assert_eq!(server.throttle.find_query_interval(server.now), None);

        server.disk_ms = 500;
        assert_eq!(server.run_arrivals("shop", 28, 4).0, 28);
        assert_eq!(server.throttle.find_query_interval(server.now), Some(4 * QUERY_INTERVAL));
        assert!(server.run_arrivals("shop", 28, 4).0 < 28);

        server.disk_ms = 5;
        server.run_arrivals("shop", 28, 3);
        assert_eq!(server.throttle.find_query_interval(server.now), None);
    }

    #[test]
    fn gateway_without_running_chats_allows_starts_less_delay() {
        for has_running_chats in [true, false] {
            let mut throttle = StartThrottle::new(Duration::from_millis(100));
            let site = "shop".parse().unwrap();

            for now in (0..2_000).step_by(5).map(Duration::from_millis) {
                if has_running_chats {
                    throttle.record_delay(TimedRequest::Message, Duration::from_millis(5), now);
                }
                throttle.record_delay(TimedRequest::Start, Duration::from_millis(300), now);
                throttle.count_start(&site);
            }

            assert_eq!(throttle.allowed_rate.is_none(), has_running_chats);
        }
    }

    #[test]
    fn one_slow_answer_turns_nobody_away() {
        let mut throttle = StartThrottle::new(Duration::from_millis(30));
        let site = "shop".parse().unwrap();

        throttle.record_delay(TimedRequest::Start, Duration::from_secs(3), Duration::ZERO);

        for now in (0..3_000).map(Duration::from_millis) {
            throttle.record_delay(TimedRequest::Message, Duration::from_millis(1), now);
            assert_eq!(throttle.find_wait(&site, ArrivalStep::Token, now), None);
            assert!(!throttle.must_shed_hints(now));
            assert!(!throttle.take_turn_to_slow_offers(&site, now));
            throttle.count_start(&site);
        }
    }
}
