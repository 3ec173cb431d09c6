//! The waiting conversations of one site, by queue.

use super::wait_estimate::{QueueChatSlots, WaitEstimate};
use super::waiting_conversation::{OrderKey, PriorityAndWeight, WaitingConversation};
use super::waiting_queue::{OfferState, QueueCounts, QueuedConversation, WaitingQueue};
use crate::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{ConversationId, QueueId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::{HashMap, VecDeque};

/// Resolved conversations that are remembered, so that a late summary does not add them again.
/// 10,000
/// × about 100 bytes are 1 MB. The oldest is forgotten first. If its summary arrives even later,
/// the reconciler of the role `queueing` removes the conversation again.
pub const MAX_TOMBSTONES: usize = 10_000;

/// How a summary has changed the queues.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SiteQueuesChange {
    /// Queues whose order or content has changed, at most two.
    pub changed_queues: Vec<QueueId>,
    /// Set if the conversation was assigned to an agent: the queue, and how long it had waited.
    pub finished_wait: Option<(QueueId, Millis)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum KnownPhase {
    InQuickReplies,
    Waiting {
        queue: QueueId,
        key: OrderKey,
    },
    Assigned {
        queue: QueueId,
        since: Timestamp,
    },
    /// Also snoozed: the queues need nothing but the version of such a conversation.
    Resolved,
}

#[derive(Debug, Clone)]
struct KnownConversation {
    version: Seq,
    phase: KnownPhase,
    /// Whether the last list of the journal showed an earlier phase.
    differs_from_journal: bool,
}

/// The queues of one site. They are computed from summaries of its conversations, which may arrive
/// in any order.
#[derive(Debug, Clone, Default)]
pub struct SiteQueues {
    queues: HashMap<QueueId, WaitingQueue>,
    conversations: HashMap<ConversationId, KnownConversation>,
    /// Resolved conversations in the order in which they became known. One that was reopened and
    /// resolved again is listed twice; the older entry is ignored.
    tombstones: VecDeque<(ConversationId, Seq)>,
}

impl SiteQueues {
    /// Applies a summary of a conversation, unless the same or a newer one is known.
    pub fn apply_summary(
        &mut self,
        summary: &ConversationSummary,
        priority_and_weight: PriorityAndWeight,
    ) -> SiteQueuesChange {
        let existing = self.conversations.get(&summary.id);
        if existing.is_some_and(|existing| existing.version >= summary.head_seq) {
            return SiteQueuesChange::default();
        }

        let previous_phase = existing.map(|existing| existing.phase.clone());
        let mut change = SiteQueuesChange::default();
        let removed = match &previous_phase {
            Some(KnownPhase::Waiting { queue, key }) => {
                self.remove_from_queue(queue, key).map(|queued| (queue, queued))
            }
            _ => None,
        };
        self.finish_assignment(previous_phase.as_ref(), summary);

        let inserted = self.insert_conversation(summary, priority_and_weight);
        if let Some((queue, queued)) = &removed {
            let same_place = inserted.as_ref().is_some_and(|(to, new_entry)| {
                to == *queue
                    && new_entry.offer_state == queued.offer_state
                    && is_equal_except_version(new_entry, queued)
            });
            if same_place {
                return change;
            }
            change.changed_queues.push((*queue).clone());
            if let ConversationPhase::Assigned { since, .. } = &summary.phase {
                change.finished_wait =
                    Some(((*queue).clone(), since.since(queued.entry.waiting_since)));
            }
        }

        if let Some((queue, _)) = inserted
            && !change.changed_queues.contains(&queue)
        {
            change.changed_queues.push(queue);
        }
        change
    }

    fn insert_conversation(
        &mut self,
        summary: &ConversationSummary,
        priority_and_weight: PriorityAndWeight,
    ) -> Option<(QueueId, QueuedConversation)> {
        let queue = summary.queue.clone();
        let entry = WaitingConversation::from_summary(summary, priority_and_weight);
        let key = entry.order_key();
        let (phase, offer_state) = match &summary.phase {
            ConversationPhase::Waiting if summary.is_in_quick_replies() => {
                (KnownPhase::InQuickReplies, None)
            }
            ConversationPhase::Waiting => {
                (KnownPhase::Waiting { queue: queue.clone(), key }, Some(OfferState::NotOffered))
            }
            ConversationPhase::Offered(_) => {
                (KnownPhase::Waiting { queue: queue.clone(), key }, Some(OfferState::Offered))
            }
            ConversationPhase::Assigned { since, .. } => {
                (KnownPhase::Assigned { queue: queue.clone(), since: *since }, None)
            }
            ConversationPhase::Inbox
            | ConversationPhase::Snoozed(_)
            | ConversationPhase::Resolved { .. } => (KnownPhase::Resolved, None),
        };

        if matches!(phase, KnownPhase::Assigned { .. }) {
            self.queues.entry(queue.clone()).or_default().assigned_count += 1;
        }
        let is_resolved = phase == KnownPhase::Resolved;
        self.conversations.insert(
            summary.id,
            KnownConversation { version: summary.head_seq, phase, differs_from_journal: false },
        );
        if is_resolved {
            self.add_resolved_tombstone(summary.id, summary.head_seq);
        }

        let queued = QueuedConversation { entry, offer_state: offer_state? };
        let waiting_queue = self.queues.entry(queue.clone()).or_default();
        waiting_queue.insert(key, queued.clone());
        Some((queue, queued))
    }

    fn remove_from_queue(&mut self, queue: &QueueId, key: &OrderKey) -> Option<QueuedConversation> {
        self.queues.get_mut(queue)?.remove(key)
    }

    /// Removes a conversation from the count of assigned ones if its assignment has ended or
    /// changed. If the conversation was resolved or snoozed, its handling time is recorded.
    fn finish_assignment(
        &mut self,
        previous_phase: Option<&KnownPhase>,
        summary: &ConversationSummary,
    ) {
        let Some(KnownPhase::Assigned { queue, since }) = previous_phase else { return };
        let waiting_queue = self.queues.entry(queue.clone()).or_default();
        waiting_queue.assigned_count = waiting_queue.assigned_count.saturating_sub(1);
        let at = match &summary.phase {
            ConversationPhase::Resolved { at } => *at,
            ConversationPhase::Inbox => summary.arrival.at,
            ConversationPhase::Snoozed(snooze) => snooze.since,
            _ => return,
        };
        waiting_queue.handling_times.add_chat(at, at.since(*since));
    }

    fn add_resolved_tombstone(&mut self, conversation: ConversationId, version: Seq) {
        self.tombstones.push_back((conversation, version));
        if self.tombstones.len() <= MAX_TOMBSTONES {
            return;
        }
        let Some((oldest, version)) = self.tombstones.pop_front() else {
            return;
        };
        let is_still_resolved = |existing: &KnownConversation| {
            existing.version == version && existing.phase == KnownPhase::Resolved
        };
        if self.conversations.get(&oldest).is_some_and(is_still_resolved) {
            self.conversations.remove(&oldest);
        }
    }

    /// Removes a conversation that no longer exists, unless a version after `version` is known.
    /// Returns its queue if it was waiting.
    pub fn remove_conversation(
        &mut self,
        conversation: ConversationId,
        version: Seq,
    ) -> Option<QueueId> {
        if self.conversations.get(&conversation)?.version > version {
            return None;
        }
        match self.conversations.remove(&conversation)?.phase {
            KnownPhase::Waiting { queue, key } => {
                self.remove_from_queue(&queue, &key).map(|_| queue)
            }
            KnownPhase::Assigned { queue, .. } => {
                let waiting_queue = self.queues.entry(queue).or_default();
                waiting_queue.assigned_count = waiting_queue.assigned_count.saturating_sub(1);
                None
            }
            KnownPhase::InQuickReplies | KnownPhase::Resolved => None,
        }
    }

    /// Applies a changed configuration to all conversations of the queue. Returns whether anything
    /// changed.
    pub fn set_priority_and_weight(
        &mut self,
        queue: &QueueId,
        priority_and_weight: PriorityAndWeight,
    ) -> bool {
        let Some(waiting_queue) = self.queues.get_mut(queue) else {
            return false;
        };

        let is_unchanged = |queued: &QueuedConversation| {
            queued.entry.priority_minutes == priority_and_weight.priority_minutes
                && queued.entry.weight == priority_and_weight.weight
        };
        if waiting_queue.iter().all(is_unchanged) {
            return false;
        }

        self.change_all_entries(queue, |entry| {
            entry.priority_minutes = priority_and_weight.priority_minutes;
            entry.weight = priority_and_weight.weight;
        });
        true
    }

    /// Restarts waits that began before the clock was set back. Otherwise new conversations would
    /// overtake them. Returns the queues that have changed.
    pub fn restart_waits_from_the_future(&mut self, now: Timestamp) -> Vec<QueueId> {
        let is_ahead = |queued: &QueuedConversation| queued.entry.arrival.at.is_far_ahead_of(now);
        let affected = self.queues.iter().filter(|(_, queue)| queue.iter().any(is_ahead));
        let changed_queues: Vec<QueueId> = affected.map(|(id, _)| id.clone()).collect();
        for queue in &changed_queues {
            self.change_all_entries(queue, |entry| entry.set_time_back(now));
        }
        changed_queues
    }

    fn change_all_entries(&mut self, queue: &QueueId, change: impl Fn(&mut WaitingConversation)) {
        let Some(waiting_queue) = self.queues.get_mut(queue) else { return };
        for mut queued in waiting_queue.take_all() {
            change(&mut queued.entry);
            let key = queued.entry.order_key();
            if let Some(existing) = self.conversations.get_mut(&queued.entry.conversation) {
                existing.phase = KnownPhase::Waiting { queue: queue.clone(), key };
            }
            waiting_queue.insert(key, queued);
        }
    }

    /// Compares an open conversation from a list of the journal with what is known. Returns the
    /// known version if the journal has lost it.
    ///
    /// One list may be older than a notification. If the next list differs too, it is not outdated.
    pub fn find_lost_version(&mut self, listed: &ConversationSummary) -> Option<Seq> {
        let is_offered = self
            .find_queued_conversation(listed.id)
            .is_some_and(|queued| queued.offer_state == OfferState::Offered);
        let known = self.conversations.get_mut(&listed.id)?;
        let agrees = match (&known.phase, &listed.phase) {
            (known_phase, _) if listed.is_in_quick_replies() => {
                *known_phase == KnownPhase::InQuickReplies
            }
            (KnownPhase::Waiting { queue, .. }, ConversationPhase::Waiting) => {
                *queue == listed.queue && !is_offered
            }
            (KnownPhase::Waiting { .. }, ConversationPhase::Offered(_)) => is_offered,
            (KnownPhase::Assigned { .. }, ConversationPhase::Assigned { .. }) => true,
            (KnownPhase::Resolved, ConversationPhase::Inbox | ConversationPhase::Snoozed(_)) => {
                known.version == listed.head_seq
            }
            _ => false,
        };
        let differs = !agrees && known.version >= listed.head_seq;
        let differed_before = std::mem::replace(&mut known.differs_from_journal, differs);
        (differs && differed_before).then_some(known.version)
    }

    pub fn queued_conversations(
        &self,
        queue: &QueueId,
    ) -> impl Iterator<Item = &QueuedConversation> {
        self.queues.get(queue).into_iter().flat_map(WaitingQueue::iter)
    }

    /// `seq` of the last known event of a conversation.
    pub fn known_version(&self, conversation: ConversationId) -> Option<Seq> {
        self.conversations.get(&conversation).map(|existing| existing.version)
    }

    /// Conversations without an open offer, in order.
    pub fn unoffered_conversations(
        &self,
        queue: &QueueId,
    ) -> impl Iterator<Item = &WaitingConversation> {
        self.queued_conversations(queue)
            .filter(|p| p.offer_state == OfferState::NotOffered)
            .map(|p| &p.entry)
    }

    /// The queue of a waiting conversation, and its position; 1 is the next.
    pub fn queue_position(&self, conversation: ConversationId) -> Option<(&QueueId, u32)> {
        let KnownPhase::Waiting { queue, key } = &self.conversations.get(&conversation)?.phase
        else {
            return None;
        };
        let before = self.queues.get(queue)?.count_before(key);
        Some((queue, u32::try_from(before + 1).unwrap_or(u32::MAX)))
    }

    pub fn offer_state(&self, conversation: ConversationId) -> Option<OfferState> {
        self.find_queued_conversation(conversation).map(|queued| queued.offer_state)
    }

    /// Includes conversations with an open offer.
    pub fn find_queued_conversation(
        &self,
        conversation: ConversationId,
    ) -> Option<&QueuedConversation> {
        let KnownPhase::Waiting { queue, key } = &self.conversations.get(&conversation)?.phase
        else {
            return None;
        };
        self.queues.get(queue)?.get(key)
    }

    pub fn queue_counts(&self, queue: &QueueId) -> QueueCounts {
        self.queues.get(queue).map(WaitingQueue::queue_counts).unwrap_or_default()
    }

    /// How many conversations of a queue agents have.
    pub fn assigned_count(&self, queue: &QueueId) -> u32 {
        self.queues.get(queue).map_or(0, |waiting_queue| waiting_queue.assigned_count)
    }

    /// How many conversations without an open offer are before this key.
    pub fn count_unoffered_before(&self, queue: &QueueId, key: &OrderKey) -> u32 {
        let count = self
            .queues
            .get(queue)
            .map_or(0, |waiting_queue| waiting_queue.count_unoffered_before(key));
        u32::try_from(count).unwrap_or(u32::MAX)
    }

    /// Includes conversations with an open offer.
    pub fn order_key_of(&self, conversation: ConversationId) -> Option<OrderKey> {
        match &self.conversations.get(&conversation)?.phase {
            KnownPhase::Waiting { key, .. } => Some(*key),
            KnownPhase::Assigned { .. } | KnownPhase::InQuickReplies | KnownPhase::Resolved => None,
        }
    }

    /// Estimates how long a conversation waits if `slots_to_free` slots of its queue must become
    /// free first.
    pub fn estimate_wait(
        &self,
        queue: &QueueId,
        slots_to_free: f64,
        slots: QueueChatSlots,
        now: Timestamp,
    ) -> Option<WaitEstimate> {
        self.queues.get(queue)?.handling_times.estimate_wait(slots_to_free, slots, now)
    }

    /// Compares an estimate with the real wait, after the conversation was served.
    pub fn adjust_estimates_to_actual_wait(
        &mut self,
        queue: &QueueId,
        estimate: WaitEstimate,
        waited: Millis,
    ) {
        if let Some(waiting_queue) = self.queues.get_mut(queue) {
            waiting_queue.handling_times.adjust_estimates_to_actual_wait(estimate, waited);
        }
    }

    /// Adds the handling time of a chat that ended before it became known here.
    pub fn record_handling_time(&mut self, queue: &QueueId, at: Timestamp, duration: Millis) {
        self.queues.entry(queue.clone()).or_default().handling_times.add_chat(at, duration);
    }

    /// Queues with waiting conversations, including those with an open offer.
    pub fn non_empty_queues(&self) -> impl Iterator<Item = &QueueId> {
        self.queues
            .iter()
            .filter(|(_, waiting_queue)| !waiting_queue.is_empty())
            .map(|(queue, _)| queue)
    }

    /// Conversations that are open as far as is known, each with `seq` of its last known event.
    pub fn unresolved_conversations(&self) -> impl Iterator<Item = (ConversationId, Seq)> {
        self.conversations
            .iter()
            .filter(|(_, existing)| existing.phase != KnownPhase::Resolved)
            .map(|(conversation, existing)| (*conversation, existing.version))
    }
}

fn is_equal_except_version(a: &QueuedConversation, b: &QueuedConversation) -> bool {
    let without_version =
        |p: &QueuedConversation| WaitingConversation { version: Seq::ZERO, ..p.entry.clone() };
    without_version(a) == without_version(b)
}
