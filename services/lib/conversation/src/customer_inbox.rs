//! The order and the counts of a customer's own list of conversations.

use crate::chat::summary::fields::ConversationSummary;
use frontdesk_core::ids::{ConversationId, NodeId, Seq, VisitorId};
use frontdesk_core::time::Timestamp;
use std::collections::BTreeMap;

/// The place of a conversation in an inbox. The highest comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct InboxPosition {
    pub sorted_at: Timestamp,
    pub conversation: ConversationId,
}

impl InboxPosition {
    /// Whether a page that begins after `start` may have this conversation.
    pub fn follows(self, start: Option<Self>) -> bool {
        start.is_none_or(|start| self < start)
    }
}

/// The unread replies of one conversation, at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InboxCount {
    pub conversation: ConversationId,
    /// The last event that the customer may see.
    pub head_seq: Seq,
    pub read_seq: Seq,
    pub unread: u32,
}

impl InboxCount {
    /// No later count brings the conversation back.
    pub fn of_removed(conversation: ConversationId) -> Self {
        Self { conversation, head_seq: Seq::new(u32::MAX), read_seq: Seq::ZERO, unread: 0 }
    }

    /// A read mark can get lost in a crash, so it decides only between equal heads.
    pub fn is_newer_than(self, other: Self) -> bool {
        (self.head_seq, self.read_seq) > (other.head_seq, other.read_seq)
    }
}

/// An inbox as the journal knows it. It leaves out erased conversations.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredInbox {
    /// Counts all conversations that are not in `unsettled`.
    pub counts: Vec<InboxCount>,
    /// The requested page of these conversations, in their order.
    pub page: Vec<ConversationSummary>,
    pub has_more: bool,
    /// Only their owners can tell. The summary of a live chat lacks its plain messages, and one of
    /// version 0.1 has no `CustomerView`.
    pub unsettled: Vec<ConversationId>,
}

/// The visitors whose inboxes are watched at a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InboxWatchList {
    pub gateway: NodeId,
    /// Rises with each list of this gateway, so that a late one undoes nothing.
    pub number: u64,
    pub visitors: Vec<VisitorId>,
    /// The gateway has no others. Otherwise the list only adds.
    pub is_complete: bool,
}

/// Sums the counts of an inbox. They may arrive twice and in any order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UnreadTally {
    counts: BTreeMap<ConversationId, InboxCount>,
    total: u32,
}

impl UnreadTally {
    /// Returns false, and changes nothing, unless the count is newer than the known one.
    pub fn update(&mut self, count: InboxCount) -> bool {
        let known = self.counts.get(&count.conversation).copied();
        if known.is_some_and(|known| !count.is_newer_than(known)) {
            return false;
        }

        self.total =
            (self.total - known.map_or(0, |known| known.unread)).saturating_add(count.unread);
        self.counts.insert(count.conversation, count);
        true
    }

    pub fn add_tally(&mut self, other: Self) {
        for count in other.counts.into_values() {
            self.update(count);
        }
    }

    pub fn total(&self) -> u32 {
        self.total
    }
}

impl ConversationSummary {
    pub fn inbox_position(&self) -> InboxPosition {
        let last_message = self.customer_view.as_ref().and_then(|view| view.last_message.as_ref());
        let sorted_at = last_message.map_or(self.started_at, |message| message.at);
        InboxPosition { sorted_at, conversation: self.id }
    }

    pub fn inbox_count(&self) -> InboxCount {
        InboxCount {
            conversation: self.id,
            head_seq: self.public_head_seq,
            read_seq: self.visitor_read_seq,
            unread: self.customer_view.as_ref().map_or(0, |view| view.unread_replies.count()),
        }
    }

    /// Takes a read mark that was saved after the summary.
    pub fn apply_visitor_read_seq(&mut self, seq: Seq) {
        self.visitor_read_seq = self.visitor_read_seq.max(seq);
        if let Some(view) = &mut self.customer_view {
            view.unread_replies.remove_up_to(seq);
        }
    }

    pub fn key(&self) -> Option<&str> {
        self.customer_view.as_ref()?.key.as_deref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use uuid::Uuid;

    fn count(conversation: u128, head: u32, read: u32, unread: u32) -> InboxCount {
        let conversation = ConversationId::from_uuid(Uuid::from_u128(conversation));
        InboxCount { conversation, head_seq: Seq::new(head), read_seq: Seq::new(read), unread }
    }

    proptest! {
        #[test]
        fn total_does_not_depend_on_the_order_of_counts(
            counts in Just(vec![
                count(1, 3, 0, 1), count(1, 5, 0, 2), count(1, 5, 5, 0), count(1, 6, 5, 1),
                count(2, 4, 0, 3), count(2, 4, 0, 3),
                count(3, 9, 0, 7), InboxCount::of_removed(count(3, 0, 0, 0).conversation),
            ]).prop_shuffle(),
        ) {
            let mut tally = UnreadTally::default();
            for count in counts {
                tally.update(count);
            }
            prop_assert_eq!(tally.total(), 4);
        }
    }
}
