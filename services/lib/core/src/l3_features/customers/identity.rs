//! The identity with which a look-up or a mailing list may act for the author of a message.

use crate::addresses::{CustomerAddress, VerifiedAddress};
use crate::conversation::{ConversationSummary, Disclosure, MessageOrigin};

#[derive(Debug, PartialEq, Eq)]
pub struct VerifiedCustomer<'s> {
    external_id: Option<&'s str>,
    email: Option<VerifiedAddress>,
}

impl<'s> VerifiedCustomer<'s> {
    /// In a chat the evidence is the site's JWT. An email needs its own, because anybody can forge
    /// one in a verified conversation.
    pub fn of_asker(
        summary: &'s ConversationSummary,
        origin: Option<&MessageOrigin>,
    ) -> Option<Self> {
        let fit_for_look_ups = |address: CustomerAddress| {
            address.verified().filter(|own| own.verification().allows_look_ups()).cloned()
        };
        let Some(origin) = origin else {
            let customer =
                summary.customer.as_ref().filter(|_| summary.may_disclose(Disclosure::LookUp))?;
            let email = customer.address().and_then(fit_for_look_ups);
            return Some(Self { external_id: Some(&customer.id), email });
        };

        let reader =
            summary.email_address.as_deref().filter(|_| summary.is_private_to_address())?;
        let sender = origin.sender_address().filter(|sender| sender.equals_email(reader))?;
        Some(Self { external_id: None, email: Some(fit_for_look_ups(sender)?) })
    }

    pub fn external_id(&self) -> Option<&str> {
        self.external_id
    }

    pub fn email(&self) -> Option<&str> {
        self.email.as_ref().map(VerifiedAddress::as_str)
    }
}
