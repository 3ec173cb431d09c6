//! The conversations that wait for an offer, in the order of their queues.
//!
//! A queue's priority moves all its conversations alike, so it does not change their order. The
//! entries are therefore kept without it, and need no update when a site's settings change.

use frontdesk_conversation::queue::{OrderKey, PriorityAndWeight, WaitingConversation};
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{ConversationId, QueueId, SiteId};
use frontdesk_core::time::Timestamp;
use std::collections::{BTreeMap, HashMap};

type WaitingLine = BTreeMap<OrderKey, WaitingConversation>;

#[derive(Default)]
pub(crate) struct WaitingLines {
    /// Has no empty lines, and no sites without a line.
    lines: BTreeMap<SiteId, BTreeMap<QueueId, WaitingLine>>,
    places: HashMap<ConversationId, (SiteId, QueueId, OrderKey)>,
}

impl WaitingLines {
    /// The caller must know that the summary is the newest one.
    pub(crate) fn apply_summary(&mut self, summary: &ConversationSummary) {
        self.remove_conversation(summary.id);
        if summary.phase == ConversationPhase::Waiting && !summary.is_in_quick_replies() {
            let entry = WaitingConversation::from_summary(summary, PriorityAndWeight::ORDINARY);
            self.insert_entry(summary.site.clone(), summary.queue.clone(), entry);
        }
    }

    fn insert_entry(&mut self, site: SiteId, queue: QueueId, entry: WaitingConversation) {
        let key = entry.order_key();
        self.places.insert(entry.conversation, (site.clone(), queue.clone(), key));
        self.lines.entry(site).or_default().entry(queue).or_default().insert(key, entry);
    }

    /// Returns the conversation with its site and queue, if it was waiting.
    pub(crate) fn remove_conversation(
        &mut self,
        conversation: ConversationId,
    ) -> Option<(SiteId, QueueId, WaitingConversation)> {
        let (site, queue, key) = self.places.remove(&conversation)?;
        let lines = self.lines.get_mut(&site)?;
        let line = lines.get_mut(&queue)?;
        let entry = line.remove(&key)?;

        if line.is_empty() {
            lines.remove(&queue);
        }
        if lines.is_empty() {
            self.lines.remove(&site);
        }
        Some((site, queue, entry))
    }

    /// Restarts waits that began before the clock was set back. Otherwise new conversations would
    /// overtake them.
    pub(crate) fn restart_waits_from_the_future(&mut self, now: Timestamp) {
        let entries = self.lines.values().flat_map(BTreeMap::values).flat_map(BTreeMap::values);
        let ahead = entries.filter(|entry| entry.arrival.at.is_far_ahead_of(now));
        let ahead: Vec<ConversationId> = ahead.map(|entry| entry.conversation).collect();

        for conversation in ahead {
            if let Some((site, queue, mut entry)) = self.remove_conversation(conversation) {
                entry.set_time_back(now);
                self.insert_entry(site, queue, entry);
            }
        }
    }

    pub(crate) fn is_waiting(&self, conversation: ConversationId) -> bool {
        self.places.contains_key(&conversation)
    }

    pub(crate) fn has_waiting_conversations(&self, site: &SiteId) -> bool {
        self.lines.contains_key(site)
    }

    pub(crate) fn sites_with_waiting_conversations(&self) -> impl Iterator<Item = &SiteId> {
        self.lines.keys()
    }

    /// The entries have `PriorityAndWeight::ORDINARY`, whatever their queue.
    pub(crate) fn lines_of_site(
        &self,
        site: &SiteId,
    ) -> impl Iterator<Item = (&QueueId, &WaitingLine)> {
        self.lines.get(site).into_iter().flatten()
    }
}
