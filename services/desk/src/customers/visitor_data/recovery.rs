//! The jobs that finish the erasures that a crash has interrupted, and that repeat those that a
//! restore or a failover has undone.

use super::logged_erasures::{ErasedIds, LoggedErasure};
use super::pending_erasures::{ERASURES_PER_BATCH, log_failed_erasure};
use super::service::VisitorDataService;
use crate::access::audit;
use crate::access::removals::log_error;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::AuditId;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::erasure_log::ErasureLog;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Job;
use std::sync::Arc;
use std::time::Duration;

/// Time between two searches for erasures that a failure or a crash has left unfinished.
const RESUME_INTERVAL: Duration = Duration::from_secs(60);
/// Time between two questions which server the database is.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The job ends only if there is no log, and then has nothing to do.
const IDLE_INTERVAL: Duration = Duration::from_secs(3_600);

pub(super) fn pending_erasures_job(_: FeatureDeps, service: Arc<VisitorDataService>) -> Job {
    let resume = move || service.clone().resume_unfinished_work();
    Job::every("desk.pending_erasures", RESUME_INTERVAL, resume).starting_after(RESUME_INTERVAL)
}

impl VisitorDataService {
    async fn resume_unfinished_work(self: Arc<Self>) {
        if let Err(error) = self.resume_pending_removals().await {
            tracing::debug!(%error, "failed to list pending removals, retrying in a minute");
        }
        if let Err(error) = self.resume_pending_erasures().await {
            tracing::debug!(%error, "failed to list pending erasures, retrying in a minute");
        }
    }

    /// Tries every pending erasure once. Fails only if they cannot be listed.
    pub(super) async fn resume_pending_erasures(&self) -> Result<(), ApiError> {
        let marked = self.desk.store.list_customers_being_erased().await;
        for (site, record) in marked? {
            if let Err(error) = self.finish_customer_erasure(&site, &record).await {
                log_failed_erasure(&error.into());
            }
        }
        let mut after = None;
        loop {
            let batch =
                self.sessions.list_pending_erasures(after, ERASURES_PER_BATCH as u32).await?;
            let Some(last) = batch.last() else { return Ok(()) };
            after = Some(last.conversation);
            self.run_erasures_and_log_failure(&batch).await;
        }
    }

    async fn compare_log_when_due(self: Arc<Self>) {
        let Some(log) = &self.removals.files else { return };
        let schedule = &self.removals.schedule;
        let mut can_fail_over = true;
        loop {
            // While the database is away, this fails. Its next answer shows whether it is another.
            if can_fail_over && let Ok(run) = self.read_database_run().await {
                match run {
                    Some(run) => schedule.lock().note_database_run(run, self.clock.now()),
                    None => can_fail_over = false,
                }
            }

            let is_due = schedule.lock().begin_if_due(self.clock.now());
            if is_due {
                self.compare_and_report(log).await;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn compare_and_report(&self, log: &ErasureLog) {
        let compared = self.compare_with_log(log).await;
        let recorded = self.removals.record_missed_removals().await;
        let subject = HealthSubject {
            name: "erasure_log".into(),
            ..HealthSubject::of_server(HealthKind::Retention)
        };
        let Err(error) = compared.and(recorded) else {
            self.desk.staff_gate.open();
            let _again_at_the_next_comparison = self.desk.store.remove_health_entry(&subject).await;
            return;
        };

        let now = self.clock.now();
        self.removals.schedule.lock().note_failure(now);
        let is_expected = self.removals.schedule.lock().is_settling(now);
        if !is_expected {
            self.desk.store.report_failure(&subject, &error.to_string(), now).await;
        }
    }

    /// Completes both sides, so a new log gets all earlier erasures. A failure does not stop the
    /// other entries. Returns the first error.
    async fn compare_with_log(&self, log: &ErasureLog) -> Result<(), DeskError> {
        // The log is read first, because a running erasure writes its row first.
        let entries = log.list_entries().await.map_err(log_error)?;
        let mut result = self.removals.replay_lost_entries(log, &entries).await;
        let rows = self.removals.list_rows().await?;

        for &id in &entries {
            if !rows.contains_key(&id) {
                result = result.and(self.repeat_lost_erasure(log, id).await);
            }
        }
        for (id, is_done) in rows {
            if !entries.contains(&id) {
                result = result.and(self.removals.copy_row_to_log(log, id).await);
            }
            if !is_done {
                result = result.and(self.finish_logged_erasure(id).await);
            }
        }
        result
    }

    async fn repeat_lost_erasure(&self, log: &ErasureLog, id: AuditId) -> Result<(), DeskError> {
        let entry = log.read_entry(id).await.map_err(log_error)?;
        let erasure: LoggedErasure = serde_json::from_slice(&entry)
            .map_err(|error| log_error(format!("the entry {id} is damaged: {error}")))?;

        self.desk.write_audit_entry(erasure.audit.clone()).await?;
        let repetition = audit::repeated_erasure_audit_entry(&erasure.audit, self.clock.now());
        self.desk.write_audit_entry(repetition).await?;
        self.insert_logged_erasure(&erasure).await?;
        self.finish_logged_erasure(id).await
    }

    async fn finish_logged_erasure(&self, id: AuditId) -> Result<(), DeskError> {
        let LoggedErasure { audit, erased } = self.load_logged_erasure(id).await?;
        match erased {
            ErasedIds::Message { conversation, seq } => {
                self.remove_message_again(&audit.site, conversation, seq, audit.author.at).await?;
            }
            ErasedIds::Conversations { ids, visitors } => {
                self.erase_again(&audit.site, &ids, &visitors, audit.author.at).await?;
            }
        }
        self.mark_erasure_as_done(id).await
    }
}

pub(super) fn erasure_log_job(_: FeatureDeps, service: Arc<VisitorDataService>) -> Job {
    Job::every("desk.erasure_log", IDLE_INTERVAL, move || service.clone().compare_log_when_due())
}
