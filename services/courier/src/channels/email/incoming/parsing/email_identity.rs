//! Derives the ids of an email and of its sender. A change of a derivation would separate senders
//! from their conversations.

use super::parsed_email::ParsedEmail;
use crate::shared::conversations::hashed_message_id;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::addresses::{CustomerAddress, EMAIL_CHANNEL, SenderCheck};
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId, VisitorId};
use frontdesk_core::visitor_ids::derive_visitor_id;

/// Includes the sender, so that nobody can suppress an email by using its Message-ID first.
pub(crate) fn email_id_of_sender(from: &str, passed_dmarc: bool, message_id: &[u8]) -> ClientMsgId {
    let kind = if passed_dmarc { "auth" } else { "mail" };
    hashed_message_id(kind, &[from.as_bytes(), message_id])
}

/// The key of the conversation in which this sender continues another. It equals the id of no
/// email, because `link` is no address.
pub(crate) fn link_id_of_sender(from: &str, claimed: ConversationId) -> ClientMsgId {
    hashed_message_id("mail", &[b"link", from.as_bytes(), claimed.as_bytes()])
}

impl ParsedEmail {
    fn sender_address(&self) -> CustomerAddress {
        let from = self.from.as_ref().map_or("", EmailAddress::as_str);
        CustomerAddress::of_sender(EMAIL_CHANNEL, from, self.check)
    }

    /// A verified sender's address. Each way to claim that address has another key, so a claimant
    /// shares no record, thread or Message-ID with its owner.
    pub(crate) fn sender_key(&self) -> String {
        match self.sender_address() {
            CustomerAddress::Verified(verified) => verified.as_str().to_owned(),
            claimed @ CustomerAddress::Claimed(_) => {
                let way = if self.check == SenderCheck::Failed { "forged" } else { "claimed" };
                let writer = self.sent_by.as_deref().unwrap_or_default();
                format!("{} {way} by {writer}", claimed.as_str())
            }
        }
    }

    /// Like `EmailSender::visitor`, but names the first owner of an address.
    pub(crate) fn sender_visitor_id(&self, site: &SiteId) -> VisitorId {
        match self.sender_address().verified() {
            Some(verified) => verified.visitor_id(site),
            None => derive_visitor_id(&format!("claimant\n{site}\n{}", self.sender_key())),
        }
    }

    pub(crate) fn email_id(&self) -> ClientMsgId {
        if let Some(id) = &self.restored_id {
            return id.clone();
        }

        // A forger who guesses a Message-ID must not make the owner's email a duplicate.
        match self.citation_key() {
            Some(key) if self.check == SenderCheck::Verified => key,
            _ => self.id_for(&[self.message_id.as_bytes(), self.content_hash.as_slice()].concat()),
        }
    }

    /// The sender's later emails find this one's conversation by it.
    pub(crate) fn citation_key(&self) -> Option<ClientMsgId> {
        (!self.message_id.is_empty()).then(|| self.id_for(self.message_id.as_bytes()))
    }

    fn id_for(&self, identity: &[u8]) -> ClientMsgId {
        email_id_of_sender(&self.sender_key(), self.check == SenderCheck::Verified, identity)
    }
}
