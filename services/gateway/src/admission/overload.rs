//! Lets other work give way while Frontdesk answers late, in the steps that
//! `frontdesk_core::limits::start_throttle` explains. It must never hold up a message in a running
//! chat.

use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::start_throttle::{ArrivalStep, StartThrottle, TimedRequest};
use frontdesk_proto::client_errors::OVERLOADED_REASON;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::proposal_sender::MAX_RESERVATION_BATCHING;
use frontdesk_runtime::{FairTurns, TurnLimits};
use frontdesk_telemetry::{LogLimit, metric_catalog};
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// The TypeScript client sits out shorter times without telling the visitor.
const MIN_RETRY_AFTER: Duration = Duration::from_secs(4);
/// Those who are connected already try again sooner, so none of them waits long after a traffic
/// spike.
const MAX_WAIT_FOR_START: Duration = Duration::from_secs(10);
const MAX_WAIT_FOR_QUERY: Duration = Duration::from_secs(5);
/// At most 50 slowed queries start in a second, so more would wait too long.
const SLOW_QUERY_TURNS: TurnLimits =
    TurnLimits { slots: 1, slots_per_site: 1, waiting_callers: 250 };

pub(crate) struct OverloadGuard {
    started_at: Instant,
    throttle: Mutex<StartThrottle>,
    query_turns: FairTurns,
}

impl OverloadGuard {
    pub(crate) fn new(allowed_delay_ms: u32) -> Self {
        let throttle = StartThrottle::new(Duration::from_millis(allowed_delay_ms.into()));
        Self {
            started_at: Instant::now(),
            throttle: Mutex::new(throttle),
            query_turns: FairTurns::new(SLOW_QUERY_TURNS),
        }
    }

    pub(crate) fn check_capacity(&self, site: &SiteId, step: ArrivalStep) -> Result<(), ApiError> {
        static LOG_LIMIT: LogLimit = LogLimit::new();
        let wait = self.throttle.lock().find_wait(site, step, self.started_at.elapsed());
        let Some(wait) = wait else { return Ok(()) };

        metric_catalog::GATEWAY_TURNED_AWAY.increment(1);
        if let Some(skipped_lines) = LOG_LIMIT.admit_line() {
            tracing::warn!(
                event = "gateway.overloaded",
                %site,
                skipped_lines,
                "answers take too long, asking new visitors to try again later"
            );
        }
        let wait = if step == ArrivalStep::Start { wait.min(MAX_WAIT_FOR_START) } else { wait };
        let retry_after = wait.max(MIN_RETRY_AFTER).mul_f64(1.0 + rand::random::<f64>());
        Err(ApiError::Unavailable { reason: OVERLOADED_REASON.into(), retry_after })
    }

    pub(crate) fn must_shed_hints(&self) -> bool {
        self.throttle.lock().must_shed_hints(self.started_at.elapsed())
    }

    pub(crate) fn take_turn_to_slow_offers(&self, site: &SiteId) -> bool {
        self.throttle.lock().take_turn_to_slow_offers(site, self.started_at.elapsed())
    }

    /// `None` while lists need not slow down.
    pub(crate) fn find_query_interval(&self) -> Option<Duration> {
        self.throttle.lock().find_query_interval(self.started_at.elapsed())
    }

    /// Lets a list, a search or a report wait while messages are late. Sites take turns.
    pub(crate) async fn admit_query(&self, site: &SiteId) -> Result<(), ApiError> {
        let Some(interval) = self.find_query_interval() else { return Ok(()) };

        metric_catalog::GATEWAY_SLOWED_QUERIES.increment(1);
        let turn = timeout(MAX_WAIT_FOR_QUERY, self.query_turns.take_turn(Some(site))).await;
        let Ok(Ok(_turn)) = turn else {
            let reason = "the server is busy, and chats go first".into();
            return Err(ApiError::Unavailable { reason, retry_after: MIN_RETRY_AFTER });
        };
        sleep(interval).await;
        Ok(())
    }

    pub(crate) fn count_start(&self, site: &SiteId) {
        self.throttle.lock().count_start(site);
    }

    pub(crate) fn record_delay(&self, request: TimedRequest, delay: Duration) {
        // Batching is no sign of overload.
        let delay = match request {
            TimedRequest::AcceptOffer => delay.saturating_sub(MAX_RESERVATION_BATCHING),
            TimedRequest::Message | TimedRequest::Start => delay,
        };
        self.throttle.lock().record_delay(request, delay, self.started_at.elapsed());
    }

    pub(crate) async fn measure_request<T>(
        &self,
        request: TimedRequest,
        call: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        let began_at = Instant::now();
        let answer = call.await;
        // A client can cause quick errors at will, so only time-outs count.
        if answer.is_ok() || began_at.elapsed() > Duration::from_secs(1) {
            self.record_delay(request, began_at.elapsed());
        }
        answer
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::future::join_all;

    #[tokio::test(start_paused = true)]
    async fn batching_of_an_accepted_offer_does_not_count_as_delay() {
        for (delay_ms, is_slowed) in [(300, false), (500, true)] {
            let guard = OverloadGuard::new(100);

            guard.record_delay(TimedRequest::AcceptOffer, Duration::from_millis(delay_ms));

            let interval = guard.throttle.lock().find_query_interval(Duration::from_secs(2));
            assert_eq!(interval.is_some(), is_slowed, "{delay_ms} ms");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn late_messages_slow_down_the_site_with_many_queries() {
        let guard = OverloadGuard::new(100);
        let [busy, quiet] = ["busy", "quiet"].map(|name| name.parse::<SiteId>().unwrap());
        guard.record_delay(TimedRequest::Message, Duration::from_millis(80));
        sleep(Duration::from_millis(100)).await;

        let sites = std::iter::repeat_n(&busy, 200).chain([&quiet]);
        let answers = join_all(sites.map(|site| guard.admit_query(site))).await;

        assert!(answers[0].is_ok() && answers[199].is_err() && answers[200].is_ok());
    }
}
