//! Erases a customer on request.

use super::VisitorDataService;
use crate::api::{CallTo, Handlers};
use crate::attachments::list_conversation_files;
use crate::audit;
use crate::error::DeskError;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::conversation::ErasedReason;
use frontdesk_core::customers::CustomerRecord;
use frontdesk_core::ids::SiteId;
use frontdesk_core::site::privacy::{ErasedDataRemnants, PendingErasure};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::desk::{ChangeAttempts, ErasureTarget};

pub(crate) fn add_handlers(handlers: &mut Handlers<VisitorDataService>) {
    handlers.add(erase_customer);
}

async fn erase_customer(
    call: CallTo<VisitorDataService>,
    request: v1::EraseCustomerRequest,
) -> Result<v1::EraseCustomerResponse, DeskError> {
    let author = (!request.dry_run).then(|| call.author.clone());
    call.feature.erase_or_count_customer(call.site(), &request.customer_id, author).await
}

impl VisitorDataService {
    /// Erases a customer, after writing `author` to the audit log. Without `author` it only counts.
    pub(super) async fn erase_or_count_customer(
        &self,
        site: &SiteId,
        customer_id: &str,
        author: Option<AuditAuthor>,
    ) -> Result<v1::EraseCustomerResponse, DeskError> {
        let old = self.load_complete_customer(site, customer_id).await?;
        let conversations = self.select_conversations(site, &old).await?.all;
        let mut response =
            v1::EraseCustomerResponse { customer_id: old.id.to_string(), ..Default::default() };
        for summary in conversations.values() {
            response.conversation_count += u32::from(!summary.erased);
            response.attachment_count +=
                list_conversation_files(&self.desk.store, site, summary.id).await?.len() as u32;
        }

        let Some(author) = author else { return Ok(response) };
        let entry = audit::customer_erasure_audit_entry(site, old.id, author, conversations.len());
        self.desk.write_audit_entry(entry).await?;
        let record = self.begin_customer_erasure(site, &old).await?;
        let remnants = self.finish_customer_erasure(site, &record).await.map_err(|error| {
            ApiError::unavailable(format!(
                "the erasure is not complete, Frontdesk continues it in the background: {error}"
            ))
        })?;
        response.remains_until_vacuum = remnants == ErasedDataRemnants::UntilVacuum;
        Ok(response)
    }

    /// Leaves only the ids, and a mark that refuses merges and lets the erasure outlast a crash.
    async fn begin_customer_erasure(
        &self,
        site: &SiteId,
        counted: &CustomerRecord,
    ) -> Result<CustomerRecord, DeskError> {
        let store = &self.desk.store;
        let now = self.clock.now();
        let mut marked = CustomerRecord::new(counted.id, now);
        (marked.visitors, marked.is_being_erased) = (counted.visitors.clone(), true);

        let visitors = Vec::from_iter(counted.visitors.iter().copied());
        let mut attempts = ChangeAttempts::default();
        while attempts.wait_for_next().await {
            let old = store.find_customers_of_visitors(site, &visitors).await?;
            let old = Vec::from_iter(old.into_values());
            if old.iter().any(|record| record.visitors != counted.visitors) {
                break;
            }
            if store.replace_customers(site, &old, &mut marked, now).await? {
                return Ok(marked);
            }
        }
        let reason = "the customer was merged or changed meanwhile, so nothing was erased";
        Err(ApiError::InvalidState(reason.into()).into())
    }

    /// May be repeated. A conversation whose erasure fails stays pending without the record.
    pub(super) async fn finish_customer_erasure(
        &self,
        site: &SiteId,
        record: &CustomerRecord,
    ) -> Result<ErasedDataRemnants, DeskError> {
        let store = &self.desk.store;
        let found = self.select_conversations(site, record).await?;
        // Includes conversations that are erased already, because their erasure may be unfinished.
        let erasure = |summary| PendingErasure::of_conversation(summary, ErasedReason::Request);
        let erasures: Vec<_> = found.all.values().map(erasure).collect();
        self.remember_erasures(&erasures).await?;
        store.forbid_learning_from(site, &Vec::from_iter(found.all.keys().copied())).await?;
        for &visitor in &record.visitors {
            self.erase_in_features(site, ErasureTarget::Visitor(visitor)).await?;
        }

        let remnants = self.run_erasures(&erasures).await;
        // Another record goes too, if all that it knows comes from these conversations.
        for &visitor in &found.other_visitors {
            let Some(other) = store.find_customer(site, visitor).await? else { continue };
            let its_own = self.list_own_conversations(site, &other).await?;
            let is_emptied = its_own.values().all(|s| s.erased || found.all.contains_key(&s.id));
            if is_emptied && other.edits.is_empty() && other.attributes.is_empty() {
                self.erase_in_features(site, ErasureTarget::Record(&other)).await?;
            }
        }
        self.erase_in_features(site, ErasureTarget::Record(record)).await?;
        Ok(remnants?)
    }
}
