//! Finding the stored data of a visitor.

use super::desk::any_desk_route;
use crate::calls::role_calls;
use crate::remote::RemoteDesk;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{SiteId, VisitorId};
use ring::digest::{SHA256, digest};
use std::collections::BTreeMap;
use std::time::Duration;

/// Searching for an address reads all conversations of the site.
const FIND_VISITOR_DEADLINE: Duration = Duration::from_secs(600);

role_calls! {
    "frontdesk.internal.v1.VisitorData", RemoteDesk;
    pub trait VisitorData {
        /// Finds conversations by a visitor id or an e-mail address. Several visitors may have the
        /// same address. `NotFound` if nothing is stored. The summaries have no attributes.
        async fn find_visitor_conversations(
            &site: SiteId,
            &visitor: str,
        ) -> BTreeMap<VisitorId, Vec<ConversationSummary>>
            => any_desk_route().with_deadline(FIND_VISITOR_DEADLINE);

    }
}

/// Selects a customer by the claim `sub` in exports and erasures.
const CUSTOMER_SELECTOR_PREFIX: &str = "customer:";

/// The same on every device. It is a UUIDv8, and does not depend on any key.
pub fn customer_visitor_id(site: &SiteId, customer_id: &str) -> VisitorId {
    let hash = digest(&SHA256, format!("customer/{site}/{customer_id}").as_bytes());
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&hash.as_ref()[..16]);
    VisitorId::from_uuid(uuid::Builder::from_custom_bytes(bytes).into_uuid())
}

/// Replaces `customer:SUB` by the customer's visitor id. Other selectors stay as they are.
pub fn resolve_visitor_selector(site: &SiteId, selector: &str) -> String {
    match selector.strip_prefix(CUSTOMER_SELECTOR_PREFIX) {
        Some(customer_id) => customer_visitor_id(site, customer_id).to_string(),
        None => selector.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A change of the derivation would take their conversations from all customers.
    #[test]
    fn visitor_id_is_derived_from_site_and_subject() {
        let id = |site: &str, sub| customer_visitor_id(&site.parse().unwrap(), sub).to_string();
        assert_eq!(id("demo", "4711"), "22d2b866-daa8-8312-9535-5e9c6deff8e2");
        assert_ne!(id("bank", "4711"), id("demo", "4711"));
        assert_ne!(id("demo", "4712"), id("demo", "4711"));
    }
}
