//! Signed-in customers in both directions, and the records of customers.

use super::enums::WireEnum as _;
use super::{string_map_from_proto, string_map_to_proto, timestamp_to_proto};
use crate::v1::{self, customer_attribute::Value};
use frontdesk_core::addresses::{CustomerAddress, Verification};
use frontdesk_core::companies::CompanyRecord;
use frontdesk_core::conversation::SignedCustomer;
use frontdesk_core::customers::{CustomerAttribute, CustomerRecord};
use std::collections::BTreeMap;
use std::sync::Arc;

/// To the wire.
pub fn customer_to_proto(customer: &SignedCustomer) -> v1::SignedCustomer {
    v1::SignedCustomer {
        id: customer.id.to_string(),
        name: customer.name.to_string(),
        email: customer.email.to_string(),
        email_verification: verification_to_proto(customer.email_verification),
        attributes: string_map_to_proto(&customer.attributes),
    }
}

pub(super) fn customer_from_proto(customer: v1::SignedCustomer) -> Arc<SignedCustomer> {
    Arc::new(SignedCustomer {
        email_verification: Verification::from_proto(customer.email_verification()),
        id: customer.id.into(),
        name: customer.name.into(),
        email: customer.email.into(),
        attributes: string_map_from_proto(customer.attributes),
    })
}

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
    }
}

/// To the wire, for the staff. It leaves out the company.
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
    }
}

/// To the wire.
pub fn customer_address_to_proto(address: &CustomerAddress) -> v1::CustomerAddress {
    v1::CustomerAddress {
        channel: address.channel().into(),
        address: address.as_str().into(),
        verified: address.verified().is_some(),
        verification: verification_to_proto(address.verification()),
    }
}

/// A claim becomes the unspecified value.
pub fn verification_to_proto(verification: Option<Verification>) -> i32 {
    verification.map_or(0, |verification| verification.to_proto().into())
}
