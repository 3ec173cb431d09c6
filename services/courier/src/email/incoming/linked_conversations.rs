//! Continues a conversation whose address is only claimed in a linked one, which the claimant cannot
//! read. An event in each of the two shows the link to the staff.

use super::email_identity::link_id_of_sender;
use super::parsed_email::ParsedEmail;
use super::receiver::{EmailReceiver, PersonalEmail};
use super::store::IncomingEmailRecord;
use super::thread_search::FoundThread;
use crate::channels::conversations::submit_unless_erased;
use crate::channels::files::FileNeed;
use crate::quoted_text::clean_email_text;
use crate::store::store_error_to_api_error;
use frontdesk_core::conversation::LinkKind::{ContinuedFrom, ContinuedIn};
use frontdesk_core::conversation::{ConversationSummary, MAX_NAME_CHARS, SenderCheck};
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId};
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, LinkReply};
use frontdesk_rpc::ApiError;
use sha2::{Digest as _, Sha256};

/// The way from a claimed conversation to the one in which a sender continues it.
pub(super) struct Link<'a> {
    pub(super) claimed: &'a ConversationSummary,
    /// Its record names the linked conversation, and is appended once both show the link.
    key: ClientMsgId,
    /// `None` until the link is complete.
    pub(super) thread: Option<FoundThread>,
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
        let record = self.context.store.find_incoming_email(&site.id, &email.email_id()).await;
        let record = record.map_err(store_error_to_api_error)?;
        record.map(|record| record.conversation).ok_or_else(|| ApiError::NotFound("link".into()))
    }

    pub(super) async fn find_link<'a>(
        &self,
        found: &'a FoundThread,
        personal: &PersonalEmail<'_>,
    ) -> Result<Link<'a>, ApiError> {
        let PersonalEmail { email, sender, .. } = *personal;
        let claimed = &found.summary;
        // The claimant knows the reference and can forge `From`, but must not meet the owner.
        let is_from_owner = found.is_signed || sender.check == SenderCheck::Verified;
        let writer = match email.is_through_link {
            // Its writer gets the link, so a forwarded link must lead to no earlier reply.
            true => email.email_id().as_str().to_owned(),
            false => email.sender_key() + if is_from_owner { "" } else { " unsigned" },
        };

        let mut previous = claimed.id;
        loop {
            let key = link_id_of_sender(&writer, previous);
            let record = self.context.store.find_incoming_email(&claimed.site, &key).await;
            let Some(record) = record.map_err(store_error_to_api_error)? else {
                return Ok(Link { claimed, key, thread: None });
            };
            // Never signed: the email has no id of the linked conversation.
            let thread = self.load_threads(vec![record.conversation]).await?.pop();
            let is_over = match &thread {
                Some(thread) => sender.check_for_continuing(&thread.as_candidate()).is_none(),
                None => {
                    let deleted = self.context.store.is_conversation_deleted(record.conversation);
                    deleted.await.map_err(store_error_to_api_error)?
                }
            };
            if !is_over {
                return Ok(Link { claimed, key, thread: thread.filter(|_| record.is_appended) });
            }
            // A record never changes its conversation, so an erased one passes the link on.
            previous = record.conversation;
        }
    }

    /// Returns the first conversation that any email has proposed for the link.
    pub(super) async fn record_link(
        &self,
        link: &Link<'_>,
        record: IncomingEmailRecord,
    ) -> Result<ConversationId, ApiError> {
        let store = &self.context.store;
        let now = self.context.clock.now();
        let stored = store.record_incoming_email(&link.claimed.site, &link.key, record, now).await;
        stored.map(|record| record.conversation).map_err(store_error_to_api_error)
    }

    /// May be repeated.
    pub(super) async fn complete_link(
        &self,
        link: &Link<'_>,
        conversation: ConversationId,
    ) -> Result<(), ApiError> {
        let Some(linked) = self.context.find_summary(conversation).await? else { return Ok(()) };
        let context = &self.context;
        let claimed = link.claimed;
        submit_unless_erased(context, claimed.id, linked.command_for_link(ContinuedIn, 1)).await?;
        submit_unless_erased(context, linked.id, claimed.command_for_link(ContinuedFrom, 1))
            .await?;
        self.record_link(link, IncomingEmailRecord { conversation, is_appended: true })
            .await
            .map(drop)
    }
}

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
