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

mod address_lookup;
mod api;
mod buyers;
mod deletion;
mod erasure;
mod journal_failover;
mod leftovers;
mod linked_copies;
mod logged_erasures;
mod pending_erasures;
mod quotations;
mod recovery;
mod removal;
mod retention;
mod retention_turns;
mod selection;
mod service;
mod summaries;
#[cfg(test)]
mod tests;
mod whole_site;

pub use service::VisitorDataService;

use crate::customers::records::customer_with_company_name;
use crate::shared::feature::Feature;
use frontdesk_conversation::CompanyFacts;
use frontdesk_core::ids::{ConversationId, Seq, SiteId, VisitorId};
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor, AuditEntry};
use frontdesk_desk_core::customers::records::{CustomerFacts, CustomerRecord};
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_desk_store::desk::{ExportedCustomer, FeatureTables, PersonalData};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use serde_json::json;
use std::sync::Arc;

pub(crate) const FEATURE: Feature<VisitorDataService> = Feature {
    tables: FeatureTables { schema: Some(schema!("visitor_data")), personal_data: PERSONAL_DATA },
    handlers: &[api::add_handlers, buyers::add_handlers],
    jobs: &[
        retention::retention_job,
        recovery::pending_erasures_job,
        recovery::erasure_log_job,
        journal_failover::journal_failover_job,
    ],
};

const PERSONAL_DATA: &[PersonalData] = &[PersonalData::Kept {
    tables: &["pending_removals", "logged_erasures"],
    reason: "the ids let an erasure outlast a crash and a restore",
}];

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

    async fn remove_own_message(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        seq: Seq,
        author: AuditAuthor,
    ) -> Result<(), ApiError> {
        let action = AuditAction::REMOVE_OWN_MESSAGE;
        let details = json!({ "seq": seq }).to_string();
        let subject = conversation.to_string();
        let audit = AuditEntry::for_first_time(site.clone(), author, action, subject, details);
        Ok(self.log_and_remove_message(audit, conversation, seq).await?)
    }

    async fn find_company_facts(
        &self,
        site: &SiteId,
        customer: CustomerFacts,
    ) -> Result<Option<Arc<CompanyFacts>>, ApiError> {
        let site = self.desk.load_site_config(site).await?;
        Ok(self.desk.store.find_company_facts(&site, &customer).await?)
    }

    async fn find_corrected_name(
        &self,
        site: &SiteId,
        visitor: VisitorId,
    ) -> Result<Option<String>, ApiError> {
        let record = self.desk.store.find_customer(site, visitor).await?;
        Ok(record.as_ref().and_then(CustomerRecord::corrected_name).map(String::from))
    }

    async fn learn_customer_facts(
        &self,
        site: &SiteId,
        facts: CustomerFacts,
    ) -> Result<Option<CustomerRecord>, ApiError> {
        Ok(self.desk.store.learn_customer_facts(site, &facts).await?)
    }
}
