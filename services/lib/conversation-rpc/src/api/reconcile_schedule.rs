//! Decides when `queueing` and `routing` compare their memory with the open conversations.
//!
//! Both roles keep a picture of the live chats, which `sessions` keeps current by pushing each
//! change. A comparison reads all those chats again, so its cost grows with the team, and it should
//! run only when the picture may be wrong. That is the case after a takeover, because the new owner
//! knows nothing, and after a gap, which `sessions` reports when a push may have been lost.
//!
//! One comparison is not always enough. For example, a former owner may finish its last assignment
//! just after the new one has read the list, and only two lists in a row prove that the journal has
//! lost events. A takeover or a gap therefore leaves a doubt, and a doubt causes one more comparison
//! after 10 s. When nothing has happened, only a slow audit runs, which should find nothing.
//!
//! Nothing here is stored, because every start begins like a takeover.

use frontdesk_conversation::ConversationSummary;
use frontdesk_core::time::Timestamp;
use frontdesk_telemetry::WorkCause;
use std::time::Duration;
use tokio::time::Instant;

/// Leaves time for the steps that were on their way when the doubt arose.
const DOUBT_DELAY: Duration = Duration::from_secs(10);
/// After a comparison, the reconciler rests for this many times its duration. Gaps are most frequent
/// under overload, when comparisons must not add much to it.
const REST_FACTOR: u32 = 5;
/// The shortest rest, and the pause after a failure.
const MIN_REST: Duration = Duration::from_secs(1);

/// The reason for a comparison, from the least to the most urgent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReconcileCause {
    /// Nothing is known to be wrong.
    Audit,
    /// A step has failed, or an earlier comparison may have come too early.
    Doubt,
    /// Changes may have been lost.
    Gap,
    /// The role has started or has got new shards. Their sites wait for this comparison.
    Takeover,
}

impl ReconcileCause {
    /// Whether the comparison must read all open conversations at once, and not in parts.
    pub fn needs_whole_list(self) -> bool {
        self >= Self::Gap
    }

    /// An audit and a doubt wait for a timer, so metrics count them as periodic.
    pub fn to_work_cause(self) -> WorkCause {
        WorkCause::periodic_if(!self.needs_whole_list())
    }
}

/// Whether the push for a listed live chat should have arrived. A list may be ahead of a recent push,
/// which is then no loss.
pub fn is_push_overdue(listed: &ConversationSummary, now: Timestamp) -> bool {
    listed.phase.is_live() && now.since(listed.last_event_at).to_duration() > DOUBT_DELAY
}

#[derive(Debug)]
pub struct ReconcileSchedule {
    audit_interval: Duration,
    /// The most urgent reason for the next comparison.
    next_cause: ReconcileCause,
    due_at: Instant,
    rests_until: Instant,
    /// The cause and the start of the running comparison.
    running: Option<(ReconcileCause, Instant)>,
}

impl ReconcileSchedule {
    /// The first comparison is due at once.
    pub fn new(audit_interval: Duration) -> Self {
        let now = Instant::now();
        let next_cause = ReconcileCause::Takeover;
        Self { audit_interval, next_cause, due_at: now, rests_until: now, running: None }
    }

    /// A running comparison does not count, because it may have read too early.
    pub fn request_comparison(&mut self, cause: ReconcileCause) {
        let delay = if cause.needs_whole_list() { Duration::ZERO } else { DOUBT_DELAY };
        self.due_at = self.due_at.min(Instant::now() + delay);
        self.next_cause = self.next_cause.max(cause);
    }

    pub fn is_takeover_pending(&self) -> bool {
        self.next_cause == ReconcileCause::Takeover
    }

    pub fn is_running(&self) -> bool {
        self.running.is_some()
    }

    pub fn next_start(&self) -> Instant {
        if self.is_takeover_pending() { self.due_at } else { self.due_at.max(self.rests_until) }
    }

    pub fn begin_comparison(&mut self) -> ReconcileCause {
        let now = Instant::now();
        let cause = std::mem::replace(&mut self.next_cause, ReconcileCause::Audit);
        self.due_at = now + self.audit_interval;
        self.running = Some((cause, now));
        cause
    }

    /// Returns the cause of the comparison. `is_complete` is false if it has read only a part of a
    /// long list, which the next one continues.
    pub fn finish_comparison(&mut self, is_complete: bool) -> ReconcileCause {
        let (cause, started_at) = self.take_running();
        self.rests_until = Instant::now() + (started_at.elapsed() * REST_FACTOR).max(MIN_REST);

        if cause.needs_whole_list() {
            self.request_comparison(ReconcileCause::Doubt);
        } else if !is_complete {
            self.request_comparison(cause);
        }
        cause
    }

    /// The comparison has failed, so it is repeated after a pause.
    pub fn retry_comparison(&mut self) {
        let (cause, _) = self.take_running();
        self.next_cause = self.next_cause.max(cause);
        self.due_at = Instant::now() + MIN_REST;
        self.rests_until = self.due_at;
    }

    fn take_running(&mut self) -> (ReconcileCause, Instant) {
        self.running.take().unwrap_or((ReconcileCause::Audit, Instant::now()))
    }
}

#[cfg(test)]
mod tests {
    use super::ReconcileCause::{Audit, Doubt, Gap, Takeover};
    use super::*;
    use tokio::time::{sleep, sleep_until};

    /// Waits for the next comparison and begins it. Returns the seconds of the wait, and the cause.
    async fn begin_next(schedule: &mut ReconcileSchedule) -> (u64, ReconcileCause) {
        let waiting_since = Instant::now();
        sleep_until(schedule.next_start()).await;
        (waiting_since.elapsed().as_secs(), schedule.begin_comparison())
    }

    #[tokio::test(start_paused = true)]
    async fn start_is_followed_by_one_more_comparison_and_then_by_audits() {
        let mut schedule = ReconcileSchedule::new(Duration::from_secs(60));

        for (expected, is_complete) in [
            ((0, Takeover), true),
            ((10, Doubt), true),
            ((60, Audit), false),
            ((10, Audit), true),
            ((60, Audit), true),
        ] {
            assert_eq!(begin_next(&mut schedule).await, expected);
            schedule.finish_comparison(is_complete);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn gap_during_a_slow_comparison_waits_for_the_rest_but_a_takeover_does_not() {
        for (cause, seconds) in [(Gap, 5), (Takeover, 0)] {
            let mut schedule = ReconcileSchedule::new(Duration::from_secs(60));
            schedule.begin_comparison();

            schedule.request_comparison(cause);
            sleep(Duration::from_secs(1)).await;
            schedule.finish_comparison(true);

            assert_eq!(begin_next(&mut schedule).await, (seconds, cause));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn failed_comparison_keeps_its_cause() {
        let mut schedule = ReconcileSchedule::new(Duration::from_secs(60));
        schedule.begin_comparison();

        schedule.retry_comparison();

        assert_eq!(begin_next(&mut schedule).await, (1, Takeover));
    }
}
