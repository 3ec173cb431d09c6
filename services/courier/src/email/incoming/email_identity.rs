//! Derives the ids of a mail and of its sender. A change of a derivation would separate senders
//! from their conversations.

use super::parsed_email::ParsedEmail;
use crate::channels::conversations::hashed_message_id;
use frontdesk_core::conversation::SenderCheck;
use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId, VisitorId};
use frontdesk_core::visitor_ids::{derive_visitor_id, email_visitor_id};

/// A forged mail neither joins the history of the address's owner nor uses their budgets.
pub(super) fn sender_visitor_id(
    site: &SiteId,
    from: &EmailAddress,
    check: SenderCheck,
) -> VisitorId {
    match check {
        SenderCheck::Failed => derive_visitor_id(&format!("forged-mail\n{site}\n{from}")),
        SenderCheck::Verified | SenderCheck::Unverified => email_visitor_id(site, from.as_str()),
    }
}

/// Includes the sender, so that nobody can suppress a mail by using its Message-ID first.
pub(super) fn email_id_of_sender(from: &str, message_id: &[u8]) -> ClientMsgId {
    hashed_message_id("mail", &[from.as_bytes(), message_id])
}

/// The key of the conversation in which this sender continues another. It equals the id of no mail,
/// because `link` is no address.
pub(super) fn link_id_of_sender(from: &str, claimed: ConversationId) -> ClientMsgId {
    hashed_message_id("mail", &[b"link", from.as_bytes(), claimed.as_bytes()])
}

impl ParsedEmail {
    pub(super) fn email_id(&self) -> ClientMsgId {
        if let Some(id) = &self.restored_id {
            return id.clone();
        }

        let from = self.from.as_ref().map_or("", EmailAddress::as_str);
        match self.message_id.as_str() {
            "" => email_id_of_sender(from, &self.content_hash),
            message_id => email_id_of_sender(from, message_id.as_bytes()),
        }
    }
}
