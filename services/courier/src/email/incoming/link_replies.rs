//! Receives a reply that a customer has written on the page behind a link, as if it were an email.

use super::parsed_email::ParsedEmail;
use super::receiver_state::EmailReceiver;
use crate::files::FileNeed;
use crate::quoted_text::clean_email_text;
use frontdesk_core::conversation::{MAX_NAME_CHARS, SenderCheck};
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, LinkReply};
use frontdesk_rpc::ApiError;
use sha2::{Digest as _, Sha256};

/// Links get forwarded, so the sender counts as unchecked and gets no look-ups.
fn email_of_link_reply(reply: LinkReply) -> ParsedEmail {
    let identity = format!("{} {} {}", reply.claimed, reply.client_msg_id.as_str(), reply.text);
    let text = clean_email_text(&reply.text);
    ParsedEmail {
        sender_name: reply.from.as_str().chars().take(MAX_NAME_CHARS).collect(),
        from: Some(reply.from),
        check: SenderCheck::Unverified,
        content_hash: Sha256::digest(identity).into(),
        whole_text: text.clone(),
        reply_text: text,
        is_through_link: true,
        ..ParsedEmail::default()
    }
}

impl EmailReceiver {
    pub(super) async fn receive_reply_through_link(
        &self,
        site: &SiteId,
        reply: LinkReply,
    ) -> Result<ConversationId, ApiError> {
        let site = self.context.desk.find_site_config(site);
        let site = site.await?.ok_or_else(|| ApiError::NotFound("site".into()))?;
        let threads = self.load_threads(vec![reply.claimed]).await?;
        let email = email_of_link_reply(reply);

        let receipt = self.receive_from_sender(&site, &email, threads, FileNeed::Required).await?;
        if let EmailReceipt::Rejected(reason) = receipt {
            return Err(ApiError::Forbidden(reason));
        }

        // The receipt of a duplicate names no conversation.
        let record = self.context.store.find_incoming_email(&site.id, &email.email_id()).await?;
        record.map(|record| record.conversation).ok_or_else(|| ApiError::NotFound("link".into()))
    }
}
