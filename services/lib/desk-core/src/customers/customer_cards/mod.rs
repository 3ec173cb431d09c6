//! Decides what the server of a customer card learns. A claimed address must never pass.

pub mod shopify;

use crate::customers::records::CustomerRecord;
use frontdesk_core::addresses::EMAIL_CHANNEL;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The verified identity of a customer. The default stands for a customer without one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CustomerCardIdentity {
    pub external_id: Option<String>,
    /// The first of the email addresses.
    pub email: Option<String>,
    /// By channel.
    pub addresses: BTreeMap<String, Vec<String>>,
}

impl CustomerCardIdentity {
    pub fn of_record(record: &CustomerRecord) -> Self {
        let external_id = Some(record.external_id.clone()).filter(|id| !id.is_empty());
        let mut customer = Self { external_id, ..Self::default() };
        for verified in record.verified_addresses() {
            let of_channel = customer.addresses.entry(verified.channel().into()).or_default();
            of_channel.push(verified.as_str().into());
        }
        customer.email = customer.addresses.get(EMAIL_CHANNEL).and_then(|all| all.first().cloned());
        customer
    }
}
