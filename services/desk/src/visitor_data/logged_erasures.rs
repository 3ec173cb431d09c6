//! Makes erasures outlast a restore. Each erasure is a row, and an entry in the erasure log outside
//! the database. An entry without its row means that the database is older, so the erasure is
//! repeated. Neither may hold more of a customer than ids.

use super::VisitorDataService;
use crate::api::DeskContext;
use crate::audit;
use crate::error::DeskError;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{AuditId, ConversationId, Seq, VisitorId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::audit::AuditEntry;
use frontdesk_desk_core::health::HealthSubject;
use frontdesk_desk_store::desk::{Row, as_json};
use frontdesk_desk_store::erasure_log::ErasureLog;
use frontdesk_desk_store::sql;
use frontdesk_runtime::Job;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// A restore comes with a start, which compares at once. This interval covers a failover.
const COMPARISON_INTERVAL: Millis = Millis::from_mins(10);
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Serialize, Deserialize)]
pub(super) struct LoggedErasure {
    /// A restore loses it together with the erasure.
    pub(super) audit: AuditEntry,
    pub(super) erased: ErasedIds,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum ErasedIds {
    Message {
        conversation: ConversationId,
        seq: Seq,
    },
    /// `visitors` is empty if their customer stays.
    Conversations {
        ids: Vec<ConversationId>,
        visitors: Vec<VisitorId>,
    },
}

pub(super) fn erasure_log_job(_: DeskContext, service: Arc<VisitorDataService>) -> Job {
    Job::every("desk.erasure_log", RETRY_INTERVAL, move || service.clone().compare_log_if_due())
}

impl VisitorDataService {
    /// A log that is away does not hold up the erasure. It gets the entry later, and Health tells.
    pub(super) async fn log_erasure(&self, erasure: &LoggedErasure) -> Result<(), DeskError> {
        self.insert_logged_erasure(erasure).await?;
        if let Some(log) = &self.erasure_log
            && self.copy_row_to_log(log, erasure.audit.id).await.is_err()
        {
            *self.next_log_comparison.lock() = Timestamp::ZERO;
        }
        Ok(())
    }

    pub(super) async fn mark_erasure_as_done(&self, id: AuditId) -> Result<(), DeskError> {
        let update = sql!("UPDATE logged_erasures SET is_done = true WHERE id = $1", id);
        Ok(self.desk.store.execute(update).await?)
    }

    async fn compare_log_if_due(self: Arc<Self>) {
        let now = self.clock.now();
        let is_due = *self.next_log_comparison.lock() <= now;
        let Some(log) = self.erasure_log.as_ref().filter(|_| is_due) else { return };

        *self.next_log_comparison.lock() = now + COMPARISON_INTERVAL;
        let failure = self.compare_with_log(log).await.err().map(|error| error.to_string());
        let subject = HealthSubject {
            name: "erasure_log".into(),
            ..HealthSubject::of_server(HealthKind::Retention)
        };
        if let Some(words) = failure {
            *self.next_log_comparison.lock() = Timestamp::ZERO;
            self.desk.store.report_failure(&subject, &words, now).await;
        } else {
            let _again_at_the_next_comparison = self.desk.store.remove_health_entry(&subject).await;
        }
    }

    /// Completes both sides, so a new log gets all earlier erasures. A failure does not stop the
    /// other entries. Returns the first error.
    async fn compare_with_log(&self, log: &ErasureLog) -> Result<(), DeskError> {
        // The log is read first, because a running erasure writes its row first.
        let entries = log.list_entries().await.map_err(log_error)?;
        let select = sql!("SELECT id, is_done FROM logged_erasures").long_read();
        let rows: Vec<(AuditId, bool)> =
            self.desk.store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
        let rows = BTreeMap::from_iter(rows);

        let mut result = Ok(());
        for &id in &entries {
            if !rows.contains_key(&id) {
                result = result.and(self.repeat_lost_erasure(log, id).await);
            }
        }
        for (id, is_done) in rows {
            if !entries.contains(&id) {
                result = result.and(self.copy_row_to_log(log, id).await);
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

    async fn copy_row_to_log(&self, log: &ErasureLog, id: AuditId) -> Result<(), DeskError> {
        let entry = serde_json::to_vec(&self.load_logged_erasure(id).await?).map_err(log_error)?;
        log.write_entry(id, entry).await.map_err(log_error)
    }

    async fn insert_logged_erasure(&self, erasure: &LoggedErasure) -> Result<(), DeskError> {
        let insert = sql!(
            "INSERT INTO logged_erasures (id, is_done, erasure) VALUES ($1, false, $2)
            ON CONFLICT DO NOTHING",
            erasure.audit.id,
            as_json(erasure),
        );
        Ok(self.desk.store.execute(insert).await?)
    }

    async fn load_logged_erasure(&self, id: AuditId) -> Result<LoggedErasure, DeskError> {
        let select = sql!("SELECT erasure FROM logged_erasures WHERE id = $1", id);
        Ok(self.desk.store.fetch_one(select, Row::read_json).await?)
    }
}

fn log_error(error: impl std::fmt::Display) -> DeskError {
    DeskError::Unavailable(format!("cannot use desk.erasure_log: {error}"))
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(logged_erasure: LoggedErasure);
