//! Tracks which events of a conversation a reader has received. This is pure logic without calls.
//!
//! Live events come from the bus, missed ones from history. A reader is *live* while the
//! `previous_seq` of each event equals its cursor. Otherwise it is *behind*: it gets nothing from
//! the bus and reads history until it has received all announced events. In any order of deliveries
//! and losses, a reader receives a prefix of the events it may see, without gaps, duplicates or
//! reordering.

use frontdesk_core::ids::Seq;

/// The handling of a live event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LiveEventAction {
    /// Send it. The cursor has moved.
    Send,
    /// Ignore it: the reader has it already or will read it from history.
    Ignore,
    /// The reader has just fallen behind and must read history.
    StartCatchUp,
}

/// The next step of reading history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HistoryReadStep {
    /// Read a page of events after `after`.
    ReadPage {
        /// Exclusive lower bound.
        after: Seq,
        /// Identifies this read. Pages of earlier reads are ignored.
        read_number: u32,
    },
    /// Nothing to do: the reader is live again.
    UpToDate,
    /// History does not contain all announced events yet. Read again shortly.
    RetryLater,
    /// The reader has received all events it may see, and stops following.
    AccessEnded,
    /// The reader has received events that the journal has lost, and stops following.
    AheadOfJournal,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CatchUpState {
    Live,
    /// Events up to `target_seq` were announced. With `read_to_end` there may be further,
    /// unannounced events, so history must be read to its end at least once.
    Behind {
        target_seq: Seq,
        read_to_end: bool,
    },
    /// Other events now have the numbers of those that the reader has received.
    AheadOfJournal,
}

/// The progress of one reader in one conversation.
#[derive(Debug, Clone)]
pub(crate) struct ReadProgress {
    cursor: Seq,
    state: CatchUpState,
    read_number: u32,
    /// The reader may not see this event or any later one.
    first_forbidden_seq: Option<Seq>,
    /// The last event that the owner knew when it allowed the reader. `None` until it has answered.
    authorized_at: Option<Seq>,
}

impl ReadProgress {
    pub(crate) fn cursor(&self) -> Seq {
        self.cursor
    }

    pub(crate) fn is_live(&self) -> bool {
        self.state == CatchUpState::Live
    }

    /// Starts behind, and must read history to its end, because the latest event is not known yet.
    pub(crate) fn starting_after(cursor: Seq) -> Self {
        let state = CatchUpState::Behind { target_seq: Seq::ZERO, read_to_end: true };
        Self { cursor, state, read_number: 0, first_forbidden_seq: None, authorized_at: None }
    }

    pub(crate) fn is_authorized(&self) -> bool {
        self.authorized_at.is_some()
    }

    /// Nothing but the first attach has restarted the reading, and no event has been sent.
    pub(crate) fn is_at_first_read(&self) -> bool {
        self.read_number == 1 && self.cursor == Seq::ZERO
    }

    /// The bus may be slower than the owner's answer. An assignment that it brings late must not end
    /// the subscription of a colleague who has joined since.
    pub(crate) fn was_authorized_after(&self, event: Seq) -> bool {
        self.authorized_at >= Some(event)
    }

    /// The owner has allowed the reader, and knew all events up to `head`.
    pub(crate) fn authorize_at(&mut self, head: Seq) {
        self.authorized_at = Some(head);
        self.first_forbidden_seq.take_if(|forbidden| *forbidden <= head);
    }

    /// Restarts after `cursor`. `head` is the last event that the owner knew when it allowed that.
    pub(crate) fn restart_after_cursor(&mut self, cursor: Seq, head: Seq) {
        self.authorize_at(head);
        let announced = match self.state {
            CatchUpState::Behind { target_seq, .. } => target_seq,
            CatchUpState::Live => self.cursor,
            CatchUpState::AheadOfJournal if cursor == Seq::ZERO => cursor,
            CatchUpState::AheadOfJournal => return,
        };
        self.cursor = cursor;
        self.read_number = self.read_number.wrapping_add(1);
        // Only a reader who is behind stops at its forbidden event.
        let read_to_end = self.first_forbidden_seq.is_some();
        self.state = CatchUpState::Behind { target_seq: head.max(announced), read_to_end };
    }

    /// Deliveries may have been lost, so history must be read again after the cursor.
    pub(crate) fn mark_behind(&mut self) {
        let target_seq = match self.state {
            CatchUpState::Behind { target_seq, .. } => target_seq,
            CatchUpState::Live => self.cursor,
            CatchUpState::AheadOfJournal => return,
        };
        self.read_number = self.read_number.wrapping_add(1);
        self.state = CatchUpState::Behind { target_seq, read_to_end: true };
    }

