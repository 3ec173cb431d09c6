//! The calls that read and change companies. A change that loses a race reads the record again.

#[cfg(test)]
mod tests;

use crate::conversations::creation::derive_id;
use crate::customers::records::{
    DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT, apply_attribute_edits, load_visible_company,
};
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::feature::Feature;
use crate::shared::validate::check_filter_text;
use crate::sites::configuration::SiteDocuments;
use frontdesk_core::ids::CompanyId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::{problem, rejection};
use frontdesk_desk_core::customers::companies::{
    CompanyKey, CompanyRecord, MAX_COMPANY_DOMAINS, parse_company_domain,
};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::convert::customer::{
    company_to_proto, company_version, customer_record_to_proto,
};
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_desk_store::desk::{ChangeAttempts, FeatureTables};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;
use std::collections::BTreeSet;

pub(crate) const FEATURE: Feature<SiteDocuments> =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut FeatureHandlers<SiteDocuments>) {
    handlers.add_idempotent(create_company);
    handlers.add(get_company);
    handlers.add(list_companies);
    handlers.add(list_company_members);
    handlers.add(update_company);
    handlers.add(delete_company);
}

pub(crate) fn company_to_imported(company: &CompanyRecord) -> v1::ImportedCompany {
    let v1::Company { name, external_id, domains, attributes, note, priority, .. } =
        company_to_proto(company);
    v1::ImportedCompany { external_id, name, domains, attributes, note, priority, overwrite: false }
}

async fn get_company(
    call: ApiCall,
    request: v1::GetCompanyRequest,
) -> Result<v1::Company, DeskError> {
    Ok(company_to_proto(&load_visible_company(&call, &request.company_id).await?))
}

async fn list_companies(
    call: ApiCall,
    request: v1::ListCompaniesRequest,
) -> Result<v1::ListCompaniesResponse, DeskError> {
    let limit = resolve_page_limit(request.page_size, DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT)?;
    let query = check_filter_text("query", request.query)?;
    let after = check_filter_text("page_token", request.page_token)?;
    if call.caller.is_limited() {
        return Ok(v1::ListCompaniesResponse::default());
    }

    let mut found =
        call.desk.store.list_companies(call.site(), query.trim(), &after, limit + 1).await?;
    let next_page_token = cut_to_page(&mut found, limit, |last| last.name.clone());
    let companies = found.iter().map(company_to_proto).collect();
    Ok(v1::ListCompaniesResponse { companies, next_page_token })
}

async fn list_company_members(
    call: ApiCall,
    request: v1::ListCompanyMembersRequest,
) -> Result<v1::ListCompanyMembersResponse, DeskError> {
    let limit = resolve_page_limit(request.page_size, DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT)?;
    let before = parse_optional("page_token", &request.page_token)?;
    let id = load_visible_company(&call, &request.company_id).await?.id;

    let mut found =
        call.desk.store.list_company_members(call.site(), id, before, limit + 1).await?;
    let next_page_token = cut_to_page(&mut found, limit, |last| last.id.to_string());
    let ids = Vec::from_iter(found.iter().map(|record| record.id));
    call.audit(id, json!({ "customers": ids })).await?;

    let customers = found.iter().map(customer_record_to_proto).collect();
    Ok(v1::ListCompanyMembersResponse { customers, next_page_token })
}

/// Returns the token of the next page.
fn cut_to_page<T>(found: &mut Vec<T>, limit: u32, to_token: fn(&T) -> String) -> String {
    let has_more = found.len() > limit as usize;
    found.truncate(limit as usize);
    found.last().filter(|_| has_more).map(to_token).unwrap_or_default()
}

async fn create_company(
    CallTo { call, feature: documents }: CallTo<SiteDocuments>,
    request: v1::CreateCompanyRequest,
) -> Result<v1::Company, DeskError> {
    let id = CompanyId::from_uuid(derive_id(&call, "company"));
    let edits = v1::UpdateCompanyRequest {
        name: Some(request.name),
        external_id: Some(request.external_id),
        note: Some(request.note),
        priority: Some(request.priority),
        attributes: request.attributes,
        add_domains: request.domains,
        ..Default::default()
    };

    let mut attempts = ChangeAttempts::default();
    while attempts.wait_for_next().await {
        if let Some(created) = call.desk.store.find_company(call.site(), id).await? {
            return Ok(company_to_proto(&created));
        }
        let empty = CompanyRecord::new(id);
        if let Some(created) = try_company_edits(&call, &documents, &empty, &edits).await? {
            return Ok(created);
        }
    }
    Err(company_contention_error())
}

