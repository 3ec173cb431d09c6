//! One subscriber's cursor in one conversation, as the courier has it in memory. Each event after
//! the cursor must be covered by its row or by its held work.

use super::held_work::{HeldEvents, HeldWork, LogCheckpoint, UnsavedEvents};
use super::planned_call::CallResult;
use super::subscriber::KeptState;
use super::subscription::Subscription;
use crate::cursors::records::{NOTHING_OWED, SubscriberCursor};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Seq;
use frontdesk_core::time::Timestamp;
use std::sync::Arc;

pub(super) struct OpenCursor {
    pub(super) subscription: Arc<Subscription>,
    pub(super) shard: ShardId,
    /// Its `due_at` is that of the row. Held work has its own.
    pub(super) cursor: SubscriberCursor,
    pub(super) held: HeldWork,
    /// It belongs to `cursor.seq`.
    pub(super) kept: Option<KeptState>,
    pub(super) is_running: bool,
    /// The time for which events have asked that arrived during the call, and are not held.
    news_due_at: Option<Timestamp>,
    /// The last event that the row knew of from which this cursor was made. If the log names such
    /// an event as new, a failover has taken back the one that the row meant.
    unconfirmed_head: Seq,
    /// The running call has begun with events after this one that have been taken back.
    pub(super) taken_back_after: Option<Seq>,
    /// Also true while it is unknown whether a write has succeeded.
    pub(super) may_have_row: bool,
    pub(super) is_changed: bool,
}

impl OpenCursor {
    pub(super) fn new(subscription: &Arc<Subscription>, cursor: SubscriberCursor) -> Self {
        let handled = if cursor.seq == NOTHING_OWED { Seq::ZERO } else { cursor.seq };
        Self {
            subscription: subscription.clone(),
            shard: subscription.shard_of_cursor(cursor.conversation),
            unconfirmed_head: cursor.head.max(handled),
            may_have_row: cursor.is_waiting(),
            cursor,
            held: HeldWork::default(),
            kept: None,
            is_running: false,
            news_due_at: None,
            taken_back_after: None,
            is_changed: false,
        }
    }

    pub(super) fn has_outdated_row(&self) -> bool {
        self.is_changed && (self.may_have_row || self.cursor.is_waiting())
    }

    /// The first entry of the log for this cursor begins after this event.
    pub(super) fn confirm_row(&mut self, after: Seq, now: Timestamp) {
        if after < std::mem::take(&mut self.unconfirmed_head) {
            self.move_held_work_to_row(now);
            self.kept = None;
            self.cursor.seq = self.cursor.seq.min(after);
            self.cursor.head = after;
            self.taken_back_after = self.is_running.then_some(after);
            self.is_changed = true;
        }
    }

    /// `due_at` is `None` if the subscriber does not want the new events. They may be held if there
    /// is a checkpoint before them, and their result may then stay unsaved until `save_at`.
    pub(super) fn raise_head(
        &mut self,
        head: Seq,
        due_at: Option<Timestamp>,
        checkpoint: Option<&Arc<LogCheckpoint>>,
        save_at: Timestamp,
        now: Timestamp,
    ) {
        self.cursor.head = head;
        if self.cursor.attempts == 0
            && let Some((due_at, after)) = due_at.zip(checkpoint)
        {
            let new = HeldEvents { after: after.clone(), due_at, save_at };
            self.held.waiting = HeldEvents::merge(self.held.waiting.take(), Some(new));
            return;
        }

        self.move_held_work_to_row(now);
        let cursor = &mut self.cursor;
        if self.is_running {
            self.news_due_at = earliest(self.news_due_at, due_at);
        } else if cursor.attempts > 0 {
            // An operator who skips all events needs the head.
            self.is_changed = true;
        } else if due_at.is_some() {
            let due_at = earliest(cursor.due_at, due_at);
            self.is_changed |= due_at != cursor.due_at;
            cursor.due_at = due_at;
        } else if !cursor.is_waiting() {
            cursor.seq = head;
        }
    }

