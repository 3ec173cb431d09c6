//! The identity with which an action or a mailing list may act for the author of a message.

use crate::addresses::{CustomerAddress, VerifiedAddress};
use crate::conversation::{ConversationSummary, Disclosure, MessageOrigin, is_messenger};
use serde::{Deserialize, Serialize};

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
            address.verified().filter(|own| own.sender_check().is_verified()).cloned()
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

/// The customer as the shop gets it. It comes from a channel's evidence, never from anybody's words.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActionCustomer(CustomerEvidence);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum CustomerEvidence {
    SignedIn {
        external_id: String,
        email: Option<String>,
    },
    Email(String),
    /// Not the customer's record, because any agent can merge an account into a stranger's.
    Messenger(VerifiedAddress),
}

impl ActionCustomer {
    /// The author of a message with this origin.
    pub fn of_asker(summary: &ConversationSummary, origin: Option<&MessageOrigin>) -> Option<Self> {
        if let Some(origin) = origin.filter(|origin| is_messenger(&origin.channel)) {
            let sender = origin.sender_address()?.verified()?.clone();
            // The link in an email would show the shop's answers to a second reader.
            let is_only_reader =
                summary.email_address.is_none() || summary.verified_email().is_some();
            return is_only_reader.then_some(Self(CustomerEvidence::Messenger(sender)));
        }

        let verified = VerifiedCustomer::of_asker(summary, origin)?;
        let email = verified.email().map(str::to_owned);
        Some(Self(match verified.external_id() {
            Some(id) => CustomerEvidence::SignedIn { external_id: id.into(), email },
            None => CustomerEvidence::Email(email?),
        }))
    }

    pub fn external_id(&self) -> Option<&str> {
        match &self.0 {
            CustomerEvidence::SignedIn { external_id, .. } => Some(external_id),
            CustomerEvidence::Email(_) | CustomerEvidence::Messenger(_) => None,
        }
    }

    pub fn email(&self) -> Option<&str> {
        match &self.0 {
            CustomerEvidence::SignedIn { email, .. } => email.as_deref(),
            CustomerEvidence::Email(email) => Some(email),
            CustomerEvidence::Messenger(_) => None,
        }
    }

    pub fn messenger_account(&self) -> Option<&VerifiedAddress> {
        match &self.0 {
            CustomerEvidence::Messenger(account) => Some(account),
            CustomerEvidence::SignedIn { .. } | CustomerEvidence::Email(_) => None,
        }
    }

    /// The part of the identity that can change hands.
    pub fn address(&self) -> Option<CustomerAddress> {
        let account = self.messenger_account().cloned().map(CustomerAddress::Verified);
        account.or_else(|| self.email().map(CustomerAddress::claimed_email))
    }

    /// Anybody can fake the sender of an SMS. Only a link to that number verifies it.
    pub(crate) fn may_be_forged(&self) -> bool {
        self.messenger_account().is_some_and(|account| !account.sender_check().is_verified())
    }

    /// The form and the confirmation are on the link's page, and no message counts.
    pub(super) fn answers_only_by_link(&self) -> bool {
        self.may_be_forged() || self.writes_by_email()
    }

    pub fn writes_by_email(&self) -> bool {
        matches!(self.0, CustomerEvidence::Email(_))
    }
}
