//! Decides what a record learns from a conversation. Facts only fill gaps, so they may come late or
//! again. A claimed address must never join two records.

use super::{CustomerAddress, CustomerEdit, CustomerRecord, VisitorAddress, visitor_addresses};
use crate::conversation::{ConversationSummary, Event, EventBody, is_messenger};
use crate::ids::{ConversationId, SiteId, VisitorId};
use crate::time::Timestamp;
use crate::visitor_ids::email_visitor_id;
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
        // A forged mail has another visitor than the address's owner.
        let to_address = |VisitorAddress { address, is_verified }| {
            let is_sender = email_visitor_id(&summary.site, address) == visitor;
            CustomerAddress::email(address, is_verified || is_sender)
        };
        let mut facts = Self {
            conversation: Some(summary.id),
            name: summary.visitor.name.to_string(),
            external_id: summary.customer.iter().map(|signed| &*signed.id).collect(),
            addresses: visitor_addresses(summary).into_iter().map(to_address).collect(),
            ..Self::nothing_about(visitor, summary.started_at)
        };

        for event in events {
            if let EventBody::Message { origin: Some(origin), .. } = &event.body
                && is_messenger(&origin.channel)
            {
                let channel = origin.channel.to_string();
                let address = origin.sender.to_string();
                facts.addresses.push(CustomerAddress { channel, address, is_verified: true });
            }
            if let EventBody::ContactProvided(contact) = &event.body {
                if !contact.phone.is_empty() {
                    facts.phone = contact.phone.to_string();
                }
                // A summary names only an address to which Frontdesk can send.
                if !contact.email.is_ascii() {
                    facts.addresses.push(CustomerAddress::email(&contact.email, false));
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
        let verified = self.addresses.iter().filter(|address| address.is_verified);
        verified.map(|address| address.visitor_id(site)).chain([self.visitor]).collect()
    }
}

impl CustomerRecord {
    /// Merges in those of `others` that have one of the proven addresses. Two accounts of the shop
    /// stay two customers, so their shared address is only claimed for the second.
    pub fn learn_facts(&mut self, site: &SiteId, facts: &CustomerFacts, others: &[Self]) {
        for (field, own, told) in [
            (CustomerEdit::Name, &mut self.name, &facts.name),
            (CustomerEdit::ExternalId, &mut self.external_id, &facts.external_id),
            (CustomerEdit::Phone, &mut self.phone, &facts.phone),
        ] {
            if own.is_empty() && !self.edits.contains(&field) {
                own.clone_from(told);
            }
        }
        for mut address in facts.addresses.iter().cloned() {
            let visitor = address.visitor_id(site);
            let removal = CustomerEdit::RemovedAddress(visitor);
            if self.edits.contains(&removal) {
                continue;
            }

            let holder = others.iter().find(|other| other.visitors.contains(&visitor));
            if let Some(holder) = holder.filter(|_| !self.visitors.contains(&visitor)) {
                address.is_verified &= (holder.external_id.is_empty()
                    || self.external_id.is_empty())
                    && !holder.edits.contains(&removal);
                if address.is_verified {
                    self.join_holder_of_address(site, holder.clone());
                }
            }
            if address.is_verified || self.addresses.len() < MAX_ADDRESSES_WITH_CLAIMS {
                self.add_address(site, address);
            }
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
