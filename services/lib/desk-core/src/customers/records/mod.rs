//! Customers as records. A record must never give one visitor the rights of another.
//!
//! Ada may sign in on the website today and write by email tomorrow, and the team may learn only
//! later that both are the same person. So a conversation names only its visitor, and never a
//! customer. An external id and a verified address each hash to a visitor id, and a customer's
//! record is a set of such ids. Merging two records therefore rewrites no conversation.
//!
//! An address can change hands, so each of its owners is another visitor (`releases`). Only the
//! last 16 bits of the id change with each row in `released_addresses`, which lets a conversation
//! recognise an owner without a query. Code that files a message must call `find_current_owner`.
//!
//! The courier fills the records from conversations (`learning`), and the desk does the same for a
//! record that it needs at once. Both may write at the same time, so a change replaces whole
//! records, and only if their versions still match.

mod address_owners;
mod authorship;
mod facts;
mod learning;
mod releases;

pub use address_owners::{AccountEmail, AddressReleases};
pub use authorship::{find_doubtful_sender, may_belong_to_address_owner};
pub use facts::CustomerFacts;
pub use frontdesk_conversation::VerifiedCustomer;

use frontdesk_conversation::{
    ConversationSummary, MAX_ATTRIBUTE_KEY_BYTES, MAX_EMAIL_BYTES, MAX_NAME_CHARS, MAX_PHONE_BYTES,
};
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, SenderCheck, VerifiedAddress};
use frontdesk_core::ids::{CompanyId, CustomerId, SiteId, VisitorId};
use frontdesk_core::size_limits;
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::{address_key, customer_visitor_id};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A page of 100 records stays below gRPC's 4 MiB.
const MAX_RECORD_BYTES: usize = 32 * 1024;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct CustomerRecord {
    pub id: CustomerId,
    /// Another number after each change; 0 if the record is not stored.
    pub version: u64,
    pub created_at: Timestamp,
    pub changed_at: Timestamp,
    /// Such a record rejects every change.
    pub is_being_erased: bool,
    pub name: String,
    /// The shop's own id.
    pub external_id: String,
    /// Always a claim. A verified number is the address of its channel.
    pub phone: String,
    pub note: String,
    /// The verified ones come first.
    pub addresses: Vec<CustomerAddress>,
    pub attributes: BTreeMap<String, CustomerAttribute>,
    /// Includes the record's own id, so that id still finds the customer after a merge.
    pub visitors: BTreeSet<VisitorId>,
    /// No conversation may undo these.
    pub edits: BTreeSet<CustomerEdit>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account_email: Option<AccountEmail>,
    #[serde(default)]
    pub company: Membership,
}

/// How a customer's company is found.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Membership {
    #[default]
    ByDomain,
    /// The domains count again if this company is deleted.
    Chosen(CompanyId),
    /// The customer has no company, whatever the domains.
    Excluded,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CustomerAttribute {
    Text(String),
    Number(f64),
    Flag(bool),
    Time(Timestamp),
}

/// A part of a record that the staff or a program has set.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CustomerEdit {
    Name,
    ExternalId,
    Phone,
    Note,
    /// Names the address by its first owner.
    RemovedAddress(VisitorId),
    /// This owner no longer has the address. The store tells all who look for the current one.
    ReleasedAddress(VisitorId),
    /// The account has moved away from an address that another record holds. Names its first owner.
    LeftSharedAddress(VisitorId),
}

fn find_best_check(addresses: &[CustomerAddress]) -> SenderCheck {
    addresses.iter().map(CustomerAddress::sender_check).max().unwrap_or(SenderCheck::Claimed)
}

impl CustomerRecord {
    pub fn new(id: CustomerId, created_at: Timestamp) -> Self {
        Self {
            id,
            version: 0,
            created_at,
            changed_at: created_at,
            is_being_erased: false,
            name: String::new(),
            external_id: String::new(),
            phone: String::new(),
            note: String::new(),
            addresses: Vec::new(),
            attributes: BTreeMap::new(),
            visitors: [VisitorId::from_uuid(id.as_uuid())].into(),
            edits: BTreeSet::new(),
            account_email: None,
            company: Membership::ByDomain,
        }
    }

