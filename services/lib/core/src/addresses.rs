//! The rules on who may read a conversation, and on which messages count as the customer's own
//! (guarantee P14 in the handbook).
//!
//! Anybody can type Ada's address into a chat, or put it into the `From` of an email. The desk must
//! still answer such a message, because most are honest. But the writer must not get Ada's history
//! or orders that way, and must not get her blocked. Only outsiders count as forgers here: the
//! staff is limited by its roles, and audited. Four rules follow from this.
//!
//! 1. A conversation has one outside reader: a browser, an account or an address. Any other address,
//!    such as one in Cc or one that was only typed, gets only the replies that are sent to it. It
//!    gets no link that opens the conversation, no history and no look-up result, and only the
//!    reader or the staff can ask for a transcript (`conversation/summary/disclosure.rs`).
//! 2. A message is verified or not. It is verified if a JWT, a messenger's own sign-in, DMARC or an
//!    answer to our signed id shows that it comes from the customer. Only such a message can
//!    trigger an action, or get the customer blocked everywhere. `Verification` records the
//!    evidence for people who look into a case later, while decisions read only the `SenderCheck`.
//! 3. An email continues a conversation if it refers to it, and its sender is the reader or in Cc.
//!    Without our signed id, the email must also have been checked like the conversation's
//!    address, so that Ada and a forger never meet. The courier's `email/incoming/threads.rs` has
//!    the exact rules.
//! 4. An agent who is limited to some queues sees the record and the cards of a conversation that
//!    has a verified message (`CustomerRecord::is_opened_by`).
//!
//! For example, Eve sends an email with Ada's address in `From`, and no mail server checks it. It
//! is filed under Ada's record, but triggers no action, and a limited agent sees only an excerpt of
//! that record. The agent's reply goes to Ada, so Eve reads nothing. If Ada answers it, her email
//! has our signed id and is verified, and the agent now sees her record. If Eve lures Ada into
//! citing the forged email instead, and Ada's passes DMARC, it starts a conversation of its own.
//!
//! Only this module turns a claim into a `VerifiedAddress`, which has a known owner. The test
//! `tests/lint/tidy/address_evidence.rs` lists the files that may present evidence for one, or
//! derive an id from a bare address. These further decisions depend on the evidence:
//!
//! | decision | needs | in |
//! |---|---|---|
//! | records join or merge | any verified address | `CustomerRecord::learn_facts` |
//! | cards, export, erasure | the record's verified addresses | `verified_addresses` |
//! | a sender's visitor id and budgets | the channel's check | `CustomerAddress::of_sender` |
//! | a block covers an address | a verified first and last email | `find_doubtful_sender` |
//! | a claim's follow-ups are exported | it is verified or named | `may_belong_to_address_owner` |
//! | a link opens the conversation | the conversation's verified address | `link_binding` |
//! | actions; Mailchimp without asking | a verified message | `VerifiedCustomer::of_asker` |
//! | a code joins two channels | a verified message | `use_customer_code` |
//! | rules on `sender` | the verified sender of the first email | `sender_attributes` |
//! | a left chat is kept for good | a sign-in or a verified address | `has_verified_customer` |
//!
//! A client cannot set the attributes that rules trust (`is_reserved_attribute`), name one of the
//! server's channels, or put an email address into its name. Its page, language, time zone, phone
//! number and other attributes stay claims.

use crate::ids::{SiteId, VisitorId};
use crate::visitor_ids::{address_key, derive_visitor_id, email_visitor_id};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use strum::{EnumString, IntoStaticStr};

pub const EMAIL_CHANNEL: &str = "email";

/// The evidence for an address. It has no order, because decisions use its `SenderCheck`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[derive(Serialize, Deserialize, EnumString, IntoStaticStr, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Verification {
    /// A relay that the site trusts has named it in `Reply-To`.
    Relay,
    /// It is the sender of an email or an SMS that has failed no check. Replies go there.
    Sender,
    /// A staff member or an API key vouches for it.
    Staff,
    /// The site has signed it with `email_verified: true`.
    Jwt,
    /// DMARC at a trusted mail server, a reply to our email, or a messenger's own sign-in.
    Channel,
}