    /// The next save stores the row. Returns whether anything was held.
    pub(super) fn move_held_work_to_row(&mut self, now: Timestamp) -> bool {
        let Some(mut due_at) = self.held.due_at() else { return false };
        let held = std::mem::take(&mut self.held);
        if let Some(unsaved) = held.unsaved {
            // Searches and reports no longer see these events, so they must not wait.
            self.cursor.seq = self.cursor.seq.min(unsaved.saved_seq);
            self.kept = None;
            due_at = now;
        }
        if self.is_running {
            self.news_due_at = earliest(self.news_due_at, held.waiting.map(|news| news.due_at));
        }

        // The table is only searched for the rows that have just become due.
        self.cursor.due_at = earliest(self.cursor.due_at, Some(due_at.max(now)));
        self.is_changed = true;
        true
    }

    /// Returns the cursor for the call.
    pub(super) fn begin_call(&mut self) -> SubscriberCursor {
        self.is_running = true;
        self.held.taken = self.held.waiting.take();
        let due_at = earliest(self.cursor.due_at, self.held.due_at());
        SubscriberCursor { due_at, ..self.cursor.clone() }
    }

    /// Whether the call that has just begun may leave its result unsaved.
    pub(super) fn may_stay_unsaved(&self, now: Timestamp) -> bool {
        !self.cursor.is_waiting() && self.held.taken.is_some() && !self.held.must_be_saved(now)
    }

    /// The call has not run or was aborted, so its work stays due.
    pub(super) fn cancel_call(&mut self) {
        self.is_running = false;
        self.is_changed = true;
        self.news_due_at = None;
        self.taken_back_after = None;
        self.held.waiting = HeldEvents::merge(self.held.taken.take(), self.held.waiting.take());
    }

    /// Returns whether a due row may be called again at once. Otherwise it waits for the table, so
    /// that a subscriber that is busy is not called in a loop.
    pub(super) fn finish_call(&mut self, result: CallResult, now: Timestamp) -> bool {
        let CallResult { mut cursor, keeps_due_time, mut kept, .. } = result;
        self.is_running = false;
        self.is_changed = true;
        if let Some(after) = self.taken_back_after.take() {
            let is_unsaved = kept.take().is_some_and(|kept| kept.is_unsaved);
            cursor.seq = cursor.seq.min(if is_unsaved { self.cursor.seq } else { after });
            cursor.head = after;
        }

        let has_news = self.cursor.head > cursor.head && !keeps_due_time;
        let mut news_due_at = self.news_due_at.take();
        if !has_news {
            news_due_at = None;
            self.held.waiting = None;
        }
        cursor.head = cursor.head.max(self.cursor.head);
        cursor.due_at = earliest(cursor.due_at, news_due_at);

        let earlier_unsaved = self.held.unsaved.take();
        let saved_seq = earlier_unsaved.as_ref().map_or(self.cursor.seq, |one| one.saved_seq);
        let taken = self.held.taken.take();
        if keeps_due_time {
            // The row of a failure covers only the events after its `seq`.
            if earlier_unsaved.is_some() {
                cursor.seq = cursor.seq.min(saved_seq);
            }
            kept = None;
        } else if kept.as_ref().is_some_and(|kept| kept.is_unsaved) {
            let first = taken.map(|taken| HeldEvents { due_at: taken.save_at, ..taken });
            let unsaved =
                earlier_unsaved.or(first.map(|events| UnsavedEvents { saved_seq, events }));
            if unsaved.is_some() && !cursor.is_waiting() {
                self.held.unsaved = unsaved;
            } else {
                // The work has got a row during the call.
                cursor.seq = saved_seq;
                cursor.due_at = Some(now);
                kept = None;
            }
        }

        let has_moved = cursor.seq != self.cursor.seq;
        self.cursor = cursor;
        self.kept = kept;
        let may_go_on = (has_moved && !keeps_due_time) || news_due_at.is_some();
        if !may_go_on {
            // The table is only searched for the rows that have just become due.
            self.cursor.due_at = self.cursor.due_at.map(|due_at| due_at.max(now));
        }
        may_go_on
    }

    /// Retries and replays keep their times.
    pub(super) fn put_off_new_events(&mut self, until: Timestamp) {
        if let Some(waiting) = &mut self.held.waiting {
            waiting.due_at = waiting.due_at.max(until);
        }

        let cursor = &mut self.cursor;
        let is_usual = !self.is_running && cursor.attempts == 0 && cursor.replay_from.is_none();
        if is_usual && cursor.due_at.is_some_and(|due_at| due_at < until) {
            cursor.due_at = Some(until);
            self.is_changed = true;
        }
    }
}

fn earliest(one: Option<Timestamp>, other: Option<Timestamp>) -> Option<Timestamp> {
    one.into_iter().chain(other).min()
}
