//! Addresses that change hands. Each owner is another visitor, so a release moves no conversation.
//! Evidence from before a release must never join the former owner with the next.

use super::address_owners::AccountEmail;
use super::{CustomerEdit, CustomerFacts, CustomerRecord};
use frontdesk_core::addresses::{ClaimedAddress, VerifiedAddress};
use frontdesk_core::ids::{SiteId, VisitorId};

impl CustomerRecord {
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
