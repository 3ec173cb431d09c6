//! Finds the current owner of an address that has changed hands.

use super::facts::CustomerFacts;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::addresses::ClaimedAddress;
use frontdesk_core::ids::VisitorId;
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
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AccountEmail {
    pub(super) first_owner: VisitorId,
    pub(super) seen_at: Timestamp,
}
