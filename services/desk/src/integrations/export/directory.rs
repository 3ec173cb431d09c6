//! Exports companies and customers. Each has at most 32 KiB, so a page of them fits into an answer.

use super::page::{ExportPage, RECORDS_PER_PAGE};
use crate::customers::companies::company_to_imported;
use crate::shared::api::{ApiCall, parse_optional};
use crate::shared::error::DeskError;
use frontdesk_desk_core::customers::companies::Membership;
use frontdesk_desk_core::customers::records::CustomerRecord;
use frontdesk_desk_rpc::convert::customer::customer_record_to_proto;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_proto::v1::{self, ExportRecordsResponse};

pub(super) async fn export_companies(
    call: &ApiCall,
    token: &str,
) -> Result<ExportRecordsResponse, DeskError> {
    let companies =
        call.desk.store.list_companies(call.site(), "", token, RECORDS_PER_PAGE).await?;

    let mut page = ExportPage::default();
    for company in &companies {
        page.add_record(Record::Company(company_to_imported(company)));
    }
    let last = companies.get(RECORDS_PER_PAGE as usize - 1);
    Ok(page.into_response(last.map(|last| last.name.clone())))
}

pub(super) async fn export_customers(
    call: &ApiCall,
    token: &str,
) -> Result<ExportRecordsResponse, DeskError> {
    let before = parse_optional("page_token", token)?;
    let records = call.desk.store.list_customers(call.site(), "", before, RECORDS_PER_PAGE).await?;

    let mut customers = Vec::new();
    for record in records.iter().filter(|record| !record.is_being_erased) {
        customers.push(export_customer_record(call, record).await?);
    }
    add_opt_outs(call, &mut customers).await?;

    let mut page = ExportPage::default();
    for customer in customers {
        page.add_record(Record::Customer(customer));
    }
    let last = records.get(RECORDS_PER_PAGE as usize - 1);
    Ok(page.into_response(last.map(|last| last.id.to_string())))
}

/// Without them, the next site would write to people who have asked it to stop.
async fn add_opt_outs(
    call: &ApiCall,
    customers: &mut [v1::ImportedCustomer],
) -> Result<(), DeskError> {
    let addresses = Vec::from_iter(customers.iter().flat_map(list_contact_details));
    if addresses.is_empty() {
        return Ok(());
    }

    let found = call.courier.opt_outs.find_opt_outs(call.site(), addresses).await?;
    for customer in customers {
        for own in list_contact_details(customer) {
            for opt_out in found.iter().filter(|opt_out| opt_out.address == own.address) {
                if !customer.opt_outs.contains(opt_out) {
                    customer.opt_outs.push(opt_out.clone());
                }
            }
        }
    }
    Ok(())
}

fn list_contact_details(customer: &v1::ImportedCustomer) -> Vec<v1::CustomerAddress> {
    let phone = v1::CustomerAddress { address: customer.phone.clone(), ..Default::default() };
    let details = customer.addresses.iter().cloned().chain([phone]);
    details.filter(|detail| !detail.address.is_empty()).collect()
}

async fn export_customer_record(
    call: &ApiCall,
    record: &CustomerRecord,
) -> Result<v1::ImportedCustomer, DeskError> {
    let company = match record.company {
        Membership::Chosen(id) => call.desk.store.find_company(call.site(), id).await?,
        Membership::ByDomain | Membership::Excluded => None,
    };
    let mut shown = customer_record_to_proto(record);
    // An import cannot see the evidence.
    for address in &mut shown.addresses {
        address.set_verification(v1::Verification::Unspecified);
    }

    Ok(v1::ImportedCustomer {
        customer: Some(v1::CustomerReference {
            customer_id: shown.customer_id,
            external_id: shown.external_id,
            name: shown.name,
            ..Default::default()
        }),
        addresses: shown.addresses,
        phone: shown.phone,
        attributes: shown.attributes,
        note: shown.note,
        created_at: shown.created_at,
        company_external_id: company.map(|one| one.reference().to_owned()).unwrap_or_default(),
        without_company: record.company == Membership::Excluded,
        overwrite: false,
        opt_outs: Vec::new(),
    })
}
