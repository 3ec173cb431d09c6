//! One queue in order. Its counts are always up to date, so that reading them does not require
//! going through all conversations.

use super::order_statistic_set::OrderStatisticSet;
use super::wait_estimate::HandlingTimes;
use super::waiting_conversation::{OrderKey, WaitingConversation};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// The number of conversations in a queue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct QueueCounts {
    /// Without an open offer.
    pub waiting: u32,
    pub offered: u32,
    /// When the conversation that waits longest began to wait. It need not be the next one.
    pub oldest_since: Option<Timestamp>,
}

/// A waiting conversation, and whether it has an open offer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueuedConversation {
    pub entry: WaitingConversation,
    pub offer_state: OfferState,
}

/// Whether a waiting conversation has an open offer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OfferState {
    /// No agent has an open offer.
    NotOffered,
    /// An agent has an open offer. The conversation keeps its place.
    Offered,
}

#[derive(Debug, Clone, Default)]
pub(super) struct WaitingQueue {
    conversations: BTreeMap<OrderKey, QueuedConversation>,
    /// The keys of `conversations`.
    all_keys: OrderStatisticSet,
    /// The keys of conversations without an open offer.
    unoffered_keys: OrderStatisticSet,
    /// When each conversation began to wait.
    wait_starts: BTreeSet<(Timestamp, ConversationId)>,
    /// How many conversations of the queue agents have.
    pub(super) assigned_count: u32,
    pub(super) handling_times: HandlingTimes,
}

impl WaitingQueue {
    pub(super) fn insert(&mut self, key: OrderKey, queued: QueuedConversation) {
        self.remove(&key);
        self.all_keys.insert(key);
        if queued.offer_state == OfferState::NotOffered {
            self.unoffered_keys.insert(key);
        }
        self.wait_starts.insert((queued.entry.waiting_since, queued.entry.conversation));
        self.conversations.insert(key, queued);
    }

    pub(super) fn remove(&mut self, key: &OrderKey) -> Option<QueuedConversation> {
        let queued = self.conversations.remove(key)?;
        self.all_keys.remove(key);
        self.unoffered_keys.remove(key);
        self.wait_starts.remove(&(queued.entry.waiting_since, queued.entry.conversation));
        Some(queued)
    }

    /// Removes and returns all conversations.
    pub(super) fn take_all(&mut self) -> Vec<QueuedConversation> {
        (self.all_keys, self.unoffered_keys) =
            (OrderStatisticSet::default(), OrderStatisticSet::default());
        self.wait_starts.clear();
        std::mem::take(&mut self.conversations).into_values().collect()
    }

    pub(super) fn get(&self, key: &OrderKey) -> Option<&QueuedConversation> {
        self.conversations.get(key)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.conversations.is_empty()
    }

    /// In order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &QueuedConversation> {
        self.conversations.values()
    }

    /// How many conversations are before this key, including those with an open offer.
    pub(super) fn count_before(&self, key: &OrderKey) -> usize {
        self.all_keys.count_before(key)
    }

    /// How many conversations without an open offer are before this key.
    pub(super) fn count_unoffered_before(&self, key: &OrderKey) -> usize {
        self.unoffered_keys.count_before(key)
    }

    pub(super) fn queue_counts(&self) -> QueueCounts {
        let to_u32 = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        QueueCounts {
            waiting: to_u32(self.unoffered_keys.len()),
            offered: to_u32(self.all_keys.len() - self.unoffered_keys.len()),
            oldest_since: self.wait_starts.first().map(|(since, _)| *since),
        }
    }
}
