//! Finds the copies that a split, a forward or a change of the customer has made, so that a removal
//! or an erasure reaches them. It must never return a conversation that is only merged.

use super::service::VisitorDataService;
use crate::shared::error::DeskError;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{ConversationSummary, Event, EventBody, LinkKind};
use frontdesk_conversation_proto::event_from_proto;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_rpc::ApiError;

impl VisitorDataService {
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
    pub(super) async fn find_copies(
        &self,
        conversation: ConversationId,
        original: Option<Seq>,
    ) -> Result<Vec<Seq>, DeskError> {
        let mut copies = Vec::new();
        let mut next_page = Some(Seq::ZERO);
        while let Some(after) = next_page {
            let page = self
                .sessions
                .scan_event_page(conversation, Audience::Internal, after, SystemRight::Privacy)
                .await?;
            for event in page.events {
                let event = event_from_proto(event, Seq::ZERO)?;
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

/// The message of a forward names no single original, because it quotes all that its link lists.
fn may_be_copy_of(event: &Event, original: Option<Seq>) -> bool {
    let EventBody::Message { copied_seq, .. } = event.body else { return false };
    original.zip(copied_seq).is_none_or(|(original, copied)| original == copied)
}
