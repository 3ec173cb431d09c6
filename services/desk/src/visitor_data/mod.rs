//! Finds the stored data of visitors. Erases it when a supervisor requests it, or when the site's
//! retention time is over. Logs must never contain such data. The audit log may contain only ids.
//!
//! Export and erasure follow only the visitors of a customer's record (`selection`), because
//! anybody can type another person's name or address. Claims, links and matches in free text are
//! only listed for the administrator (`leftovers`).
//!
//! An erasure first marks the record, which then rejects merges. It also stores the ids of its
//! conversations, so that a courier that is behind cannot create the record again. The
//! conversations are then erased in steps that survive a crash (`pending_erasures`), and the desk
//! erases the courier's tables itself. A log outside the database makes the erasure survive a
//! restore too (`logged_erasures`). An erased conversation keeps its empty rows for seven days
//! (`deletion`).
//!
//! Retention erases in the same way. It reads only expired conversations, from an index, and the
//! sites take turns until nothing is due.

mod deletion;
mod erasure;
mod leftovers;
mod linked_copies;
mod logged_erasures;
mod pending_erasures;
mod removal;
mod retention;
mod selection;
#[cfg(test)]
mod tests;
mod whole_site;

use crate::api::DeskContext;
use crate::customers::customer_with_company_name;
use crate::error::DeskError;
use crate::feature::Feature;
use crate::state::DeskState;
use frontdesk_core::conversation::CompanyFacts;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::customers::{CustomerFacts, CustomerRecord};
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_desk_store::attachments::AttachmentStore;
use frontdesk_desk_store::desk::{
    DataErasure, ErasureTarget, ExportedCustomer, FeatureTables, PersonalData, PersonalDataCatalog,
};
use frontdesk_desk_store::erasure_log::ErasureLog;
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::sessions::Sessions;
use frontdesk_runtime::clock::Clock;
use frontdesk_store::schema;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

pub(crate) const FEATURE: Feature<VisitorDataService> = Feature {
    tables: FeatureTables { schema: Some(schema!("visitor_data")), personal_data: PERSONAL_DATA },
    handlers: &[erasure::add_handlers, removal::add_handlers],
    jobs: &[
        retention::retention_job,
        pending_erasures::pending_erasures_job,
        logged_erasures::erasure_log_job,
    ],
};

const PERSONAL_DATA: &[PersonalData] = &[PersonalData::Kept {
    tables: &["pending_removals", "logged_erasures"],
    reason: "the ids let an erasure outlast a crash and a restore",
}];

pub struct VisitorDataService {
    desk: Arc<DeskState>,
    sessions: Arc<dyn Sessions>,
    files: Arc<dyn AttachmentStore>,
    catalog: PersonalDataCatalog,
    clock: Arc<dyn Clock>,
    erasure_log: Option<Arc<ErasureLog>>,
    next_log_comparison: Mutex<Timestamp>,
    retention_interval: Duration,
}

impl VisitorDataService {
    /// Export and erasure cover `tables` and the shared ones.
    pub(crate) fn new(
        context: DeskContext,
        tables: &[FeatureTables],
        erasure_log: Option<Arc<ErasureLog>>,
        retention_interval: Duration,
    ) -> Self {
        let DeskContext { desk, sessions, files, clock } = context;
        let catalog = PersonalDataCatalog::new((*desk.store).clone(), tables);
        let next_log_comparison = Mutex::new(Timestamp::ZERO);
        Self {
            desk,
            sessions,
            files,
            catalog,
            clock,
            erasure_log,
            next_log_comparison,
            retention_interval,
        }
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

#[async_impl]
impl VisitorData for VisitorDataService {
    async fn begin_customer_export(
        &self,
        site: &SiteId,
        request: v1::ExportCustomerRequest,
    ) -> Result<(v1::ExportCustomerPage, Vec<ConversationId>), ApiError> {
        let v1::ExportCustomerRequest { customer_id, include_customer_ids, include_notes } =
            request;
        let mut selection = self.select_customer(site, &customer_id, &include_customer_ids).await?;
        selection.conversations.retain(|id, _| !selection.withheld.contains_key(id));
        let conversations = Vec::from_iter(selection.conversations.keys().copied());
        let customer = ExportedCustomer {
            site,
            visitors: &selection.visitors(),
            conversations: &conversations,
            links: &selection.links(),
            with_notes: include_notes,
        };

        let mut page = self.export_from_features(customer).await?;
        let to_leftover = |name| v1::Leftover { place: "claimed_conversation".into(), name };
        page.leftovers.extend(selection.withheld_references().into_iter().map(to_leftover));
        page.leftovers.extend(selection.leftovers);
        let store = &self.desk.store;
        if let Some(record) = &selection.named {
            page.customer = Some(customer_with_company_name(store, site, record).await?);
        }
        for record in &selection.included {
            page.included_customers.push(customer_with_company_name(store, site, record).await?);
        }

        page.related_customer_ids = selection.related.iter().map(|r| r.id.to_string()).collect();
        if !include_notes {
            for record in page.customer.iter_mut().chain(&mut page.included_customers) {
                record.note.clear();
            }
            page.leftovers.push(v1::Leftover { place: "notes".into(), name: String::new() });
        }
        Ok((page, conversations))
    }

    async fn remove_unsent_message(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        seq: Seq,
    ) -> Result<(), ApiError> {
        Ok(self.remove_message(site, conversation, seq).await?)
    }

    async fn find_company_facts(
        &self,
        site: &SiteId,
        customer: CustomerFacts,
    ) -> Result<Option<Arc<CompanyFacts>>, ApiError> {
        let site = self.desk.load_site_config(site).await?;
        Ok(self.desk.store.find_company_facts(&site, &customer).await.map_err(DeskError::from)?)
    }

    async fn learn_customer_facts(
        &self,
        site: &SiteId,
        facts: CustomerFacts,
    ) -> Result<Option<CustomerRecord>, ApiError> {
        Ok(self.desk.store.learn_customer_facts(site, &facts).await.map_err(DeskError::from)?)
    }
}
