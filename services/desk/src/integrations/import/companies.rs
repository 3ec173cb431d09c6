//! Stores imported companies. Without `overwrite`, it must never replace what the staff has set.

use super::importer::{Importer, import_result};
use crate::customers::companies::{company_contention_error, edit_company};
use crate::shared::error::DeskError;
use frontdesk_core::ids::CompanyId;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::customers::companies::{
    CompanyKey, CompanyRecord, MAX_COMPANY_DOMAINS, MAX_COMPANY_NAME_BYTES, MAX_COMPANY_NOTE_BYTES,
    parse_company_domain,
};
use frontdesk_desk_store::desk::ChangeAttempts;
use frontdesk_proto::v1::{self, ImportOutcome, UpdateCompanyRequest};
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;
use uuid::Uuid;

/// The number that tells two companies of one name apart needs this room.
const NAME_SUFFIX_BYTES: usize = 10;
/// Twice as many as a company can have.
const MAX_READ_ATTRIBUTES: usize = 128;

impl Importer<'_> {
    pub(super) async fn import_company(
        &self,
        given: v1::ImportedCompany,
    ) -> Result<v1::ImportResult, ApiError> {
        let store = &self.context.desk.store;
        let mut attempts = ChangeAttempts::default();
        while attempts.wait_for_next().await {
            let mut warnings = Vec::new();
            let old = self.find_or_name_company(&given, &mut warnings).await?;
            let external_id = old.external_id.is_empty().then(|| given.external_id.clone());
            let name = self.find_new_company_name(&old, &given, &mut warnings).await?;
            let edits = UpdateCompanyRequest { external_id, name, ..Default::default() };
            let mut new = edit_company(&self.site, &old, &edits)?;
            self.add_free_domains(&mut new, &given.domains, &mut warnings).await?;
            self.fill_company_gaps(&mut new, &given, &mut warnings);

            let outcome = match old.version {
                0 => ImportOutcome::Imported,
                _ if new == old => ImportOutcome::Exists,
                _ => ImportOutcome::Updated,
            };
            if outcome == ImportOutcome::Exists
                || self.is_preview
                || store.save_company(&self.site.id, &new).await?
            {
                warnings.dedup();
                return Ok(v1::ImportResult { warnings, ..import_result(outcome, new.id) });
            }
        }
        Err(company_contention_error().into())
    }

    async fn find_key_holder(
        &self,
        key: CompanyKey<'_>,
    ) -> Result<Option<CompanyRecord>, DeskError> {
        Ok(self.context.desk.store.find_company_by_keys(&self.site.id, &[key]).await?)
    }

    /// The stored company, or a new one with a free name.
    async fn find_or_name_company(
        &self,
        given: &v1::ImportedCompany,
        warnings: &mut Vec<String>,
    ) -> Result<CompanyRecord, DeskError> {
        let external_id = given.external_id.trim();
        if let Some(known) = self.find_key_holder(CompanyKey::ExternalId(external_id)).await? {
            return Ok(known);
        }

        let line = given.name.replace(char::is_control, " ");
        let wanted = if line.trim().is_empty() { external_id } else { line.trim() };
        let wanted = &*Shortened::to_bytes(wanted, MAX_COMPANY_NAME_BYTES).with_ellipsis();
        let stem =
            Shortened::to_bytes(wanted, MAX_COMPANY_NAME_BYTES - NAME_SUFFIX_BYTES).with_ellipsis();
        let mut name = wanted.to_owned();
        let mut number = 1;
        while let Some(holder) = self.find_key_holder(CompanyKey::Name(&name)).await? {
            if number == 1 && (external_id.is_empty() || holder.external_id.is_empty()) {
                return Ok(holder);
            }
            number += 1;
            name = format!("{stem} ({number})");
        }

        if name != given.name.trim() {
            warnings.push("name: changed, because it was empty, too long or in use".into());
        }
        Ok(CompanyRecord { name, ..CompanyRecord::new(CompanyId::from_uuid(Uuid::now_v7())) })
    }

    async fn find_new_company_name(
        &self,
        old: &CompanyRecord,
        given: &v1::ImportedCompany,
        warnings: &mut Vec<String>,
    ) -> Result<Option<String>, DeskError> {
        let name = given.name.trim();
        if !given.overwrite || old.version == 0 || name.is_empty() {
            return Ok(None);
        }

        let holder = self.find_key_holder(CompanyKey::Name(name)).await?;
        if holder.is_some_and(|holder| holder.id != old.id)
            || self.site.find_condition_broken_by_rename(&old.name, name).is_some()
        {
            warnings
                .push("name: not changed, because of another company, a route or a rule".into());
            return Ok(None);
        }
        Ok(Some(name.to_owned()))
    }

    async fn add_free_domains(
        &self,
        company: &mut CompanyRecord,
        given: &[String],
        warnings: &mut Vec<String>,
    ) -> Result<(), DeskError> {
        for domain in given {
            let Ok(domain) = parse_company_domain(domain) else {
                warnings.push("domains: left out a public or invalid domain".into());
                continue;
            };
            if company.domains.contains(&domain) {
                continue;
            }

            if company.domains.len() == MAX_COMPANY_DOMAINS {
                warnings.push(format!("domains: kept only the first {MAX_COMPANY_DOMAINS}"));
            } else if self.find_key_holder(CompanyKey::Domain(&domain)).await?.is_some() {
                warnings.push("domains: left out a domain of another company".into());
            } else {
                company.domains.push(domain);
            }
        }
        Ok(())
    }

    /// Tries each value alone, so that an odd one costs no other.
    fn fill_company_gaps(
        &self,
        company: &mut CompanyRecord,
        given: &v1::ImportedCompany,
        warnings: &mut Vec<String>,
    ) {
        let note = Shortened::to_bytes(&given.note, MAX_COMPANY_NOTE_BYTES)
            .or_tell(|_| warnings.push("note: shortened".into()));
        let note = (company.note.is_empty() || given.overwrite && !note.is_empty())
            .then(|| note.to_owned());
        let priority = (company.priority.is_none()
            || given.overwrite && !given.priority.is_empty())
        .then(|| given.priority.clone());
        let mut edits = vec![
            ("note", UpdateCompanyRequest { note, ..Default::default() }),
            ("priority", UpdateCompanyRequest { priority, ..Default::default() }),
        ];

        for (key, value) in
            BTreeMap::from_iter(&given.attributes).into_iter().take(MAX_READ_ATTRIBUTES)
        {
            if given.overwrite || !company.attributes.contains_key(key) {
                let attributes = [(key.clone(), value.clone())].into();
                edits.push((
                    "attributes",
                    UpdateCompanyRequest { attributes, ..Default::default() },
                ));
            }
        }

        for (field, edit) in edits {
            match edit_company(&self.site, company, &edit) {
                Ok(edited) => *company = edited,
                Err(_) => warnings.push(format!("{field}: left out an unknown or oversized value")),
            }
        }
    }
}
