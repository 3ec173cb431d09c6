//! Signed-in customers, in both directions.

use super::ConvertError;
use super::command::{string_map_from_proto, string_map_to_proto};
use super::envelope::{id_from_proto, id_to_proto};
use crate::{internal, v1};
use frontdesk_core::conversation::{Customer, CustomerSignIn};
use frontdesk_core::ids::VisitorId;
use std::sync::Arc;

/// To the wire.
pub fn customer_to_proto(customer: &Customer) -> v1::Customer {
    v1::Customer {
        id: customer.id.to_string(),
        name: customer.name.to_string(),
        email: customer.email.to_string(),
        attributes: string_map_to_proto(&customer.attributes),
    }
}

pub(super) fn customer_from_proto(customer: v1::Customer) -> Arc<Customer> {
    Arc::new(Customer {
        id: customer.id.into(),
        name: customer.name.into(),
        email: customer.email.into(),
        attributes: string_map_from_proto(customer.attributes),
    })
}

pub(super) fn customer_sign_in_to_proto(sign_in: &CustomerSignIn) -> internal::CustomerSignIn {
    internal::CustomerSignIn {
        anonymous_visitor_id: id_to_proto(sign_in.anonymous_visitor.as_bytes()),
        visitor_id: id_to_proto(sign_in.visitor.as_bytes()),
        customer: Some(customer_to_proto(&sign_in.customer)),
    }
}

pub(super) fn customer_sign_in_from_proto(
    sign_in: internal::CustomerSignIn,
) -> Result<CustomerSignIn, ConvertError> {
    let visitor = |id: &[u8]| id_from_proto(id, VisitorId::from_uuid, "sign_in.visitor_id");
    Ok(CustomerSignIn {
        anonymous_visitor: visitor(&sign_in.anonymous_visitor_id)?,
        visitor: visitor(&sign_in.visitor_id)?,
        customer: customer_from_proto(sign_in.customer.unwrap_or_default()),
    })
}
