//! Shows and chooses the company of a customer. A limited agent sees a company only through one of
//! its customers.

use super::access::require_right_to_vouch;
use super::lookup::EXTERNAL_ID_PREFIX;
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::customers::companies::{CompanyKey, CompanyRecord, Membership};
use frontdesk_desk_core::customers::records::CustomerRecord;
use frontdesk_desk_rpc::convert::customer::{
    company_to_proto, customer_record_to_proto, customer_version,
};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_proto::v1;

pub(crate) async fn load_visible_company(
    call: &ApiCall,
    id: &str,
) -> Result<CompanyRecord, DeskError> {
    let key = match id.strip_prefix(EXTERNAL_ID_PREFIX) {
        Some(external_id) => CompanyKey::ExternalId(external_id),
        None => CompanyKey::Id(id.parse()?),
    };
    let is_limited = call.caller.is_limited();
    let found = call.desk.store.find_company_by_keys(call.site(), &[key]).await?;
    found.filter(|_| !is_limited).ok_or(DeskError::NotFound("company"))
}

pub(super) async fn choose_membership(call: &ApiCall, id: &str) -> Result<Membership, DeskError> {
    require_right_to_vouch(call)?;
    Ok(match id {
        "" => Membership::ByDomain,
        "none" => Membership::Excluded,
        _ => Membership::Chosen(load_visible_company(call, id).await?.id),
    })
}

pub(super) async fn customer_with_company(
    call: &ApiCall,
    record: &CustomerRecord,
) -> Result<v1::Customer, DeskError> {
    let found = call.desk.store.find_company_by_keys(call.site(), &record.company_keys()).await?;
    let company = found.as_ref().map(company_to_proto);
    Ok(v1::Customer {
        company,
        version: customer_version(record),
        ..customer_record_to_proto(record)
    })
}

/// Leaves out the company's note and fields.
pub(crate) async fn customer_with_company_name(
    store: &DeskDatabase,
    site: &SiteId,
    record: &CustomerRecord,
) -> Result<v1::Customer, DeskError> {
    let found = store.find_company_by_keys(site, &record.company_keys()).await?;
    let company = found.map(|CompanyRecord { id, name, .. }| v1::Company {
        company_id: id.to_string(),
        name,
        ..Default::default()
    });
    Ok(v1::Customer { company, ..customer_record_to_proto(record) })
}