/// How far a message or an address can be trusted, from the least to the most. Only `Verified`
/// grants anything. The others are all "not verified". They differ only so that a cheaper forgery
/// shares no record, thread, block or budget with the honest senders above it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SenderCheck {
    /// The channel says that the sender is forged. A forger must not enter the owner's thread, or
    /// make our rules write to her (test `only_its_sender_continues_a_conversation`).
    Failed,
    /// The address comes from a field that no channel checks, such as `Reply-To`. Its writer would
    /// otherwise enter any record (test `only_from_and_a_trusted_relay_lead_into_a_record`).
    #[default]
    Claimed,
    /// The address comes from the `Reply-To` of a trusted relay, and joins its owner's record.
    /// Anybody can type it into that form, even if DMARC protects it, and would so get the owner's
    /// own emails blocked (test `block_spares_the_owner_after_the_typed_address_is_removed`).
    Relayed,
    /// Nothing speaks for or against the sender, as with an SMS or without DMARC. The message joins
    /// its owner's record, but a forger must not use up her limits or get her blocked (test
    /// `block_and_budget_of_weak_evidence_spare_the_owner`).
    Unverified,
    Verified,
}

impl SenderCheck {
    pub fn is_verified(self) -> bool {
        self == Self::Verified
    }

    /// Whether the message is filed under the record of the address's owner.
    pub fn joins_record(self) -> bool {
        self > Self::Claimed
    }

    /// The evidence to record. `None` if the sender is only a claim.
    pub fn verification(self) -> Option<Verification> {
        match self {
            Self::Verified => Some(Verification::Channel),
            Self::Unverified => Some(Verification::Sender),
            Self::Relayed => Some(Verification::Relay),
            Self::Failed | Self::Claimed => None,
        }
    }
}

/// An address that anybody may have typed. Replies may go there, but it grants nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ClaimedAddress {
    channel: Arc<str>,
    address: Arc<str>,
}

impl ClaimedAddress {
    pub fn new(channel: &str, address: &str) -> Self {
        match channel {
            EMAIL_CHANNEL => Self::email(address),
            _ => Self { channel: channel.into(), address: address.into() },
        }
    }

    /// Ignores only the case of ASCII letters and ASCII spaces at the ends. A plus tag, a dot or a
    /// similar Unicode letter may name the mailbox of another person.
    pub fn email(address: &str) -> Self {
        let address = address.trim_ascii().to_ascii_lowercase().into();
        Self { channel: EMAIL_CHANNEL.into(), address }
    }

    /// The address's first owner. `AddressReleases` maps it to the current one. It must never
    /// become the id of the claimant.
    pub fn owner_id(&self, site: &SiteId) -> VisitorId {
        match &*self.channel {
            EMAIL_CHANNEL => email_visitor_id(site, &self.address),
            channel => derive_visitor_id(&format!("channel/{site}/{channel}/{}", self.address)),
        }
    }

    /// Whether the visitor stands for this address's current owner, or for an earlier one.
    pub fn has_or_had_owner(&self, site: &SiteId, visitor: VisitorId) -> bool {
        address_key(self.owner_id(site)) == address_key(visitor)
    }

    /// A staff member or an API key has named the owner.
    pub fn verify_by_staff(self) -> VerifiedAddress {
        VerifiedAddress { claim: self, verification: Verification::Staff }
    }
}

/// An address that belongs to its owner's record. A message from it may still be forged, so ask
/// `sender_check` before acting for it. Deserialize it only from Frontdesk's own storage and roles.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct VerifiedAddress {
    claim: ClaimedAddress,
    verification: Verification,
}

impl VerifiedAddress {
    pub fn as_str(&self) -> &str {
        &self.claim.address
    }

    pub fn channel(&self) -> &str {
        &self.claim.channel
    }

    /// Only to store or show it.
    pub fn verification(&self) -> Verification {
        self.verification
    }

    pub fn sender_check(&self) -> SenderCheck {
        match self.verification {
            Verification::Relay => SenderCheck::Relayed,
            Verification::Sender => SenderCheck::Unverified,
            Verification::Staff | Verification::Jwt | Verification::Channel => {
                SenderCheck::Verified
            }
        }
    }