async fn update_company(
    CallTo { call, feature: documents }: CallTo<SiteDocuments>,
    request: v1::UpdateCompanyRequest,
) -> Result<v1::Company, DeskError> {
    let mut attempts = ChangeAttempts::default();
    while attempts.wait_for_next().await {
        let old = load_visible_company(&call, &request.company_id).await?;
        if let Some(updated) = try_company_edits(&call, &documents, &old, &request).await? {
            return Ok(updated);
        }
    }
    Err(company_contention_error())
}

async fn delete_company(
    call: ApiCall,
    request: v1::DeleteCompanyRequest,
) -> Result<v1::DeleteCompanyResponse, DeskError> {
    let id = load_visible_company(&call, &request.company_id).await?.id;
    call.audit(id, json!({})).await?;
    call.desk.store.delete_company(call.site(), id).await?;
    Ok(v1::DeleteCompanyResponse {})
}

pub(crate) fn company_contention_error() -> DeskError {
    DeskError::Unavailable("others keep changing the company".into())
}

/// `None` if it has lost a race.
async fn try_company_edits(
    call: &ApiCall,
    documents: &SiteDocuments,
    old: &CompanyRecord,
    edits: &v1::UpdateCompanyRequest,
) -> Result<Option<v1::Company>, DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let new = edit_company(&site, old, edits)?;
    if call.caller.is_limited() {
        return Err(DeskError::Forbidden(rejection::COMPANIES_NEED_ALL_QUEUES.into()));
    }
    if new == *old {
        return Ok(Some(company_to_proto(old)));
    }
    check_expected_version(&edits.expected_version, &company_version(old), &company_version(&new))?;

    for key in new.unique_keys() {
        if let CompanyKey::Name(value) | CompanyKey::ExternalId(value) | CompanyKey::Domain(value) =
            key
            && let Some(holder) = call.desk.store.find_company_by_keys(&site.id, &[key]).await?
            && holder.id != new.id
        {
            let conflict = problem::company_conflict(value, holder.name);
            return Err(ApiError::Conflict(conflict.into()).into());
        }
    }

    // The conditions come first, so that they match the company at every moment.
    if let Some(name) = site.find_condition_broken_by_rename(&old.name, &new.name) {
        let may_configure = call.caller.role == UserRole::Administrator && !call.caller.is_bot;
        let author = call.author.clone();
        let follows = may_configure
            && documents
                .add_company_name_to_conditions(&site.id, &old.name, &new.name, author)
                .await?;
        if !follows {
            return Err(ApiError::Conflict(problem::company_in_condition(name).into()).into());
        }
    }

    call.audit(new.id, json!({})).await?;
    let is_stored = if new.domains == old.domains {
        call.desk.store.save_company(&site.id, &new).await?
    } else {
        save_and_update_lists(call, &new).await?
    };
    Ok(is_stored.then(|| company_to_proto(&new)))
}

async fn save_and_update_lists(call: &ApiCall, company: &CompanyRecord) -> Result<bool, DeskError> {
    let store = &call.desk.store;
    let site = call.site();
    let before = BTreeSet::from_iter(store.list_company_visitors(site, company.id).await?);
    let is_stored = store.save_company(site, company).await?;

    let after = BTreeSet::from_iter(store.list_company_visitors(site, company.id).await?);
    store.touch_inbox_rows(site, &Vec::from_iter(&before ^ &after)).await?;
    Ok(is_stored)
}

/// Returns a valid record. Other companies may have its keys.
pub(crate) fn edit_company(
    site: &SiteConfig,
    old: &CompanyRecord,
    edits: &v1::UpdateCompanyRequest,
) -> Result<CompanyRecord, ApiError> {
    let mut company = old.clone();
    for (stored, wanted) in [
        (&mut company.name, &edits.name),
        (&mut company.external_id, &edits.external_id),
        (&mut company.note, &edits.note),
    ] {
        if let Some(wanted) = wanted {
            wanted.trim().clone_into(stored);
        }
    }

    if let Some(name) = &edits.priority {
        company.priority = parse_optional("priority", name)?;
        if company.priority.as_ref().is_some_and(|id| site.tickets.find_priority(id).is_none()) {
            return Err(ApiError::field_problem(
                "priority",
                &problem::unknown_name("priority", name),
            ));
        }
    }

    company
        .domains
        .retain(|own| !edits.remove_domains.iter().any(|one| one.eq_ignore_ascii_case(own)));
    for given in &edits.add_domains {
        let domain = parse_company_domain(given).map_err(DeskError::InvalidValue)?;
        // One domain over the limit is enough for the error.
        if company.domains.len() <= MAX_COMPANY_DOMAINS && !company.domains.contains(&domain) {
            company.domains.push(domain);
        }
    }

    apply_attribute_edits(&mut company.attributes, &edits.attributes)?;
    match company.find_invalid_field() {
        Some((field, reason)) => Err(ApiError::invalid_field(field, reason)),
        None => Ok(company),
    }
}
