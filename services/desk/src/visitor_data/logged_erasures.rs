//! Makes erasures outlast a restore. Each erasure is a row, and an entry in the erasure log outside
//! the database. An entry without its row means that the database is older, so the erasure is
//! repeated (`recovery`). Neither may hold more of a customer than ids.

use super::service::VisitorDataService;
use crate::error::DeskError;
use frontdesk_core::ids::{AuditId, ConversationId, Seq, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::audit::AuditEntry;
use frontdesk_desk_store::desk::{Row, as_json};
use frontdesk_desk_store::erasure_log::ErasureLog;
use frontdesk_desk_store::sql;
use serde::{Deserialize, Serialize};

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

    pub(super) async fn copy_row_to_log(
        &self,
        log: &ErasureLog,
        id: AuditId,
    ) -> Result<(), DeskError> {
        let entry = serde_json::to_vec(&self.load_logged_erasure(id).await?).map_err(log_error)?;
        log.write_entry(id, entry).await.map_err(log_error)
    }

    pub(super) async fn insert_logged_erasure(
        &self,
        erasure: &LoggedErasure,
    ) -> Result<(), DeskError> {
        let insert = sql!(
            "INSERT INTO logged_erasures (id, is_done, erasure) VALUES ($1, false, $2)
            ON CONFLICT DO NOTHING",
            erasure.audit.id,
            as_json(erasure),
        );
        Ok(self.desk.store.execute(insert).await?)
    }

    pub(super) async fn load_logged_erasure(
        &self,
        id: AuditId,
    ) -> Result<LoggedErasure, DeskError> {
        let select = sql!("SELECT erasure FROM logged_erasures WHERE id = $1", id);
        Ok(self.desk.store.fetch_one(select, Row::read_json).await?)
    }
}

pub(super) fn log_error(error: impl std::fmt::Display) -> DeskError {
    DeskError::Unavailable(format!("cannot use desk.erasure_log: {error}"))
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(logged_erasure: LoggedErasure);
