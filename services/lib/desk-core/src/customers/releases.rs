//! Addresses that change hands. Each owner is another visitor, so a release moves no conversation.
//! Evidence from before a release must never join the former owner with the next.

use super::{CustomerEdit, CustomerFacts, CustomerRecord};
use frontdesk_core::addresses::{ClaimedAddress, VerifiedAddress};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::{address_key, later_owner_id};
use serde::{Deserialize, Serialize};

/// All former owners of some addresses, each with the time of the release.
#[derive(Debug, Default)]
pub struct AddressReleases(pub Vec<(VisitorId, Timestamp)>);

impl AddressReleases {
    pub fn current_owner(&self, first_owner: VisitorId) -> VisitorId {
        let releases = self.of_address(first_owner).count();
        later_owner_id(first_owner, releases.try_into().unwrap_or(u16::MAX))
    }

    /// Whether the conversation's evidence for the address is that of a former owner.
    pub fn outdate_address_in(
        &self,
        summary: &ConversationSummary,
        address: &ClaimedAddress,
    ) -> bool {
        let visitor = VisitorId::from_uuid(summary.visitor.id);
        let facts = CustomerFacts::nothing_about(visitor, summary.started_at);
        self.are_outdated(&facts, address.owner_id(&summary.site))
    }

    /// Whether the facts name the address as that of a former owner.
    pub(super) fn are_outdated(&self, facts: &CustomerFacts, first_owner: VisitorId) -> bool {
        facts.visitor != self.current_owner(first_owner)
            && self.of_address(first_owner).any(|(id, at)| id == facts.visitor || facts.at < at)
    }

    fn of_address(&self, owner: VisitorId) -> impl Iterator<Item = (VisitorId, Timestamp)> {
        self.0.iter().copied().filter(move |(former, _)| address_key(*former) == address_key(owner))
    }
}

/// The address that the shop's JWT has verified in the account's newest conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountEmail {
    first_owner: VisitorId,
    seen_at: Timestamp,
}

impl CustomerRecord {
    /// The customer's visitor ids for addresses that they no longer have.
    pub fn former_owners(&self) -> impl Iterator<Item = VisitorId> {
        self.edits.iter().filter_map(|edit| match edit {
            CustomerEdit::ReleasedAddress(owner) => Some(*owner),
            _ => None,
        })
    }

    /// Names each by one of its owners. Includes those that stay with a second account.
    pub fn given_up_addresses(&self) -> impl Iterator<Item = VisitorId> {
        self.edits.iter().filter_map(|edit| match edit {
            CustomerEdit::ReleasedAddress(owner) | CustomerEdit::LeftSharedAddress(owner) => {
                Some(*owner)
            }
            _ => None,
        })
    }

    /// Whether the customer has given the address up, and has not named it since.
    pub fn has_released(&self, site: &SiteId, address: &ClaimedAddress) -> bool {
        self.given_up_addresses().any(|former| address.has_or_had_owner(site, former))
            && self.find_address(address).is_none()
    }

    /// Later messages from the address belong to a new visitor. A mere claim releases nothing.
    pub fn release_address(&mut self, site: &SiteId, address: &ClaimedAddress) {
        self.release_address_of(site, address.owner_id(site));
    }

    fn release_address_of(&mut self, site: &SiteId, first_owner: VisitorId) {
        let Some(owner) = self.find_current_owner(first_owner) else { return };
        self.edits.insert(CustomerEdit::ReleasedAddress(owner));
        self.addresses.retain(|known| known.claim().owner_id(site) != first_owner);
    }

    /// The record of a second account has only a claim, but its conversations trust their JWT.
    fn leave_account_address(&mut self, site: &SiteId, first_owner: VisitorId) {
        if self.find_current_owner(first_owner).is_some() {
            return self.release_address_of(site, first_owner);
        }
        self.edits.insert(CustomerEdit::LeftSharedAddress(first_owner));
        self.addresses.retain(|known| known.claim().owner_id(site) != first_owner);
    }

    /// `None` unless the address's current owner is a visitor of this record.
    pub(super) fn find_current_owner(&self, first_owner: VisitorId) -> Option<VisitorId> {
        self.visitors.iter().copied().find(|visitor| {
            address_key(*visitor) == address_key(first_owner)
                && !self.edits.contains(&CustomerEdit::ReleasedAddress(*visitor))
        })
    }

    /// An account has one address, so a newer JWT with another releases the previous one. Returns
    /// the address of an outdated JWT, which the record must not learn.
    pub(super) fn follow_account_email<'f>(
        &mut self,
        site: &SiteId,
        facts: &'f CustomerFacts,
    ) -> Option<&'f ClaimedAddress> {
        // After a merge, the record may also have the chats of a second account.
        if !facts.are_from_customer() || facts.external_id != self.external_id {
            return None;
        }

        let mut addresses = facts.addresses.iter();
        let signed = addresses
            .find(|one| one.verified().is_some_and(VerifiedAddress::is_from_account))?
            .claim();
        let first_owner = signed.owner_id(site);
        if let Some(last) = self.account_email {
            let is_other = last.first_owner != first_owner;
            if facts.at <= last.seen_at {
                return is_other.then_some(signed);
            }
            if is_other {
                self.leave_account_address(site, last.first_owner);
            }
        }

        self.account_email = Some(AccountEmail { first_owner, seen_at: facts.at });
        None
    }
}
