//! The things that a conversation knows about its outside reader. A visitor may name any address,
//! so only evidence for that very address makes it verified.

use crate::chat::event::{Event, EventBody};
use crate::chat::values::{ContactDetails, OPENING_MESSAGE_SEQ, SignedCustomer};
use crate::content::email_address::EmailAddress;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, Verification};
use frontdesk_core::ids::Seq;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Correspondents {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) customer: Option<Arc<SignedCustomer>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    contact: Option<Box<ContactDetails>>,
    /// The event that has brought `contact`.
    contact_seq: Seq,
    /// The conversation began with a message from or to this address. No widget shows it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) opening_address: Option<Box<CustomerAddress>>,
    /// The result of the last link, or the staff's last word.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) confirmed: Option<Box<CustomerAddress>>,
}

impl Correspondents {
    pub(crate) fn customer(&self) -> Option<&Arc<SignedCustomer>> {
        self.customer.as_ref()
    }

    pub(crate) fn contact(&self) -> Option<&ContactDetails> {
        self.contact.as_deref()
    }

    pub(crate) fn has_opening_address(&self) -> bool {
        self.opening_address.is_some()
    }

    pub(crate) fn opening_email(&self) -> Option<&CustomerAddress> {
        self.opening_address.as_deref().filter(|address| address.is_email())
    }

    /// An address with quotes counts only if the first email came from it. The courier asks whether
    /// its data format is active, which nobody does for a typed one.
    pub(crate) fn can_write_to(&self, text: &str) -> bool {
        let Ok(address) = text.parse::<EmailAddress>() else { return false };
        !address.is_quoted() || self.opening_email().is_some_and(|own| own.equals_email(text))
    }

    pub(crate) fn apply_event(&mut self, event: &Event) {
        match &event.body {
            EventBody::Message { origin: Some(origin), .. } if event.seq == OPENING_MESSAGE_SEQ => {
                self.opening_address = origin.sender_address().map(Box::new);
            }
            EventBody::ContactProvided(contact) => {
                self.contact = Some(Box::new(contact.clone()));
                self.contact_seq = event.seq;
            }
            EventBody::MessageRemoved { seq, .. } if *seq == self.contact_seq => {
                self.contact.iter_mut().for_each(|contact| contact.text = Arc::default());
            }
            EventBody::CustomerIdentified { customer } => {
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
            EventBody::VerificationChanged { address } => self.confirmed.clone_from(address),
            // Messages go to the number, but anybody can forge its reply. So it allows no look-up.
            EventBody::MessengerAddressChanged {
                opening_channel: Some(channel), address, ..
            } => {
                let claim = ClaimedAddress::new(channel, address);
                let address =
                    CustomerAddress::from_stored_verification(claim, Some(Verification::Sender));
                self.opening_address = Some(Box::new(address));
            }
            EventBody::Erased { .. } => *self = Self::default(),
            _ => {}
        }
    }
}
