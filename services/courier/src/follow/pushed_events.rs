//! The latest summary and events of one conversation, so that a call need not read the journal.
//! It must only answer when it has everything up to the head.
//!
//! The log often names a commit just before its push arrives, and a prompt subscriber then reads it
//! from the journal. The summary and the events therefore advance separately, so that the late push
//! still completes the events for the subscribers that come later.

use bytes::Bytes;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::commit_log::{CommitKind, LogEntry};
use frontdesk_conversation_rpc::api::courier::{PushedCommit, PushedEvent};
use frontdesk_core::ids::Seq;
use std::sync::Arc;
use std::time::Duration;

/// Older events may have been erased meanwhile. They are read from the journal, unless a read of the
/// log that is as young has shown no such change.
pub(super) const MAX_AGE_OF_PUSH: Duration = Duration::from_secs(2);
/// Only a subscriber that is far behind would need more.
const MAX_KEPT_EVENTS: usize = 64;

pub(super) struct ConversationTail {
    /// The stored summary as of the last event, or a later one.
    pub(super) summary: Arc<ConversationSummary>,
    pub(super) events: Vec<PushedEvent>,
}

#[derive(Default)]
pub(super) struct PushedEvents {
    summary: Option<Arc<ConversationSummary>>,
    /// No event up to this one has stored a later summary.
    summary_head: Seq,
    events: Vec<PushedEvent>,
    /// The last of `events`.
    events_head: Seq,
    /// So many of the first events have outlasted a round.
    held_events: usize,
}

impl PushedEvents {
    pub(super) fn add_commit(&mut self, commit: PushedCommit) {
        let PushedCommit { entry, events, summary } = commit;
        match summary {
            Some(summary) => self.add_summary(summary, entry.head),
            None => self.add_log_entry(&entry),
        }

        if entry.head > self.events_head {
            if entry.after != self.events_head || self.events.len() >= MAX_KEPT_EVENTS {
                self.forget_events();
            }
            self.events.extend(events);
            self.events_head = entry.head;
        }
    }

    /// Plain messages leave the summary valid.
    pub(super) fn add_log_entry(&mut self, entry: &LogEntry) {
        if entry.kind == CommitKind::PlainMessages && entry.after <= self.summary_head {
            self.summary_head = self.summary_head.max(entry.head);
        }
    }

    /// The summary was pushed or read after the events up to `head`.
    pub(super) fn add_summary(&mut self, summary: Arc<ConversationSummary>, head: Seq) {
        if head > self.summary_head || (head == self.summary_head && self.summary.is_none()) {
            self.summary = Some(summary);
            self.summary_head = head;
        }
    }

    /// The summary stays, because the pushes of plain messages bring none.
    pub(super) fn forget_events(&mut self) {
        self.events = Vec::new();
        self.held_events = 0;
    }

    /// Forgets the earlier events, and keeps the others for a later round.
    pub(super) fn hold_events_after(&mut self, seq: Seq) {
        if self.summary.as_ref().is_some_and(|summary| summary.erased) {
            return self.forget_events();
        }

        // An event is a slice of its whole push, which it would keep in memory.
        for event in &mut self.events[self.held_events..] {
            event.encoded_event = Bytes::copy_from_slice(&event.encoded_event);
        }
        let wanted = self.events_head.get().saturating_sub(seq.get()) as usize;
        self.events.drain(..self.events.len().saturating_sub(wanted));
        self.held_events = self.events.len();
    }

    pub(super) fn has_held_events(&self) -> bool {
        self.held_events > 0
    }

    pub(super) fn count_event_bytes(&self) -> usize {
        self.events.iter().map(|event| size_of::<PushedEvent>() + event.encoded_event.len()).sum()
    }

    /// `None` if it may lack an event up to `head`.
    pub(super) fn find_summary(&self, head: Seq) -> Option<&Arc<ConversationSummary>> {
        if self.summary_head < head { None } else { self.summary.as_ref() }
    }

    /// The events after `seq`, if there are any and they reach `head`.
    pub(super) fn find_events_after(&self, seq: Seq, head: Seq) -> Option<ConversationTail> {
        if self.events_head < head || self.events_head <= seq {
            return None;
        }
        let summary = self.find_summary(self.events_head)?;
        let first = self.events.len().checked_sub((self.events_head.get() - seq.get()) as usize)?;

        // Only a read of the journal takes out the content that is erased, removed or replaced.
        let mut seqs = (seq.get() + 1..=self.events_head.get()).map(Seq::new);
        let is_outdated = |seq| summary.is_message_removed(seq) || summary.may_be_outdated(seq);
        if summary.erased || seqs.any(is_outdated) {
            return None;
        }
        Some(ConversationTail { summary: summary.clone(), events: self.events[first..].to_vec() })
    }
}
