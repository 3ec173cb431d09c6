//! Publishes the changed rows of customers' inboxes to the gateways that watch them.
//!
//! A row shows the conversation in memory, which may be ahead of the journal. It therefore waits
//! until that conversation has nothing uncommitted, and one row then covers all commits since the last.

use super::shard_state::Shard;
use crate::actor_map::ActorState;
use frontdesk_conversation_proto::summary_to_inbox_row;
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_proto::internal::delivery::Kind;
use frontdesk_proto::internal::{CustomerInboxDelivery, ShardRestart};

impl Shard {
    /// Only for changes that the customer may see, because even an unchanged row would tell her when
    /// the staff writes a note.
    pub(super) fn note_changed_inbox_row(&mut self, id: ConversationId) {
        if self.deps.inbox_watchers.has_any() {
            self.changed_inbox_rows.insert(id);
        }
    }

    pub(super) fn queue_changed_inbox_rows(&mut self) {
        for id in std::mem::take(&mut self.changed_inbox_rows) {
            let visitor = match self.actors.peek_actor(id) {
                // Its load has failed after a rejected append, and a sweep will load it again. That
                // load may find no new event, so only this entry remembers the earlier commits.
                ActorState::Absent if self.unpublished_after.contains_key(&id) => {
                    self.changed_inbox_rows.insert(id);
                    continue;
                }
                ActorState::Absent => continue,
                ActorState::InMemory(active) if active.is_durable() => {
                    active.conversation.as_ref().map(|conversation| conversation.visitor_id())
                }
                ActorState::InMemory(_) | ActorState::Loading => {
                    self.changed_inbox_rows.insert(id);
                    continue;
                }
            };
            if let Some(visitor) = visitor {
                self.queue_inbox_row(id, visitor);
            }
        }
    }

    /// For changes whose rows this shard cannot publish, although no batch is missing: those before
    /// a panic, those that the journal has taken back, and the last ones of the former owner. A gateway
    /// may have seen the move, and read the journal, before the claim has fenced that owner.
    pub(super) fn ask_inbox_watchers_to_reload(&mut self) {
        let gateways = self.deps.inbox_watchers.all_gateways();
        let restart = ShardRestart { shard: self.id.get().into() };
        self.outgoing_batches.add_delivery(&gateways, Kind::ShardRestart(restart));
    }

    /// `visitor` may be the one who had the conversation before a sign-in, and then loses its row.
    pub(super) fn queue_inbox_row(&mut self, id: ConversationId, visitor: VisitorId) {
        if !self.deps.inbox_watchers.has_any() {
            return;
        }
        let Some(conversation) =
            self.actors.get(id).and_then(|active| active.conversation.as_ref())
        else {
            return;
        };

        let gateways = self.deps.inbox_watchers.gateways_for_row(conversation.site(), visitor);
        if gateways.is_empty() {
            return;
        }

        let is_listed = conversation.visitor_id() == visitor && !conversation.is_erased();
        let delivery = CustomerInboxDelivery {
            site: conversation.site().to_string(),
            visitor: visitor.to_string(),
            conversation: id.to_string(),
            row: is_listed.then(|| summary_to_inbox_row(&conversation.summary())),
        };
        self.outgoing_batches.add_delivery(&gateways, Kind::CustomerInbox(Box::new(delivery)));
    }
}
