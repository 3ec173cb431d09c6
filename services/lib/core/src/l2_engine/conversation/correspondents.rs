//! The things that a conversation knows about its outside reader. A visitor may name any address,
//! so only evidence for that very address makes it verified.

use super::{
    Activity, ContactDetails, Conversation, ConversationSummary, EMAIL_ATTRIBUTE, Event, EventBody,
    OPENING_MESSAGE_SEQ, RECIPIENT_ACTIVITY, SignedCustomer,
};
use crate::addresses::{
    ClaimedAddress, CustomerAddress, SenderCheck, Verification, VerifiedAddress,
};
use crate::email_address::{EmailAddress, is_address_text};
use crate::ids::VisitorId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Its data has `address`, and `verification` unless the address is a claim again.
const VERIFICATION_ACTIVITY: &str = "verification";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Correspondents {
    #[serde(skip_serializing_if = "Option::is_none")]
    customer: Option<Arc<SignedCustomer>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    contact: Option<Box<ContactDetails>>,
    /// The conversation began with a message from or to this address. No widget shows it.
    #[serde(skip_serializing_if = "Option::is_none")]
    opening_address: Option<Box<CustomerAddress>>,
    /// The result of the last link, or the staff's last word.
    #[serde(skip_serializing_if = "Option::is_none")]
    confirmed: Option<Box<CustomerAddress>>,
}

pub(super) fn verification_in_activity(activity: &Activity) -> Option<Verification> {
    let is_verification = &*activity.kind == VERIFICATION_ACTIVITY;
    activity.value("verification").parse().ok().filter(|_| is_verification)
}

impl Correspondents {
    pub(super) fn customer(&self) -> Option<&Arc<SignedCustomer>> {
        self.customer.as_ref()
    }

    pub(super) fn contact(&self) -> Option<&ContactDetails> {
        self.contact.as_deref()
    }

    pub(super) fn contact_text_mut(&mut self) -> Option<&mut Arc<str>> {
        self.contact.as_mut().map(|contact| &mut contact.text)
    }

    pub(super) fn has_opening_address(&self) -> bool {
        self.opening_address.is_some()
    }

    pub(super) fn opening_email(&self) -> Option<&CustomerAddress> {
        self.opening_address.as_deref().filter(|address| address.is_email())
    }

    pub(super) fn apply_event(&mut self, event: &Event) {
        match &event.body {
            EventBody::Message { origin: Some(origin), .. } if event.seq == OPENING_MESSAGE_SEQ => {
                self.opening_address = origin.sender_address().map(Box::new);
            }
            EventBody::ContactProvided(contact) => self.contact = Some(Box::new(contact.clone())),
            EventBody::CustomerIdentified(customer) => {
                self.customer = Some(customer.clone());
                // On a shared computer, another person may have typed or confirmed the address.
                self.confirmed = None;
                if let Some(contact) = &mut self.contact
                    && customer.can_receive_email()
                {
                    contact.email = customer.email.clone();
                }
            }
            EventBody::RecipientsChanged(recipients) => {
                let to = recipients.to.as_ref().map_or("", EmailAddress::as_str);
                self.confirmed.take_if(|confirmed| !confirmed.equals_email(to));
            }
            EventBody::Activity(activity) if &*activity.kind == VERIFICATION_ACTIVITY => {
                let claim = ClaimedAddress::email(activity.value("address"));
                let stored = verification_in_activity(activity);
                let address = CustomerAddress::from_stored_verification(claim, stored);
                self.confirmed = Some(Box::new(address));
            }
            // Messages go to the number, but anybody can forge its reply. So it allows no look-up.
            EventBody::Activity(activity) if &*activity.kind == RECIPIENT_ACTIVITY => {
                let claim =
                    ClaimedAddress::new(activity.value("channel"), activity.value("address"));
                let address =
                    CustomerAddress::from_stored_verification(claim, Some(Verification::Sender));
                self.opening_address = Some(Box::new(address));
            }
            EventBody::Erased { .. } => *self = Self::default(),
            _ => {}
        }
    }
}

impl Conversation {
    /// The visitor's address, as it was given or corrected. It can be parsed as a `EmailAddress`.
    pub(super) fn visitor_address(&self) -> Option<&Arc<str>> {
        if let Some(corrected) = self.corrected_address() {
            return Some(corrected).filter(|address| !address.is_empty());
        }

        let candidates = [
            self.correspondents.contact().map(|contact| &contact.email),
            self.correspondents.customer().map(|customer| &customer.email),
            self.attributes.get(EMAIL_ATTRIBUTE),
        ];
        candidates.into_iter().flatten().find(|text| text.parse::<EmailAddress>().is_ok())
    }

