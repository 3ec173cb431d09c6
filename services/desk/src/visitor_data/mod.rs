//! Finds the stored data of visitors. Erases it when a supervisor requests it, or when the site's
//! retention time is over. Logs must never contain such data. The audit log may contain only ids.

mod erasure;
mod pending_erasures;
mod removal;
mod retention;
mod selection;
#[cfg(test)]
mod tests;

use crate::api::DeskContext;
use crate::error::DeskError;
use crate::feature::Feature;
use crate::state::DeskState;
use async_trait::async_trait;
use frontdesk_core::customers::{CustomerFacts, CustomerRecord};
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_proto::convert::customer_record_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, Sessions, VisitorData};
use frontdesk_runtime::clock::Clock;
use frontdesk_store::attachments::AttachmentStore;
use frontdesk_store::desk::{
    DataErasure, ErasureTarget, ExportedCustomer, FeatureTables, PersonalData, PersonalDataCatalog,
};
use frontdesk_store::schema;
use std::sync::Arc;

pub(crate) const FEATURE: Feature<VisitorDataService> = Feature {
    tables: FeatureTables { schema: Some(schema!("visitor_data")), personal_data: PERSONAL_DATA },
    handlers: &[erasure::add_handlers, removal::add_handlers],
    jobs: &[retention::retention_job, pending_erasures::pending_erasures_job],
};

const PERSONAL_DATA: &[PersonalData] = &[PersonalData::Kept {
    tables: &["pending_removals"],
    reason: "a row lets a removal outlast a crash, and goes at its end",
}];

pub struct VisitorDataService {
    desk: Arc<DeskState>,
    sessions: Arc<dyn Sessions>,
    files: Arc<dyn AttachmentStore>,
    catalog: PersonalDataCatalog,
    clock: Arc<dyn Clock>,
}

impl VisitorDataService {
    /// Export and erasure cover `tables` and the shared ones.
    pub(crate) fn new(context: DeskContext, tables: &[FeatureTables]) -> Self {
        let DeskContext { desk, sessions, files, clock } = context;
        let catalog = PersonalDataCatalog::new((*desk.store).clone(), tables);
        Self { desk, sessions, files, catalog, clock }
    }

    async fn erase_in_features(
        &self,
        site: &SiteId,
        target: ErasureTarget<'_>,
    ) -> Result<(), ApiError> {
        let erasure = DataErasure { site, target, files: &*self.files };
        Ok(self.catalog.erase_personal_data(erasure).await.map_err(DeskError::from)?)
    }

    async fn export_from_features(
        &self,
        customer: ExportedCustomer<'_>,
    ) -> Result<v1::ExportCustomerPage, DeskError> {
        let page = self.catalog.export_personal_data(customer).await?;
        prost::Message::decode(page.as_slice())
            .map_err(|error| DeskError::Internal(error.to_string()))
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
        let readable: Vec<_> =
            found.all.into_keys().filter(|id| !found.unreadable.contains(id)).collect();

        let customer = ExportedCustomer { site, record: &record, conversations: &readable };
        let first_page = v1::ExportCustomerPage {
            customer: Some(customer_record_to_proto(&record)),
            withheld_conversation_ids: found.unreadable.iter().map(ToString::to_string).collect(),
            ..self.export_from_features(customer).await?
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
