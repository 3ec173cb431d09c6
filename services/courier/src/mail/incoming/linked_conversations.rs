//! Continues a conversation whose address is only claimed in a linked one, which the claimant cannot
//! read. An activity in each of the two shows the link to the staff.

use super::mail_identity::link_id_of_sender;
use super::receiver::MailReceiver;
use super::store::IncomingMailRecord;
use super::thread_search::FoundThread;
use super::threads::ThreadEvidence;
use crate::context::store_error_to_api_error;
use crate::mail::record_activity;
use frontdesk_core::conversation::{Activity, ConversationSummary};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::mail::MailAddress;
use frontdesk_rpc::ApiError;

impl MailReceiver {
    /// The evidence is never signed: the claimant may have got our mails at another address before.
    pub(super) async fn find_linked_threads(
        &self,
        claimed: &ConversationSummary,
        from: &MailAddress,
    ) -> Result<Vec<FoundThread>, ApiError> {
        let key = link_id_of_sender(from.as_str(), claimed.id);
        let record = self.context.store.find_incoming_mail(&claimed.site, &key).await;
        let linked = record.map_err(store_error_to_api_error)?.map(|record| record.conversation);
        self.load_threads(Vec::from_iter(linked), ThreadEvidence::Unsigned).await
    }

    /// May be repeated.
    pub(super) async fn link_conversations(
        &self,
        claimed: &ConversationSummary,
        from: &MailAddress,
        conversation: ConversationId,
    ) -> Result<(), ApiError> {
        let Some(linked) = self.find_summary(conversation).await? else { return Ok(()) };
        let context = &self.context;
        record_activity(context, claimed.id, link_activity("continued_in", &linked)).await?;
        record_activity(context, linked.id, link_activity("continued_from", claimed)).await?;
        let key = link_id_of_sender(from.as_str(), claimed.id);
        let record = IncomingMailRecord { conversation, is_appended: true };
        let stored =
            context.store.record_incoming_mail(&claimed.site, &key, record, context.clock.now());
        stored.await.map(drop).map_err(store_error_to_api_error)
    }
}

fn link_activity(kind: &str, other: &ConversationSummary) -> Activity {
    let (other_id, reference) = (other.id.to_string(), other.reference.to_string());
    let id = format!("link:{other_id}").parse().expect("a word and a UUID are a valid id");
    let text = format!("{} the conversation {reference}", kind.replace('_', " "));
    let data = [("conversation_id", &*other_id), ("reference", &*reference)];
    Activity::for_staff(id, kind, &data, &text)
}
