//! Writes rejected sign-ins to the audit log.
//!
//! Only the first rejection of a series is written, and only for existing accounts. Otherwise
//! anybody could fill the log, and Frontdesk never deletes its entries. The entry is written in the
//! background, so that the answer does not take longer for an existing account.

use super::SignIns;
use crate::audit::{self, SignInMethod, SignInRejectionReason};
use crate::sign_in::throttle;
use crate::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::limits::repeat_filter::RepeatFilter;
use frontdesk_desk_core::audit::AuditEntry;
use frontdesk_desk_core::site::AgentAccount;
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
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
/// Maximum number of accounts with a series: 400 KB of ids.
const MAX_REJECTION_SERIES: usize = 10_000;
/// Maximum number of entries that are written at the same time. The store accepts a thousand.
const MAX_CONCURRENT_WRITES: usize = 64;

struct RejectionSeries {
    started_at: Instant,
    filter: Mutex<RepeatFilter<AgentId>>,
}

#[derive(Default)]
pub(crate) struct RejectedSignInLog {
    series: Arc<RejectionSeries>,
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
    /// Ends a series after a successful sign-in.
    pub(crate) fn end_rejection_series(&self, account: AgentId) {
        self.series.filter.lock().end_series(&account);
    }

    fn spawn_write_task(&self, write_entry: impl Future<Output = ()> + Send + 'static) {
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

impl SignIns {
    /// Records a rejected sign-in.
    pub(crate) fn audit_rejected_sign_in(
        &self,
        account: AgentAccount,
        reason: SignInRejectionReason,
        method: &SignInMethod,
        origin: &SignInTimeAndAddress,
    ) {
        let entry = audit::rejected_sign_in_audit_entry(&account, reason, method, origin);
        let store = self.store.clone();
        let series = self.rejected_sign_in_log.series.clone();
        let write = async move { series.write_if_first(&store, account.id, entry).await };
        self.rejected_sign_in_log.spawn_write_task(write);
    }

    /// Records a sign-in that came too soon after failures, if the account exists. Also restores
    /// the account's known networks, which matter from now on.
    pub(crate) fn audit_throttled_sign_in(
        &self,
        site: SiteId,
        email: String,
        origin: SignInTimeAndAddress,
    ) {
        let store = self.store.clone();
        let series = self.rejected_sign_in_log.series.clone();
        let known_networks = self.known_networks.clone();
        self.rejected_sign_in_log.spawn_write_task(async move {
            match store.find_account_by_email(&site, &email).await {
                Ok(Some(account)) => {
                    let restored =
                        known_networks.restore_from_audit_log(&store, &account, origin.at);
                    if let Err(error) = restored.await {
                        tracing::warn!(
                            event = "sign_in.known_networks_failed",
                            %error,
                            "failed to read an account's earlier sign-ins, its owner may be delayed"
                        );
                    }

                    let entry = audit::rejected_sign_in_audit_entry(
                        &account,
                        SignInRejectionReason::TooManyFailures,
                        &SignInMethod::Password,
                        &origin,
                    );
                    series.write_if_first(&store, account.id, entry).await;
                }
                Ok(None) => {}
                Err(error) => warn_audit_write_failed(&error),
            }
        });
    }
}

impl RejectionSeries {
    async fn write_if_first(&self, store: &DeskStore, account: AgentId, entry: AuditEntry) {
        if !self.filter.lock().add_and_check_first(account, self.started_at.elapsed()) {
            return;
        }
        if let Err(error) = store.add_audit_entry(entry).await {
            // The next rejection is then written instead.
            self.filter.lock().end_series(&account);
            warn_audit_write_failed(&error);
        }
    }
}

fn warn_audit_write_failed(error: &DeskStoreError) {
    tracing::warn!(
        event = "sign_in.audit_failed",
        %error,
        "failed to record a rejected sign-in in the audit log"
    );
}