    /// See `ConversationSummary::addresses`. Other attributes may name other people.
    pub(super) fn list_addresses(&self) -> Vec<CustomerAddress> {
        let Correspondents { customer, opening_address, confirmed, .. } = &*self.correspondents;
        let opening = opening_address.as_deref();
        let typed = self.attributes.get(EMAIL_ATTRIBUTE).map(|text| text.trim());
        let candidates = [
            opening.filter(|address| !address.is_email()).cloned(),
            self.visitor_address().map(|address| CustomerAddress::claimed_email(address)),
            opening.cloned(),
            customer.as_ref().and_then(|customer| customer.address()),
            confirmed.as_deref().cloned(),
            typed.filter(|text| is_address_text(text)).map(CustomerAddress::claimed_email),
        ];

        let mut addresses = Vec::new();
        candidates.into_iter().flatten().for_each(|address| address.add_to_list(&mut addresses));
        addresses
    }

    pub(super) fn is_read_only_by_email(&self) -> bool {
        let opening = self.correspondents.opening_email();
        opening.is_some_and(|own| self.visitor_address().is_some_and(|to| own.equals_email(to)))
    }

    /// For a conversation that the staff has written first or imported. Its address is verified
    /// only if the visitor is the one that nobody but the address's owner can be.
    pub(super) fn remember_address_from_staff(&mut self) {
        let claim = self.visitor_address().map(|address| ClaimedAddress::email(address));
        let own = claim.filter(|claim| claim.has_or_had_owner(&self.site, self.visitor_id()));
        self.correspondents.opening_address =
            own.map(|own| Box::new(CustomerAddress::Verified(own.verify_by_staff())));
    }

    /// The visitor may have changed the address since the caller has read it.
    pub(super) fn events_for_verification(&self, address: &CustomerAddress) -> Vec<EventBody> {
        let is_current = self.visitor_address().is_some_and(|to| address.equals_email(to));
        let verifies_it = |known: &CustomerAddress| {
            known.claim() == address.claim() && known.verified().is_some()
        };
        let is_change = match address {
            CustomerAddress::Verified(_) => {
                let history = &self.reader_history;
                history.lacks_verified_message && !history.was_redirected
                    || !self.list_addresses().iter().any(verifies_it)
            }
            CustomerAddress::Claimed(_) => {
                self.correspondents.confirmed.as_deref().is_some_and(verifies_it)
            }
        };
        if !(is_current && is_change) {
            return vec![];
        }

        let id = format!("verification:{}", self.head_seq.get()).parse().expect("a message id");
        let verification: &str = address.verification().map_or("", Into::into);
        let data = [("address", address.as_str()), ("verification", verification)];
        let state = if verification.is_empty() { "no longer verified" } else { "verified" };
        let text = format!("{} is {state}", address.as_str());
        let activity = Activity::for_staff(id, VERIFICATION_ACTIVITY, &data, &text);
        vec![EventBody::Activity(activity.into())]
    }
}

impl ConversationSummary {
    /// Whether one of the visitor's addresses is more than a claim.
    pub fn has_known_owner(&self) -> bool {
        self.addresses.iter().any(|address| address.verified().is_some())
    }

    /// `email_address`, if the conversation's reader is known to own it.
    pub fn verified_email(&self) -> Option<&VerifiedAddress> {
        let to = self.email_address.as_deref()?;
        self.addresses.iter().find(|address| address.equals_email(to))?.verified()
    }

    /// How `email_address` was checked.
    pub fn email_check(&self) -> SenderCheck {
        self.verified_email().map_or(SenderCheck::Claimed, VerifiedAddress::sender_check)
    }

    /// The address whose owner is the visitor. It stays after the staff has changed the recipient.
    pub fn email_of_visitor(&self) -> Option<&VerifiedAddress> {
        let visitor = VisitorId::from_uuid(self.visitor.id);
        let emails = self.addresses.iter().filter(|address| address.is_email());
        emails
            .filter(|address| address.claim().has_or_had_owner(&self.site, visitor))
            .find_map(CustomerAddress::verified)
    }

    /// Anybody can write through a relay or with an unchecked `From`. Such a conversation must
    /// therefore not count against a sender with better evidence.
    pub fn has_weaker_evidence_than(&self, check: SenderCheck) -> bool {
        self.email_of_visitor().is_some_and(|own| own.sender_check() < check)
    }

    /// A link can verify only this address. A stranger may have talked the staff into another one.
    pub fn address_claimed_by_browser(&self) -> Option<&str> {
        let is_claimed = self.is_readable_in_widget() && !self.is_private_to_address();
        self.email_address.as_deref().filter(|_| is_claimed && !self.reader_history.was_redirected)
    }

    /// Whether only the owner of `email_address` can read the conversation. Another person may
    /// still have written in it.
    pub fn is_private_to_address(&self) -> bool {
        self.is_read_only_by_email || self.verified_email().is_some()
    }
}
