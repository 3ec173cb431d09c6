//! Signed-in customers, in both directions.

use super::{string_map_from_proto, string_map_to_proto};
use crate::v1;
use frontdesk_core::conversation::SignedCustomer;
use std::sync::Arc;

/// To the wire.
pub fn customer_to_proto(customer: &SignedCustomer) -> v1::SignedCustomer {
    v1::SignedCustomer {
        id: customer.id.to_string(),
        name: customer.name.to_string(),
        email: customer.email.to_string(),
        attributes: string_map_to_proto(&customer.attributes),
    }
}

pub(super) fn customer_from_proto(customer: v1::SignedCustomer) -> Arc<SignedCustomer> {
    Arc::new(SignedCustomer {
        id: customer.id.into(),
        name: customer.name.into(),
        email: customer.email.into(),
        attributes: string_map_from_proto(customer.attributes),
    })
}
