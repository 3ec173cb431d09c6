//! What a conversation tells about its customer's identity. A claim must never count as verified.

use crate::conversation::{
    ConversationSummary, EMAIL_ATTRIBUTE, MessageOrigin, SenderCheck, is_messenger,
};
use crate::email_address::is_address_text;
use serde::Serialize;

#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct VerifiedCustomer<'s> {
    pub external_id: Option<&'s str>,
    pub email: Option<&'s str>,
}

impl<'s> VerifiedCustomer<'s> {
    /// In a chat the proof is the site's JWT. For a mail it is the verdict of the mail server.
    pub fn of_asker(
        summary: &'s ConversationSummary,
        origin: Option<&'s MessageOrigin>,
    ) -> Option<Self> {
        let Some(origin) = origin else {
            let customer = summary.customer.as_ref()?;
            let email = Some(&*customer.email).filter(|email| !email.is_empty());
            return Some(Self { external_id: Some(&customer.id), email });
        };
        let is_verified = origin.sender_check == SenderCheck::Verified
            && !is_messenger(&origin.channel)
            && summary.email_address.as_ref() == Some(&origin.sender);
        is_verified.then_some(Self { external_id: None, email: Some(&origin.sender) })
    }
}

/// An e-mail address of a conversation's visitor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VisitorAddress<'s> {
    pub address: &'s str,
    /// The site has signed the address. Anybody can type any other address.
    pub is_verified: bool,
}

/// Each address once, the verified one first. Other attributes may name other people.
pub fn visitor_addresses(summary: &ConversationSummary) -> Vec<VisitorAddress<'_>> {
    let verified = summary.customer.iter().map(|customer| (&customer.email, true));
    let typed = summary.email_address.iter().chain(summary.attributes.get(EMAIL_ATTRIBUTE));
    let mut addresses: Vec<VisitorAddress<'_>> = Vec::new();
    for (address, is_verified) in verified.chain(typed.map(|address| (address, false))) {
        let address = address.trim();
        let is_new = !addresses.iter().any(|known| known.address.eq_ignore_ascii_case(address));
        if is_new && is_address_text(address) {
            addresses.push(VisitorAddress { address, is_verified });
        }
    }
    addresses
}
