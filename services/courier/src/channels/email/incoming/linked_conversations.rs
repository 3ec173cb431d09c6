//! Continues a conversation whose address is only claimed in a linked one, which the claimant cannot
//! read. An event in each of the two shows the link to the staff.

use super::parsing::email_identity::link_id_of_sender;
use super::personal_email::PersonalEmail;
use super::receiver_state::EmailReceiver;
use super::thread_search::FoundThread;
use crate::channels::email::received::store::IncomingEmailRecord;
use crate::shared::conversations::submit_unless_erased;
use frontdesk_conversation::LinkKind::{ContinuedFrom, ContinuedIn};
use frontdesk_conversation::{ConversationSummary, SenderCheck};
use frontdesk_core::ids::{ClientMsgId, ConversationId};
use frontdesk_rpc::ApiError;

/// The way from a claimed conversation to the one in which a sender continues it.
pub(super) struct ContinuationLink<'a> {
    pub(super) claimed: &'a ConversationSummary,
    /// Its record names the linked conversation, and is appended once both show the link.
    key: ClientMsgId,
    /// `None` until the link is complete.
    pub(super) thread: Option<FoundThread>,
}

impl EmailReceiver {
    pub(super) async fn find_link<'a>(
        &self,
        found: &'a FoundThread,
        personal: &PersonalEmail<'_>,
    ) -> Result<ContinuationLink<'a>, ApiError> {
        let PersonalEmail { email, sender, .. } = *personal;
        let claimed = &found.summary;
        // The claimant knows the reference and can forge `From`, but must not meet the owner.
        let is_from_owner = found.is_signed || sender.check == SenderCheck::Verified;
        let writer = email.sender_key() + if is_from_owner { "" } else { " unsigned" };

        let mut previous = claimed.id;
        loop {
            let key = link_id_of_sender(&writer, previous);
            let record = self.context.store.find_incoming_email(&claimed.site, &key).await?;
            let Some(record) = record else {
                return Ok(ContinuationLink { claimed, key, thread: None });
            };
            // Never signed: the email has no id of the linked conversation.
            let thread = self.load_threads(vec![record.conversation]).await?.pop();
            let is_over = match &thread {
                Some(thread) => sender.check_for_continuing(&thread.as_candidate()).is_none(),
                None => {
                    let deleted = self.context.store.is_conversation_deleted(record.conversation);
                    deleted.await?
                }
            };
            if !is_over {
                return Ok(ContinuationLink {
                    claimed,
                    key,
                    thread: thread.filter(|_| record.is_appended),
                });
            }
            // A record never changes its conversation, so an erased one passes the link on.
            previous = record.conversation;
        }
    }

    /// Returns the first conversation that any email has proposed for the link.
    pub(super) async fn record_link(
        &self,
        link: &ContinuationLink<'_>,
        record: IncomingEmailRecord,
    ) -> Result<ConversationId, ApiError> {
        let store = &self.context.store;
        let now = self.context.clock.now();
        let stored =
            store.record_incoming_email(&link.claimed.site, &link.key, record, now).await?;
        Ok(stored.conversation)
    }

    /// May be repeated.
    pub(super) async fn complete_link(
        &self,
        link: &ContinuationLink<'_>,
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
