//! The figures of one conversation in memory, and how far they are saved.

use crate::follow::EventBatch;
use frontdesk_conversation::Event;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_desk_core::reports::statistics::FigureCounter;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::ReportShare;
use std::sync::Arc;

const BYTES_OF_COUNTER: usize = 1_500;
const BYTES_PER_EVENT: usize = 200;

pub(super) struct CountedConversation {
    id: ConversationId,
    /// As of the last batch.
    site: Arc<SiteConfig>,
    counter: FigureCounter,
    head: Seq,
    /// The cursor of the first batch. Earlier calls may have stored the shares up to this event.
    first_cursor: Seq,
    /// The shares up to this event have been saved from this counter.
    saved_head: Option<Seq>,
}

pub(super) struct SharesToSave {
    pub(super) shares: Vec<ReportShare>,
    /// A stored share that is current must stay, because it has the opening hours of its time.
    pub(super) may_be_stored: bool,
    pub(super) head: Seq,
}

impl CountedConversation {
    pub(super) fn new(batch: &EventBatch) -> Self {
        Self {
            id: batch.summary.id,
            site: batch.site.clone(),
            counter: FigureCounter::new(batch.summary.id),
            head: Seq::ZERO,
            first_cursor: batch.cursor,
            saved_head: None,
        }
    }

    pub(super) fn head(&self) -> Seq {
        self.head
    }

    /// A repeated event changes nothing.
    pub(super) fn apply_event(&mut self, event: &Event) {
        if event.seq > self.head {
            self.counter.apply_event(event);
            self.head = event.seq;
        }
    }

    /// Returns whether the batch has the first response.
    pub(super) fn apply_batch(&mut self, batch: &EventBatch) -> bool {
        let had_response = self.counter.has_first_response();
        self.site = batch.site.clone();
        batch.events.iter().for_each(|event| self.apply_event(event));
        self.counter.has_first_response() && !had_response
    }

    pub(super) fn estimate_bytes(&self) -> usize {
        BYTES_OF_COUNTER + BYTES_PER_EVENT * self.head.get() as usize
    }

    pub(super) fn has_unsaved_events(&self) -> bool {
        self.saved_head < Some(self.head)
    }

    pub(super) fn list_unsaved_shares(&self) -> SharesToSave {
        let mut shares = Vec::new();
        for (began_at, share) in self.counter.list_shares(&self.site) {
            if self.saved_head < Some(share.changed_by) {
                shares.push(ReportShare {
                    site: self.site.id.clone(),
                    conversation: self.id,
                    head: share.changed_by,
                    began_at,
                    cells: share.cells,
                });
            }
        }
        let may_be_stored = shares.iter().any(|share| share.head <= self.first_cursor);
        SharesToSave { shares, may_be_stored, head: self.head }
    }

    pub(super) fn mark_saved(&mut self, head: Seq) {
        self.saved_head = self.saved_head.max(Some(head));
    }
}
