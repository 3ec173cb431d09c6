//! The records of customers and companies, for the staff.

use frontdesk_conversation_proto::customer_address_to_proto;
use frontdesk_desk_core::customers::companies::CompanyRecord;
use frontdesk_desk_core::customers::records::{CustomerAttribute, CustomerRecord};
use frontdesk_desk_core::shared::content_version::content_version;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_proto::v1::customer_attribute::Value;
use std::collections::BTreeMap;

fn typed_attributes_to_proto(
    attributes: &BTreeMap<String, CustomerAttribute>,
) -> impl Iterator<Item = (String, v1::CustomerAttribute)> {
    attributes.iter().map(|(key, attribute)| {
        let value = match attribute {
            CustomerAttribute::Text(text) => Value::Text(text.clone()),
            CustomerAttribute::Number(number) => Value::Number(*number),
            CustomerAttribute::Flag(flag) => Value::Flag(*flag),
            CustomerAttribute::Time(time) => Value::Time(timestamp_to_proto(*time)),
        };
        (key.clone(), v1::CustomerAttribute { value: Some(value) })
    })
}

/// To the wire, for the staff.
pub fn company_to_proto(company: &CompanyRecord) -> v1::Company {
    v1::Company {
        company_id: company.id.to_string(),
        name: company.name.clone(),
        external_id: company.external_id.clone(),
        domains: company.domains.clone(),
        attributes: typed_attributes_to_proto(&company.attributes).collect(),
        note: company.note.clone(),
        priority: company.priority.as_ref().map(ToString::to_string).unwrap_or_default(),
        version: company_version(company),
    }
}

pub fn company_version(company: &CompanyRecord) -> String {
    let CompanyRecord { name, external_id, domains, attributes, note, priority, .. } = company;
    content_version(&(name, external_id, domains, attributes, note, priority))
}

pub fn customer_version(record: &CustomerRecord) -> String {
    let CustomerRecord { name, external_id, phone, note, addresses, attributes, company, .. } =
        record;
    content_version(&(name, external_id, phone, note, addresses, attributes, company))
}

/// To the wire, for the staff. It leaves out the company and the version.
pub fn customer_record_to_proto(record: &CustomerRecord) -> v1::Customer {
    v1::Customer {
        customer_id: record.id.to_string(),
        display_name: record.display_name().to_owned(),
        name: record.name.clone(),
        external_id: record.external_id.clone(),
        addresses: record.addresses.iter().map(customer_address_to_proto).collect(),
        phone: record.phone.clone(),
        attributes: typed_attributes_to_proto(&record.attributes).collect(),
        company: None,
        note: record.note.clone(),
        visitor_ids: record.visitors.iter().map(ToString::to_string).collect(),
        created_at: Some(timestamp_to_proto(record.created_at)),
        version: String::new(),
    }
}
