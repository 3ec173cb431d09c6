//! Creates or completes the record of an imported customer. It never merges two records.

use super::importer::{Importer, import_result};
use crate::customers::records::{ImportedValues, pass_on_name};
use crate::shared::error::DeskError;
use frontdesk_desk_core::customers::companies::Membership;
use frontdesk_desk_store::desk::{ChangeAttempts, empty_customer_record};
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::ApiError;

/// More than the addresses of a record, on each platform.
const MAX_OPT_OUTS: usize = 200;

impl Importer<'_> {
    pub(super) async fn import_customer(
        &self,
        given: v1::ImportedCustomer,
    ) -> Result<v1::ImportResult, ApiError> {
        // They hold even if the rest of the record is rejected, or its customer was erased.
        self.import_opt_outs(&given.opt_outs).await?;

        // An old desk may know an erased customer by an address that it has not verified.
        if let Some(reference) = &given.customer
            && !reference.email.is_empty()
            && self.is_customer_erased(reference).await?
        {
            return Ok(import_result(ImportOutcome::Erased, ""));
        }

        let mut attempts = ChangeAttempts::default();
        while attempts.wait_for_next().await {
            if let Some(result) = self.try_storing_customer(&given).await? {
                return Ok(result);
            }
        }
        Err(ApiError::unavailable("others keep changing the customer"))
    }

    async fn import_opt_outs(&self, opt_outs: &[v1::CustomerAddress]) -> Result<(), ApiError> {
        if opt_outs.len() > MAX_OPT_OUTS {
            let reason = format!("has more than {MAX_OPT_OUTS} entries");
            return Err(ApiError::invalid_field("opt_outs", reason));
        }
        if opt_outs.is_empty() || self.is_preview {
            return Ok(());
        }
        self.context.courier.opt_outs.import_opt_outs(&self.site.id, opt_outs.to_vec()).await
    }

    /// `None` if it has lost a race.
    async fn try_storing_customer(
        &self,
        given: &v1::ImportedCustomer,
    ) -> Result<Option<v1::ImportResult>, DeskError> {
        let site = &self.site.id;
        let store = &self.context.desk.store;
        let now = self.author.at;
        let mut values = ImportedValues::new(site, given);
        let releases = store.find_address_releases(site, &values.addresses).await?;
        let identities = values.list_identities(&releases)?;
        let holders = store.find_customers_of_visitors(site, &identities).await?;
        if holders.values().any(|holder| holder.is_being_erased)
            || store.is_any_visitor_erased(site, &identities).await?
        {
            return Ok(Some(import_result(ImportOutcome::Erased, "")));
        }

        let suitable =
            identities.iter().filter_map(|id| holders.get(id)).find(|one| values.may_describe(one));
        let old = holders.get(&identities[0]).or(suitable);
        if !given.overwrite && old.is_some_and(|old| values.describes_somebody_else(old)) {
            let reason = "belongs to a customer with another name and other contact details. Correct \
                          it, or import with replacing if both are one person";
            return Err(ApiError::invalid_field("external_id", reason).into());
        }
        let created_at =
            given.created_at.as_ref().and_then(timestamp_from_proto).map_or(now, |at| at.min(now));
        let mut record =
            old.cloned().unwrap_or_else(|| empty_customer_record(identities[0], created_at));
        record.visitors.insert(identities[0]);
        values.add_identities(&mut record, &holders, &releases);
        values.add_details(&mut record);

        let mut warnings = values.warnings;
        if given.overwrite || record.company == Membership::ByDomain {
            record.company =
                self.read_membership(given, &mut warnings).await?.unwrap_or(record.company);
        }
        if let Some((field, limit)) = record.find_exceeded_limit() {
            return Err(ApiError::invalid_field(field, limit).into());
        }

        let outcome = match old {
            Some(old) if *old == record => ImportOutcome::Exists,
            Some(_) => ImportOutcome::Updated,
            None => ImportOutcome::Imported,
        };
        let is_stored = outcome == ImportOutcome::Exists
            || self.is_preview
            || store.replace_customers(site, old.cloned().as_slice(), &mut record, now).await?;
        if is_stored && !self.is_preview && old.is_some_and(|old| old.name != record.name) {
            pass_on_name(self.context, site, &record, "").await?;
        }
        Ok(is_stored.then(|| v1::ImportResult { warnings, ..import_result(outcome, record.id) }))
    }

    async fn read_membership(
        &self,
        given: &v1::ImportedCustomer,
        warnings: &mut Vec<String>,
    ) -> Result<Option<Membership>, DeskError> {
        if given.company_external_id.is_empty() {
            return Ok(given.without_company.then_some(Membership::Excluded));
        }

        let store = &self.context.desk.store;
        let company =
            store.find_company_by_reference(&self.site.id, &given.company_external_id).await?;
        if company.is_none() {
            warnings.push("imported without the company, which does not exist".into());
        }
        Ok(company.map(|company| Membership::Chosen(company.id)))
    }
}
