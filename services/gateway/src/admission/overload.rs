//! Turns new visitors away while Frontdesk answers late. It must never refuse the staff, or a
//! request in a running chat.

use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::start_throttle::{ArrivalStep, StartThrottle, TimedRequest};
use frontdesk_proto::client_errors::OVERLOADED_REASON;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::{LogLimit, metric_catalog};
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// The TypeScript client sits out shorter times without telling the visitor.
const MIN_RETRY_AFTER: Duration = Duration::from_secs(4);
/// Those who are connected already try again sooner, so none of them waits long after a rush.
const MAX_WAIT_FOR_START: Duration = Duration::from_secs(10);

pub(crate) struct OverloadGuard {
    started_at: Instant,
    throttle: Mutex<StartThrottle>,
}

impl OverloadGuard {
    pub(crate) fn new(allowed_delay_ms: u32) -> Self {
        let throttle = StartThrottle::new(Duration::from_millis(allowed_delay_ms.into()));
        Self { started_at: Instant::now(), throttle: Mutex::new(throttle) }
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

    pub(crate) fn count_start(&self, site: &SiteId) {
        self.throttle.lock().count_start(site);
    }

    pub(crate) fn record_delay(&self, request: TimedRequest, delay: Duration) {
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
