//! Makes erasures outlast a restore. Each erasure is a row, and an entry in the erasure log outside
//! the database. An entry without its row means that the database is older, so the erasure is
//! repeated (`recovery`). Neither may hold more of a customer than ids. The same log has the
//! entries of `removals`.

use super::service::VisitorDataService;
use crate::shared::error::DeskError;
use frontdesk_core::ids::{AuditId, ConversationId, Seq, VisitorId};
use frontdesk_desk_core::access::audit::AuditEntry;
use frontdesk_desk_store::desk::{Row, as_json};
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
    pub(super) async fn log_erasure(&self, erasure: &LoggedErasure) -> Result<(), DeskError> {
        self.insert_logged_erasure(erasure).await?;
        self.removals.copy_row_now_or_later(erasure.audit.id).await;
        Ok(())
    }

    pub(super) async fn mark_erasure_as_done(&self, id: AuditId) -> Result<(), DeskError> {
        let update = sql!("UPDATE logged_erasures SET is_done = true WHERE id = $1", id);
        Ok(self.desk.store.execute(update).await?)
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

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(logged_erasure: LoggedErasure);