    /// The one name that the staff sees everywhere. May be empty.
    pub fn display_name(&self) -> &str {
        let address = self.addresses.first().map_or("", CustomerAddress::as_str);
        let names = [self.name.as_str(), address, &self.phone, &self.external_id];
        names.into_iter().find(|name| !name.is_empty()).unwrap_or_default()
    }

    pub fn verified_addresses(&self) -> impl Iterator<Item = &VerifiedAddress> {
        self.addresses.iter().filter_map(CustomerAddress::verified)
    }

    pub fn best_sender_check(&self) -> SenderCheck {
        find_best_check(&self.addresses)
    }

    /// Whether the record only collects the emails of an address that a stranger may have typed into
    /// a relay's form, or that the staff has removed. The address's owner may be another person.
    pub fn has_unconfirmed_owner(&self) -> bool {
        let is_removed = |edit: &CustomerEdit| match edit {
            CustomerEdit::RemovedAddress(first_owner) => {
                self.find_current_owner(*first_owner).is_some()
            }
            _ => false,
        };
        let is_weak = match self.best_sender_check() {
            SenderCheck::Failed | SenderCheck::Claimed => self.edits.iter().any(is_removed),
            SenderCheck::Relayed => true,
            SenderCheck::Unverified | SenderCheck::Verified => false,
        };
        is_weak && self.external_id.is_empty()
    }

    /// Whether a forger may have begun this conversation of a better known customer. Her later
    /// answer does not make the first message hers.
    pub fn is_better_verified_than(&self, summary: &ConversationSummary) -> bool {
        let check = find_best_check(&summary.addresses);
        let is_from_address =
            summary.reader_history.lacks_verified_message || summary.email_of_visitor().is_some();
        let is_better_known = self.best_sender_check() > check || !self.external_id.is_empty();

        is_from_address && !check.is_verified() && is_better_known
    }

    /// Whether a limited agent of this conversation may see the record: the conversation has a
    /// verified message, or the record holds nothing but its claim.
    pub fn is_opened_by(&self, summary: &ConversationSummary) -> bool {
        let is_only_claim = !summary.has_known_owner()
            && self.verified_visitors(&summary.site).is_empty()
            && self.former_owners().next().is_none()
            && !self.has_unconfirmed_owner();

        !summary.reader_history.lacks_verified_message || is_only_claim
    }

    pub fn find_address(&self, claim: &ClaimedAddress) -> Option<&CustomerAddress> {
        self.addresses.iter().find(|known| known.claim() == claim)
    }

    /// The visitors of the external id and of the verified addresses.
    pub fn verified_visitors(&self, site: &SiteId) -> BTreeSet<VisitorId> {
        let signed_in = Some(&self.external_id).filter(|id| !id.is_empty());
        let signed_in = signed_in.map(|id| customer_visitor_id(site, id));
        let senders =
            self.verified_addresses().map(|address| self.visitor_of_address(site, address));
        senders.chain(signed_in).collect()
    }

    /// The customer's visitor id for one of the record's addresses.
    pub fn visitor_of_address(&self, site: &SiteId, address: &VerifiedAddress) -> VisitorId {
        let first_owner = address.visitor_id(site);
        self.find_current_owner(first_owner).unwrap_or(first_owner)
    }

    /// A verified address stays verified.
    pub fn add_address(
        &mut self,
        site: &SiteId,
        added: CustomerAddress,
        releases: &AddressReleases,
    ) {
        let owner = added.verified().map(|own| releases.current_owner(own.visitor_id(site)));
        self.visitors.extend(owner);
        self.list_address(site, added);
    }

    fn list_address(&mut self, site: &SiteId, added: CustomerAddress) {
        if let Some(verified) = added.verified() {
            self.edits.remove(&CustomerEdit::RemovedAddress(verified.visitor_id(site)));
        }
        added.add_to_list(&mut self.addresses);
        self.addresses.sort_by_key(|address| address.verified().is_none());
    }

