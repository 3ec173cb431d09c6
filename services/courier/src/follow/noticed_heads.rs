//! The heads that wait in the memory of one lane. Like any notice they may be lost, because a check
//! finds their events again.

use frontdesk_core::ids::{ConversationId, Seq};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// About 1 MiB.
const MAX_NOTICED_HEADS: usize = 16_384;
/// A longer delay continues in the table, where other processes can see it.
pub(super) const MAX_TIME_IN_MEMORY: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy)]
pub(super) struct NoticedHead {
    pub(super) conversation: ConversationId,
    pub(super) head: Seq,
    pub(super) due_at: Instant,
    /// From this time on, the lane calls its subscriber or stores the head.
    ready_at: Instant,
}

#[derive(Default)]
pub(super) struct NoticedHeads(BTreeMap<ConversationId, NoticedHead>);

impl NoticedHeads {
    /// The higher head and the earlier time of a conversation stay.
    pub(super) fn add_head(&mut self, conversation: ConversationId, head: Seq, delay: Duration) {
        let now = Instant::now();
        let due_at = now + delay;
        let ready_at = now + delay.min(MAX_TIME_IN_MEMORY);

        if let Some(earlier) = self.0.get_mut(&conversation) {
            earlier.head = earlier.head.max(head);
            earlier.due_at = earlier.due_at.min(due_at);
            earlier.ready_at = earlier.ready_at.min(ready_at);
        } else if self.0.len() < MAX_NOTICED_HEADS {
            self.0.insert(conversation, NoticedHead { conversation, head, due_at, ready_at });
        }
    }

    pub(super) fn list_all(&self) -> Vec<NoticedHead> {
        self.0.values().copied().collect()
    }

    /// The heads stay until `remove_handled`, so a failed or cancelled round loses none.
    pub(super) fn list_ready(&self, busy: &BTreeSet<ConversationId>) -> Vec<NoticedHead> {
        let now = Instant::now();
        let free = self.0.values().filter(|noticed| !busy.contains(&noticed.conversation));
        free.filter(|noticed| noticed.ready_at <= now).copied().collect()
    }

    pub(super) fn next_ready_at(&self, busy: &BTreeSet<ConversationId>) -> Option<Instant> {
        let free = self.0.values().filter(|noticed| !busy.contains(&noticed.conversation));
        free.map(|noticed| noticed.ready_at).min()
    }

    /// Keeps a head that has risen meanwhile.
    pub(super) fn remove_handled(&mut self, handled: &[NoticedHead]) {
        for NoticedHead { conversation, head, .. } in handled {
            if self.0.get(conversation).is_some_and(|noticed| noticed.head <= *head) {
                self.0.remove(conversation);
            }
        }
    }
}