    /// The journal has lost the events after `head`.
    pub(crate) fn handle_journal_loss(&mut self, head: Seq) {
        self.read_number = self.read_number.wrapping_add(1);
        self.authorized_at = self.authorized_at.min(Some(head));
        if self.cursor > head {
            self.state = CatchUpState::AheadOfJournal;
        } else if self.state != CatchUpState::AheadOfJournal {
            self.state = CatchUpState::Behind { target_seq: self.cursor, read_to_end: true };
        }
    }

    /// Whether the reader has received an event after `head`.
    pub(crate) fn is_ahead_of(&self, head: Seq) -> bool {
        self.cursor > head
    }

    /// Handles a live event that this reader may see. `previous_seq` is the previous event visible
    /// to the reader. Without `has_room`, a live reader falls behind.
    pub(crate) fn decide_live_event_action(
        &mut self,
        seq: Seq,
        previous_seq: Seq,
        has_room: bool,
    ) -> LiveEventAction {
        if seq <= self.cursor {
            return LiveEventAction::Ignore;
        }
        match &mut self.state {
            CatchUpState::Live if previous_seq == self.cursor && has_room => {
                self.cursor = seq;
                LiveEventAction::Send
            }
            CatchUpState::Live => {
                self.state = CatchUpState::Behind { target_seq: seq, read_to_end: false };
                LiveEventAction::StartCatchUp
            }
            CatchUpState::Behind { target_seq, .. } => {
                *target_seq = seq.max(*target_seq);
                LiveEventAction::Ignore
            }
            CatchUpState::AheadOfJournal => LiveEventAction::Ignore,
        }
    }

    /// Limits the reader to events before `seq`. Returns `true` when it has received all of them
    /// and can be removed at once.
    pub(crate) fn end_access_before(&mut self, seq: Seq) -> bool {
        if !self.is_authorized() {
            // The owner's answer will show whether it has known this event, and thus all earlier ones.
            self.first_forbidden_seq = Some(seq);
            return false;
        }
        self.first_forbidden_seq = Some(self.first_forbidden_seq.map_or(seq, |e| e.min(seq)));
        self.state == CatchUpState::Live || self.has_reached_access_end()
    }

    /// The next step of reading history.
    pub(crate) fn next_history_step(&mut self) -> HistoryReadStep {
        let (target_seq, read_to_end) = match self.state {
            CatchUpState::Behind { target_seq, read_to_end } => (target_seq, read_to_end),
            CatchUpState::Live => return HistoryReadStep::UpToDate,
            CatchUpState::AheadOfJournal => return HistoryReadStep::AheadOfJournal,
        };
        if self.has_reached_access_end() {
            return HistoryReadStep::AccessEnded;
        }
        if !read_to_end && self.cursor >= target_seq {
            self.state = CatchUpState::Live;
            return HistoryReadStep::UpToDate;
        }
        HistoryReadStep::ReadPage { after: self.cursor, read_number: self.read_number }
    }

    /// Whether the page of this read is still needed.
    pub(crate) fn needs_history_page(&self, read_number: u32) -> bool {
        read_number == self.read_number && self.state != CatchUpState::Live
    }

    /// Handles an event of a page, in order. Returns `true` when it must be sent.
    pub(crate) fn accept_page_event(&mut self, seq: Seq) -> bool {
        let is_new = seq > self.cursor && self.first_forbidden_seq.is_none_or(|e| seq < e);
        if is_new {
            self.cursor = seq;
        }
        is_new
    }

    /// Ends a page. `has_more` means that history continues after it.
    pub(crate) fn finish_history_page(
        &mut self,
        has_more: bool,
        had_new_events: bool,
    ) -> HistoryReadStep {
        if let CatchUpState::Behind { read_to_end, .. } = &mut self.state {
            *read_to_end &= has_more;
        }
        match self.next_history_step() {
            HistoryReadStep::ReadPage { .. } if !has_more && self.first_forbidden_seq.is_some() => {
                HistoryReadStep::AccessEnded
            }
            HistoryReadStep::ReadPage { .. } if !has_more && !had_new_events => {
                HistoryReadStep::RetryLater
            }
            next => next,
        }
    }

    fn has_reached_access_end(&self) -> bool {
        self.first_forbidden_seq.is_some_and(|e| self.cursor.next() >= e)
    }
}

#[cfg(test)]
#[path = "read_progress_tests.rs"]
mod tests;
