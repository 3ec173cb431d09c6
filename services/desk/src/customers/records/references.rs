//! Finds or creates the customer that a request names for a new conversation.

use super::access::load_visible_customer;
use super::edits;
use super::lookup::resolve_customer_id;
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_conversation::SignedCustomer;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, VerifiedAddress};
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::rejection;
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::{customer_visitor_id, email_visitor_id};
use frontdesk_desk_core::customers::records::{AddressReleases, CustomerFacts, CustomerRecord};
use frontdesk_desk_store::desk::{DeskDatabase, empty_customer_record};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// The customer of a new conversation.
pub(crate) struct ReferencedCustomer {
    pub(crate) record: CustomerRecord,
    /// For a conversation outside the widget.
    pub(crate) visitor: VisitorId,
    pub(crate) email: Option<CustomerAddress>,
    /// For a conversation in the widget.
    pub(crate) signed_in: Option<(VisitorId, Arc<SignedCustomer>)>,
}

/// Never merges records. An agent who is limited to some queues finds only their customers.
pub(crate) async fn find_or_create_customer(
    call: &ApiCall,
    reference: &v1::CustomerReference,
) -> Result<ReferencedCustomer, DeskError> {
    if !reference.customer_id.is_empty() {
        load_visible_customer(call, &reference.customer_id).await?;
    }
    let store = &call.desk.store;
    let mut facts =
        read_customer_reference(store, call.site(), call.author.at, reference, false).await?;
    if call.caller.is_limited() {
        load_visible_customer(call, &facts.visitor.to_string()).await?;
        // Their word must not strengthen the evidence for an address.
        for address in &mut facts.addresses {
            *address = CustomerAddress::Claimed(address.claim().clone());
        }
    }
    store_referenced_customer(store, call.site(), &facts).await
}

/// With `may_vouch`, an address beside an external id counts as verified.
pub(crate) async fn read_customer_reference(
    store: &DeskDatabase,
    site: &SiteId,
    at: Timestamp,
    reference: &v1::CustomerReference,
    may_vouch: bool,
) -> Result<CustomerFacts, DeskError> {
    let address: Option<EmailAddress> =
        crate::shared::api::parse_optional("customer.email", reference.email.trim())?;
    let (visitor, external_id) = if !reference.customer_id.is_empty() {
        (resolve_customer_id(store, site, &reference.customer_id).await?, String::new())
    } else if !reference.external_id.is_empty() {
        (customer_visitor_id(site, &reference.external_id), reference.external_id.clone())
    } else {
        let missing =
            ApiError::invalid_field("customer", "needs an id, an external id or an email");
        let first_owner = email_visitor_id(site, address.as_ref().ok_or(missing)?.as_str());
        (store.find_current_owner(site, first_owner).await?, String::new())
    };

    // A mistyped recipient must not merge two customers.
    let is_vouched_for = reference.customer_id.is_empty() && (external_id.is_empty() || may_vouch);
    let claim = address.map(|address| ClaimedAddress::email(address.as_str()));
    let given = claim.map(|claim| edits::address_from_staff(claim, is_vouched_for));
    let name = reference.name.trim().to_owned();
    let addresses = Vec::from_iter(given);
    let facts =
        CustomerFacts { name, external_id, addresses, ..CustomerFacts::nothing_about(visitor, at) };
    let mut alone = empty_customer_record(visitor, at);
    alone.learn_facts(site, &facts, &[], &AddressReleases::default());
    edits::check_limits(&alone)?;
    Ok(facts)
}

pub(crate) async fn store_referenced_customer(
    store: &DeskDatabase,
    site: &SiteId,
    facts: &CustomerFacts,
) -> Result<ReferencedCustomer, DeskError> {
    let visitor = facts.visitor;
    let given = facts.addresses.first().cloned();
    let record = store
        .learn_customer_facts(site, facts)
        .await?
        .ok_or_else(|| ApiError::InvalidState(rejection::CUSTOMER_ANONYMOUS.into()))?;

    // The record decides, because another customer may own the given address.
    let email = match given.map(|given| given.claim().clone()) {
        Some(claim) => {
            record.find_address(&claim).cloned().or(Some(CustomerAddress::Claimed(claim)))
        }
        None => record.addresses.iter().find(|known| known.is_email()).cloned(),
    };
    let verified = email.as_ref().and_then(CustomerAddress::verified);
    let signed_in = Some(record.external_id.as_str()).filter(|id| !id.is_empty()).map(|id| {
        let signed = SignedCustomer {
            id: id.into(),
            name: record.name.as_str().into(),
            email: verified.map_or("", VerifiedAddress::as_str).into(),
            email_verification: verified.map(VerifiedAddress::verification),
            ..SignedCustomer::default()
        };
        (customer_visitor_id(site, id), Arc::new(signed))
    });
    let sender = verified.map(|email| record.visitor_of_address(site, email));
    let visitor = sender.or(signed_in.as_ref().map(|(id, _)| *id)).unwrap_or(visitor);
    Ok(ReferencedCustomer { record, visitor, email, signed_in })
}
