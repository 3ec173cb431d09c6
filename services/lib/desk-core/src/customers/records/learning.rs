//! Decides what a record learns from a conversation. Facts only fill gaps, so they may come late or
//! again. A claimed address must never join two records.

use super::facts::CustomerFacts;
use super::{AddressReleases, CustomerEdit, CustomerRecord};
use frontdesk_core::addresses::{CustomerAddress, SenderCheck};
use frontdesk_core::ids::{SiteId, VisitorId};

/// A visitor who types one address after another must leave room for those of the staff.
const MAX_ADDRESSES_WITH_CLAIMS: usize = 8;

impl CustomerFacts {
    /// The visitors whose records `learn_facts` needs.
    pub fn named_visitors(&self, site: &SiteId, releases: &AddressReleases) -> Vec<VisitorId> {
        let verified = self.addresses.iter().filter_map(CustomerAddress::verified);
        let owners = verified.map(|address| releases.current_owner(address.visitor_id(site)));
        owners.chain([self.visitor]).collect()
    }
}

impl CustomerRecord {
    /// Merges in those of `others` that have one of the verified addresses. Two accounts of the shop
    /// stay two customers, so their shared address is only claimed for the second.
    pub fn learn_facts(
        &mut self,
        site: &SiteId,
        facts: &CustomerFacts,
        others: &[Self],
        releases: &AddressReleases,
    ) {
        self.learn_from_owner(site, facts, releases);
        for (field, own, told) in [
            (CustomerEdit::Name, &mut self.name, &facts.name),
            (CustomerEdit::ExternalId, &mut self.external_id, &facts.external_id),
            (CustomerEdit::Phone, &mut self.phone, &facts.phone),
        ] {
            if own.is_empty() && !self.edits.contains(&field) {
                own.clone_from(told);
            }
        }

        let of_old_jwt = self.follow_account_email(site, facts);
        for address in &facts.addresses {
            let claim = address.claim();
            let is_outdated = of_old_jwt == Some(claim)
                || releases.are_outdated(facts, claim.owner_id(site))
                || !facts.are_from_customer() && self.has_released(site, claim);
            if !is_outdated {
                self.learn_address(site, address.clone(), others, releases);
            }
        }
    }

    /// A stranger may have named the record of an address, or have had that address removed.
    fn learn_from_owner(
        &mut self,
        site: &SiteId,
        facts: &CustomerFacts,
        releases: &AddressReleases,
    ) {
        let is_own = |address: &&CustomerAddress| {
            address
                .verified()
                .is_some_and(|own| releases.current_owner(own.visitor_id(site)) == facts.visitor)
        };
        let Some(own) = facts.addresses.iter().find(is_own) else { return };
        let removal = CustomerEdit::RemovedAddress(own.claim().owner_id(site));

        let is_stronger = self.has_unconfirmed_owner() && own.sender_check() > SenderCheck::Relayed;
        if facts.at > self.changed_at {
            self.edits.remove(&removal);
        }

        let has_name = !facts.name.is_empty() && facts.name != own.as_str();
        let is_removed = self.edits.contains(&removal);
        if is_stronger && has_name && !is_removed && !self.edits.contains(&CustomerEdit::Name) {
            self.name.clone_from(&facts.name);
        }
    }

    fn learn_address(
        &mut self,
        site: &SiteId,
        mut address: CustomerAddress,
        others: &[Self],
        releases: &AddressReleases,
    ) {
        let first_owner = address.claim().owner_id(site);
        let owner = releases.current_owner(first_owner);
        let removal = CustomerEdit::RemovedAddress(first_owner);
        // The records may be newer than `releases`.
        let release = CustomerEdit::ReleasedAddress(owner);
        let is_just_released =
            others.iter().chain([&*self]).any(|one| one.edits.contains(&release));
        if self.edits.contains(&removal) || is_just_released {
            return;
        }

        if address.verified().is_some()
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
            self.add_address(site, address, releases);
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
