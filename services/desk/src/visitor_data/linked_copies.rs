//! Carries a removal or an erasure to the copies that a split, a forward or a change of the
//! customer has made. It must never touch a conversation that is only merged.

use super::VisitorDataService;
use frontdesk_core::conversation::{
    ConversationSummary, ErasedReason, Event, EventBody, LinkKind, copy_message_id,
};
use frontdesk_core::erasure::PendingErasure;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::principal::Audience;
use frontdesk_proto::convert::event_from_proto;
use frontdesk_rpc::ApiError;
use futures::future::BoxFuture;

impl VisitorDataService {
    /// Removes the copies of one message, or of all. It is boxed, because a copy may have copies.
    pub(super) fn remove_linked_copies(
        &self,
        source: ConversationId,
        original: Option<Seq>,
    ) -> BoxFuture<'_, Result<(), ApiError>> {
        Box::pin(async move {
            let Some(source) = self.find_summary(source).await? else { return Ok(()) };
            for link in source.links() {
                if link.kind.leads_to_copies()
                    && self.find_summary(link.id).await?.is_some_and(|linked| !linked.erased)
                {
                    for seq in self.find_copies(link.id, original).await? {
                        self.remove_message(&source.site, link.id, seq).await?;
                    }
                }
            }
            Ok(())
        })
    }

    /// It may have copies of its own.
    pub(super) fn remove_resent_reply(
        &self,
        site: SiteId,
        conversation: ConversationId,
        seq: Seq,
    ) -> BoxFuture<'_, Result<(), ApiError>> {
        Box::pin(async move {
            self.remove_message(&site, conversation, seq).await.map_err(ApiError::from)
        })
    }

    /// A side conversation goes as a whole, because its replies quote the copies. The others have
    /// a retention of their own, so only an erasure on request reaches them.
    pub(super) fn erase_linked_copies(
        &self,
        source: ConversationSummary,
        reason: ErasedReason,
    ) -> BoxFuture<'_, Result<(), ApiError>> {
        Box::pin(async move {
            for side in self.list_side_conversations(&source).await? {
                let erasures = [PendingErasure::of_conversation(&side, reason)];
                self.remember_erasures(&erasures).await?;
                self.run_erasures(&erasures).await?;
            }

            if reason == ErasedReason::Request && !source.links().is_empty() {
                self.remove_linked_copies(source.id, None).await?;
            }
            Ok(())
        })
    }

    /// Without those that a successor has taken over after a change of the customer.
    pub(super) async fn list_side_conversations(
        &self,
        parent: &ConversationSummary,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        let mut sides = Vec::new();
        for link in parent.links() {
            if link.kind == LinkKind::ForwardedIn {
                sides.extend(self.find_summary(link.id).await?);
            }
        }
        sides.retain(|side| side.parent_id() == Some(parent.id));
        Ok(sides)
    }

    /// The copies stand before the first link of their conversation.
    async fn find_copies(
        &self,
        conversation: ConversationId,
        original: Option<Seq>,
    ) -> Result<Vec<Seq>, ApiError> {
        let mut copies = Vec::new();
        let mut next_page = Some(Seq::ZERO);
        while let Some(after) = next_page {
            let page =
                self.sessions.scan_event_page(conversation, Audience::Internal, after).await?;
            for event in page.events {
                let event = event_from_proto(event, Seq::ZERO)
                    .map_err(|error| ApiError::Internal(error.to_string()))?;
                if let EventBody::Linked(link) = &event.body {
                    copies.retain(|_| original.is_none_or(|seq| link.copied_seqs.contains(&seq)));
                    return Ok(copies);
                }
                copies.extend(may_be_copy_of(&event, original).then_some(event.seq));
            }
            next_page = page.next_page;
        }
        Ok(Vec::new())
    }
}

fn may_be_copy_of(event: &Event, original: Option<Seq>) -> bool {
    let EventBody::Message { client_msg_id: id, .. } = &event.body else { return false };
    original.is_none_or(|seq| [seq, Seq::ZERO].map(copy_message_id).contains(id))
}