    /// Such an address is the customer's only until her account names another. Its next owner would
    /// otherwise join her record (test
    /// `each_owner_of_a_reassigned_address_keeps_their_own_emails`).
    pub fn is_from_account(&self) -> bool {
        self.verification == Verification::Jwt
    }

    /// The address's first owner. Records, blocks and budgets belong to the current one.
    pub fn visitor_id(&self, site: &SiteId) -> VisitorId {
        self.claim.owner_id(site)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CustomerAddress {
    Claimed(ClaimedAddress),
    Verified(VerifiedAddress),
}

impl CustomerAddress {
    pub fn claimed_email(address: &str) -> Self {
        Self::Claimed(ClaimedAddress::email(address))
    }

    pub fn of_sender(channel: &str, sender: &str, check: SenderCheck) -> Self {
        Self::from_stored_verification(ClaimedAddress::new(channel, sender), check.verification())
    }

    /// Only for a verification that Frontdesk has stored or signed, never for one from a request.
    pub fn from_stored_verification(claim: ClaimedAddress, stored: Option<Verification>) -> Self {
        match stored {
            Some(verification) => Self::Verified(VerifiedAddress { claim, verification }),
            None => Self::Claimed(claim),
        }
    }

    /// The address without its evidence.
    pub fn claim(&self) -> &ClaimedAddress {
        match self {
            Self::Claimed(claim) | Self::Verified(VerifiedAddress { claim, .. }) => claim,
        }
    }

    pub fn verified(&self) -> Option<&VerifiedAddress> {
        match self {
            Self::Claimed(_) => None,
            Self::Verified(verified) => Some(verified),
        }
    }

    pub fn verification(&self) -> Option<Verification> {
        self.verified().map(VerifiedAddress::verification)
    }

    pub fn sender_check(&self) -> SenderCheck {
        self.verified().map_or(SenderCheck::Claimed, VerifiedAddress::sender_check)
    }

    pub fn as_str(&self) -> &str {
        &self.claim().address
    }

    pub fn channel(&self) -> &str {
        &self.claim().channel
    }

    pub fn is_email(&self) -> bool {
        self.channel() == EMAIL_CHANNEL
    }

    /// A name in a messenger may look like an email address, but never equals one.
    pub fn equals_email(&self, address: &str) -> bool {
        self.is_email() && self.as_str().eq_ignore_ascii_case(address)
    }

    /// The list has each address once, with the first evidence for its best check.
    pub fn add_to_list(self, list: &mut Vec<Self>) {
        match list.iter_mut().find(|known| known.claim() == self.claim()) {
            Some(known) if known.sender_check() < self.sender_check() => *known = self,
            Some(_) => {}
            None => list.push(self),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn similar_address_has_another_owner() {
        let site = "shop".parse().unwrap();
        let owner = |address| ClaimedAddress::email(address).owner_id(&site);
        let kim = owner("kim@shop.example");

        assert_eq!(owner(" Kim@SHOP.example\n"), kim);
        for similar in [
            "\u{212a}im@shop.example",
            "\u{a0}kim@shop.example",
            "kim@sh\u{43e}p.example",
            "kim+a@shop.example",
            "k.im@shop.example",
        ] {
            assert_ne!(owner(similar), kim, "{similar}");
        }
        assert_ne!(ClaimedAddress::new("forum", "kim@shop.example").owner_id(&site), kim);
    }

    #[test]
    fn list_keeps_the_strongest_evidence() {
        let mut list = Vec::new();
        for (check, expected) in [
            (SenderCheck::Failed, None),
            (SenderCheck::Claimed, None),
            (SenderCheck::Relayed, Some(Verification::Relay)),
            (SenderCheck::Verified, Some(Verification::Channel)),
            (SenderCheck::Unverified, Some(Verification::Channel)),
        ] {
            CustomerAddress::of_sender("email", "kim@shop.example", check).add_to_list(&mut list);
            assert_eq!((list.len(), list[0].verification()), (1, expected));
        }
    }
}
