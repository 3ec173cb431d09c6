//! Remembers which accounts have a series of rejected sign-ins, and runs the background writes of
//! `rejections`.

use super::throttle;
use crate::access::audit::SignInRejectionReason;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::AgentId;
use frontdesk_core::limits::repeat_filter::RepeatFilter;
use frontdesk_desk_core::access::audit::AuditEntry;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_runtime::tasks;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// A series ends after this time without a rejection. The failures of the login throttle are
/// cleared after the same time.
const SERIES_QUIET_PERIOD: Duration = throttle::FORGET_FAILURES_AFTER;
/// Maximum number of series: 400 KB of keys.
const MAX_REJECTION_SERIES: usize = 10_000;
/// Maximum number of entries that are written at the same time. The store accepts a thousand.
const MAX_CONCURRENT_WRITES: usize = 64;

/// Each reason has its own series, so that a wrong password cannot hide a later wrong code.
type SeriesKey = (AgentId, SignInRejectionReason);

pub(super) struct RejectionSeries {
    started_at: Instant,
    filter: Mutex<RepeatFilter<SeriesKey>>,
}

#[derive(Default)]
pub(crate) struct RejectedSignInLog {
    pub(super) series: Arc<RejectionSeries>,
    /// The tasks are aborted when the role stops.
    write_tasks: Mutex<JoinSet<()>>,
}

impl Default for RejectionSeries {
    fn default() -> Self {
        let filter = Mutex::new(RepeatFilter::new(SERIES_QUIET_PERIOD, MAX_REJECTION_SERIES));
        Self { started_at: Instant::now(), filter }
    }
}

impl RejectedSignInLog {
    /// Ends the account's series after a successful sign-in.
    pub(crate) fn end_rejection_series(&self, account: AgentId) {
        let mut filter = self.series.filter.lock();
        for reason in SignInRejectionReason::ALL {
            filter.end_series(&(account, reason));
        }
    }

    pub(super) fn spawn_write_task(&self, write_entry: impl Future<Output = ()> + Send + 'static) {
        let mut write_tasks = self.write_tasks.lock();
        while write_tasks.try_join_next().is_some() {}
        if write_tasks.len() < MAX_CONCURRENT_WRITES {
            tasks::spawn_in_set(&mut write_tasks, "desk.log_rejected_sign_in", write_entry);
        } else {
            tracing::warn!(
                event = "sign_in.audit_overloaded",
                "too many rejected sign-ins at once, did not record one of them in the audit log"
            );
        }
    }

    /// Waits until all entries are written.
    #[cfg(test)]
    pub(crate) async fn wait_for_writes(&self) {
        let write_tasks = std::mem::take(&mut *self.write_tasks.lock());
        write_tasks.join_all().await;
    }
}

impl RejectionSeries {
    pub(super) async fn write_if_first(
        &self,
        store: &DeskStore,
        key: SeriesKey,
        entry: AuditEntry,
    ) {
        if !self.filter.lock().add_and_check_first(key, self.started_at.elapsed()) {
            return;
        }
        if let Err(error) = store.add_audit_entry(entry).await {
            // The next rejection is then written instead.
            self.filter.lock().end_series(&key);
            warn_audit_write_failed(&error);
        }
    }
}

pub(super) fn warn_audit_write_failed(error: &DeskStoreError) {
    tracing::warn!(
        event = "sign_in.audit_failed",
        %error,
        "failed to record a rejected sign-in in the audit log"
    );
}
