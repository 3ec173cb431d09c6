//! Finds the stored data of visitors. Erases it when a supervisor requests it, or when the site's
//! retention time is over. Logs must never contain such data. The audit log may contain only ids.

pub(crate) mod erasure;
mod pending_erasures;
pub(crate) mod removal;
mod retention;
#[cfg(test)]
mod room_tests;
mod selection;
#[cfg(test)]
mod tests;

use crate::error::DeskError;
use crate::service::DeskService;
use async_trait::async_trait;
use frontdesk_core::customers::{CustomerFacts, CustomerRecord};
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_proto::convert::customer_record_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, Clock, Sessions, VisitorData};
use frontdesk_store::attachments::AttachmentStore;
use std::sync::Arc;

/// Failures after which a list of deletions ends early, because the store may be unavailable.
const MAX_FAILURES: u32 = 10;

pub struct VisitorDataService {
    desk: Arc<DeskService>,
    sessions: Arc<dyn Sessions>,
    attachment_store: Arc<dyn AttachmentStore>,
    clock: Arc<dyn Clock>,
}

impl VisitorDataService {
    /// `sessions` owns the conversations of the sites in `desk`. `attachment_store` stores the
    /// contents of attachments.
    pub fn new(
        desk: Arc<DeskService>,
        sessions: Arc<dyn Sessions>,
        attachment_store: Arc<dyn AttachmentStore>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { desk, sessions, attachment_store, clock }
    }

    /// Erases expired data and continues unfinished erasures. Never returns. The task may be
    /// aborted at any time.
    pub async fn run_background_erasures(self: Arc<Self>) {
        tokio::join!(self.run_retention_checks(), self.resume_erasures_periodically());
    }

    async fn list_staff_comments(
        &self,
        site: &SiteId,
        record: &CustomerRecord,
        conversations: &[ConversationId],
    ) -> Result<Vec<v1::StaffComment>, DeskError> {
        let visitors = record.visitors.iter().map(|id| id.as_uuid());
        let targets = visitors.chain(conversations.iter().map(|id| id.as_uuid())).collect();
        let mut comments = self.desk.store.export_review_comments(site, conversations).await?;
        comments.extend(self.desk.store.export_room_links(site, &targets).await?);
        Ok(comments)
    }
}

#[async_trait]
impl VisitorData for VisitorDataService {
    async fn begin_customer_export(
        &self,
        site: &SiteId,
        customer_id: &str,
    ) -> Result<(v1::ExportCustomerPage, Vec<ConversationId>), ApiError> {
        let mut record = self.load_complete_customer(site, customer_id).await?;
        record.note.clear();
        let found = self.select_conversations(site, &record).await?;
        let mut kept_out_mails = Vec::new();
        for &visitor in &record.visitors {
            let mails = self.desk.store.list_kept_out_mails_of(site, visitor).await;
            kept_out_mails.extend(mails.map_err(DeskError::from)?);
        }
        let readable: Vec<_> =
            found.all.into_keys().filter(|id| !found.unreadable.contains(id)).collect();
        let first_page = v1::ExportCustomerPage {
            kept_out_mails,
            staff_comments: self.list_staff_comments(site, &record, &readable).await?,
            customer: Some(customer_record_to_proto(&record)),
            withheld_conversation_ids: found.unreadable.iter().map(ToString::to_string).collect(),
            ..Default::default()
        };
        Ok((first_page, readable))
    }

    async fn remove_unsent_message(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        seq: Seq,
    ) -> Result<(), ApiError> {
        Ok(self.remove_message(site, conversation, seq).await?)
    }

    async fn learn_customer_facts(
        &self,
        site: &SiteId,
        facts: CustomerFacts,
    ) -> Result<Option<CustomerRecord>, ApiError> {
        Ok(self.desk.store.learn_customer_facts(site, &facts).await.map_err(DeskError::from)?)
    }
}
