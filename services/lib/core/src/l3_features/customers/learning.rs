//! Decides what a record learns from a conversation. Facts only fill gaps, so they may come late or
//! again. A claimed address must never join two records.

use super::{CustomerEdit, CustomerRecord};
use crate::addresses::{CustomerAddress, Verification};
use crate::conversation::{ConversationSummary, Event, EventBody, is_messenger};
use crate::ids::{ConversationId, SiteId, VisitorId};
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// A visitor who types one address after another must leave room for those of the staff.
const MAX_ADDRESSES_WITH_CLAIMS: usize = 8;

/// The things that are known about one visitor. Each text may be empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerFacts {
    pub visitor: VisitorId,
    pub at: Timestamp,
    /// The conversation that tells them, if any.
    pub conversation: Option<ConversationId>,
    pub name: String,
    /// `visitor` is derived from it.
    pub external_id: String,
    pub phone: String,
    pub addresses: Vec<CustomerAddress>,
}

impl CustomerFacts {
    pub fn nothing_about(visitor: VisitorId, at: Timestamp) -> Self {
        let (name, external_id, phone, addresses) = Default::default();
        Self { visitor, at, conversation: None, name, external_id, phone, addresses }
    }

    pub fn of_conversation(summary: &ConversationSummary, events: &[Event]) -> Self {
        let visitor = VisitorId::from_uuid(summary.visitor.id);
        let mut facts = Self {
            conversation: Some(summary.id),
            name: summary.visitor.name.to_string(),
            external_id: summary.customer.iter().map(|signed| &*signed.id).collect(),
            addresses: summary.addresses.clone(),
            ..Self::nothing_about(visitor, summary.started_at)
        };

        for event in events {
            if let EventBody::Message { origin: Some(origin), .. } = &event.body
                && is_messenger(&origin.channel)
            {
                facts.addresses.extend(origin.sender_address());
            }
            if let EventBody::ContactProvided(contact) = &event.body {
                if !contact.phone.is_empty() {
                    facts.phone = contact.phone.to_string();
                }
                // A summary names only an address to which Frontdesk can send.
                if !contact.email.is_ascii() {
                    facts.addresses.push(CustomerAddress::claimed_email(&contact.email));
                }
            }
        }
        facts
    }

    pub fn is_empty(&self) -> bool {
        let texts = [&self.name, &self.external_id, &self.phone];
        texts.iter().all(|text| text.is_empty()) && self.addresses.is_empty()
    }

    /// The visitors whose records `learn_facts` needs.
    pub fn named_visitors(&self, site: &SiteId) -> Vec<VisitorId> {
        let verified = self.addresses.iter().filter_map(CustomerAddress::verified);
        verified.map(|address| address.visitor_id(site)).chain([self.visitor]).collect()
    }
}

impl CustomerRecord {
    /// Merges in those of `others` that have one of the verified addresses. Two accounts of the shop
    /// stay two customers, so their shared address is only claimed for the second.
    pub fn learn_facts(&mut self, site: &SiteId, facts: &CustomerFacts, others: &[Self]) {
        self.learn_from_owner(site, facts);
        for (field, own, told) in [
            (CustomerEdit::Name, &mut self.name, &facts.name),
            (CustomerEdit::ExternalId, &mut self.external_id, &facts.external_id),
            (CustomerEdit::Phone, &mut self.phone, &facts.phone),
        ] {
            if own.is_empty() && !self.edits.contains(&field) {
                own.clone_from(told);
            }
        }
        for address in &facts.addresses {
            self.learn_address(site, address.clone(), others);
        }
    }

    /// A stranger may have named the record of an address, or have had that address removed.
    fn learn_from_owner(&mut self, site: &SiteId, facts: &CustomerFacts) {
        let is_own = |address: &&CustomerAddress| {
            address.verified().is_some_and(|verified| verified.visitor_id(site) == facts.visitor)
        };
        let Some(own) = facts.addresses.iter().find(is_own) else { return };

        let is_stronger =
            self.has_unconfirmed_owner() && own.verification() > Some(Verification::Relay);
        if facts.at > self.changed_at {
            self.edits.remove(&CustomerEdit::RemovedAddress(facts.visitor));
        }

        let has_name = !facts.name.is_empty() && facts.name != own.as_str();
        let is_removed = self.edits.contains(&CustomerEdit::RemovedAddress(facts.visitor));
        if is_stronger && has_name && !is_removed && !self.edits.contains(&CustomerEdit::Name) {
            self.name.clone_from(&facts.name);
        }
    }

    fn learn_address(&mut self, site: &SiteId, mut address: CustomerAddress, others: &[Self]) {
        let removal = CustomerEdit::RemovedAddress(address.claim().owner_id(site));
        if self.edits.contains(&removal) {
            return;
        }

        if let Some(owner) = address.verified().map(|verified| verified.visitor_id(site))
            && !self.visitors.contains(&owner)
            && let Some(holder) = others.iter().find(|other| other.visitors.contains(&owner))
        {
            let are_two_accounts = !holder.external_id.is_empty() && !self.external_id.is_empty();
            if are_two_accounts || holder.edits.contains(&removal) {
                address = CustomerAddress::Claimed(address.claim().clone());
            } else {
                self.join_holder_of_address(site, holder.clone());
            }
        }
        if address.verified().is_some() || self.addresses.len() < MAX_ADDRESSES_WITH_CLAIMS {
            self.add_address(site, address);
        }
    }

    /// The holder's id stays, and the values of a signed-in customer win.
    fn join_holder_of_address(&mut self, site: &SiteId, mut holder: Self) {
        let id = holder.id;
        if self.external_id.is_empty() {
            std::mem::swap(self, &mut holder);
        }
        self.merge_with(site, holder);
        self.id = id;
    }
}