    /// Its visitor stays, because it may have conversations.
    pub fn remove_address(&mut self, site: &SiteId, removed: &ClaimedAddress) {
        self.addresses.retain(|known| known.claim() != removed);
        self.edits.insert(CustomerEdit::RemovedAddress(removed.owner_id(site)));
    }

    pub fn has_removed(&self, site: &SiteId, address: &ClaimedAddress) -> bool {
        self.edits.contains(&CustomerEdit::RemovedAddress(address.owner_id(site)))
    }

    /// This record's values win, unless only the other's were edited.
    pub fn merge_with(&mut self, site: &SiteId, other: Self) {
        let own_account = self.external_id.clone();
        for (field, own, others) in [
            (CustomerEdit::Name, &mut self.name, other.name),
            (CustomerEdit::ExternalId, &mut self.external_id, other.external_id),
            (CustomerEdit::Phone, &mut self.phone, other.phone),
        ] {
            let is_better = other.edits.contains(&field) && !self.edits.contains(&field);
            if own.is_empty() || is_better && !others.is_empty() {
                *own = others;
            }
        }

        if self.external_id != own_account {
            self.account_email = other.account_email;
        }
        if self.company == Membership::ByDomain {
            self.company = other.company;
        }
        self.note = format!("{}\n\n{}", self.note, other.note).trim().to_owned();
        self.created_at = self.created_at.min(other.created_at);
        for (key, value) in other.attributes {
            self.attributes.entry(key).or_insert(value);
        }
        self.visitors.extend(other.visitors);
        self.edits.extend(other.edits);
        other.addresses.into_iter().for_each(|address| self.list_address(site, address));
    }

    /// The first field that is too large, and its limit.
    pub fn find_exceeded_limit(&self) -> Option<(&'static str, String)> {
        let longest_key = self.attributes.keys().map(String::len).max().unwrap_or(0);
        let longest_address = self.addresses.iter().map(|a| a.as_str().len()).max().unwrap_or(0);
        let bytes = serde_json::to_vec(self).map_or(usize::MAX, |json| json.len());
        let limits = [
            ("name", self.name.chars().count(), MAX_NAME_CHARS, "characters"),
            ("external_id", self.external_id.len(), size_limits::EXTERNAL_ID.max, "bytes"),
            ("phone", self.phone.len(), MAX_PHONE_BYTES, "bytes"),
            ("addresses", self.addresses.len(), size_limits::CUSTOMER_ADDRESSES.max, "entries"),
            ("addresses", longest_address, MAX_EMAIL_BYTES, "bytes in an address"),
            ("attributes", self.attributes.len(), size_limits::RECORD_ATTRIBUTES.max, "entries"),
            ("attributes", longest_key, MAX_ATTRIBUTE_KEY_BYTES, "bytes in a key"),
            ("customer", self.visitors.len(), 200, "visitor ids"),
            ("customer", bytes, MAX_RECORD_BYTES, "bytes"),
        ];
        let (field, _, limit, unit) = limits.into_iter().find(|(_, size, max, _)| size > max)?;
        Some((field, format!("has at most {limit} {unit}")))
    }

    /// The customer's visitor ids for addresses that they no longer have.
    pub fn former_owners(&self) -> impl Iterator<Item = VisitorId> {
        self.edits.iter().filter_map(|edit| match edit {
            CustomerEdit::ReleasedAddress(owner) => Some(*owner),
            _ => None,
        })
    }

    /// `None` unless the address's current owner is a visitor of this record.
    fn find_current_owner(&self, first_owner: VisitorId) -> Option<VisitorId> {
        self.visitors.iter().copied().find(|visitor| {
            address_key(*visitor) == address_key(first_owner)
                && !self.edits.contains(&CustomerEdit::ReleasedAddress(*visitor))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn visitor_id_is_derived_from_site_and_subject() {
        let id = |site: &str, sub| customer_visitor_id(&site.parse().unwrap(), sub).to_string();
        assert_eq!(id("demo", "4711"), "22d2b866-daa8-8312-9535-5e9c6deff8e2");
        assert_ne!(id("bank", "4711"), id("demo", "4711"));
    }
}
