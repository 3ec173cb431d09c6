//! The cursors of the conversations that have changed lately. This module decides which subscriber
//! is called and which rows must be stored. It does no I/O and reads no clock.
//!
//! A conversation that is not here has been handled up to the stored position, except for its rows.
//! So a cursor may only be created where nothing can lie before it: from an entry of the log, from
//! the push of a conversation's first event, or from a row. Any other push must continue a cursor
//! without a gap, or else it is left to the log.
//!
//! Memory has no timers. A cursor that becomes due later, or for which its subscriber has no room,
//! is stored, and is called when the table names it. It may therefore leave memory at any time.

use super::delays::EventDelays;
use super::planned_call::{CallResult, PlannedCall};
use super::pushed_events::PushedEvents;
use super::subscriber::Pace;
use super::subscription::{Subscription, SubscriptionId};
use crate::cursors::records::{CursorKey, NOTHING_OWED, SubscriberCursor};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::commit_log::{CommitKind, LogEntry};
use frontdesk_conversation_rpc::api::courier::PushedCommit;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Calls of one subscriber that may wait in memory for their turn. All others wait in the table.
const MAX_WAITING_CALLS: usize = 256;
/// About 150 MiB with their summaries. Beyond this number, each leaves as soon as it can.
const MAX_CONVERSATIONS: usize = 50_000;
/// The log is read about once a second. A chat that has left memory costs two reads when it returns.
const IDLE_READS_OF_LIVE_CHAT: u64 = 900;
const IDLE_READS_OF_OTHERS: u64 = 60;
const READS_BETWEEN_SWEEPS: u64 = 30;
/// The log may have passed an older start, and its conversation may have left memory since.
const MAX_AGE_OF_TRUSTED_START: Millis = Millis::from_secs(5);

/// Rows by conversation and subscriber.
pub(super) type StoredCursors = BTreeMap<(ConversationId, String), SubscriberCursor>;

struct OpenCursor {
    subscription: Arc<Subscription>,
    shard: ShardId,
    cursor: SubscriberCursor,
    is_running: bool,
    /// The time for which events have asked that arrived during the call.
    news_due_at: Option<Timestamp>,
    /// The last event that the row knew of from which this cursor was made. If the log names such
    /// an event as new, a failover has taken back the one that the row meant.
    unconfirmed_head: Seq,
    /// The running call has begun with events after this one that have been taken back.
    taken_back_after: Option<Seq>,
    /// Also true while it is unknown whether a write has succeeded.
    may_have_row: bool,
    is_changed: bool,
}

impl OpenCursor {
    fn is_unsaved(&self) -> bool {
        self.is_changed && (self.may_have_row || self.cursor.is_waiting())
    }

    /// The first entry of the log for this cursor begins after this event.
    fn confirm_row(&mut self, after: Seq) {
        if after < std::mem::take(&mut self.unconfirmed_head) {
            self.cursor.seq = self.cursor.seq.min(after);
            self.cursor.head = after;
            self.taken_back_after = self.is_running.then_some(after);
            self.is_changed = true;
        }
    }

    /// `due_at` is `None` if the subscriber does not want the new events.
    fn raise_head(&mut self, head: Seq, due_at: Option<Timestamp>) {
        let cursor = &mut self.cursor;
        cursor.head = head;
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
}

#[derive(Default)]
struct OpenConversation {
    cursors: Vec<OpenCursor>,
    pushed: PushedEvents,
    is_live: bool,
    /// The number of log reads at its last change.
    changed_at_read: u64,
}

impl OpenConversation {
    fn find_cursor(&mut self, id: SubscriptionId) -> Option<&mut OpenCursor> {
        self.cursors.iter_mut().find(|open| open.subscription.id == id)
    }

    fn add_cursor(&mut self, subscription: &Arc<Subscription>, cursor: SubscriberCursor) {
        // A removed subscriber of the same name would write the same row.
        self.cursors.retain(|open| open.subscription.profile.name != subscription.profile.name);
        let may_have_row = cursor.is_waiting();
        let handled = if cursor.seq == NOTHING_OWED { Seq::ZERO } else { cursor.seq };
        self.cursors.push(OpenCursor {
            subscription: subscription.clone(),
            shard: subscription.shard_of_cursor(cursor.conversation),
            unconfirmed_head: cursor.head.max(handled),
            cursor,
            is_running: false,
            news_due_at: None,
            taken_back_after: None,
            may_have_row,
            is_changed: false,
        });
    }
}

/// The calls that have begun, and those that wait in the table.
#[derive(Default)]
struct CallLoad {
    running: BTreeMap<SubscriptionId, usize>,
    /// These subscribers have due rows. New work goes behind those, or they would never get a turn.
    backlogs: BTreeMap<SubscriptionId, Arc<Subscription>>,
    planned: Vec<(Arc<Subscription>, SubscriberCursor)>,
}

impl CallLoad {
    fn count_running(&self, subscription: &Subscription) -> usize {
        self.running.get(&subscription.id).copied().unwrap_or(0)
    }

    fn start_if_due(&mut self, open: &mut OpenCursor, now: Timestamp) {
        let subscription = &open.subscription;
        if open.is_running || open.cursor.due_at.is_none_or(|due_at| due_at > now) {
            return;
        }

        let limit = subscription.profile.max_concurrency + MAX_WAITING_CALLS;
        if self.backlogs.contains_key(&subscription.id) || self.count_running(subscription) >= limit
        {
            self.backlogs.insert(subscription.id, subscription.clone());
        } else {
            self.start_call(open);
        }
    }

    fn start_call(&mut self, open: &mut OpenCursor) {
        if open.subscription.is_removed() {
            return;
        }

        open.is_running = true;
        *self.running.entry(open.subscription.id).or_default() += 1;
        self.planned.push((open.subscription.clone(), open.cursor.clone()));
    }

    fn count_ended_call(&mut self, id: SubscriptionId) {
        match self.running.get_mut(&id) {
            Some(running) if *running > 1 => *running -= 1,
            _ => drop(self.running.remove(&id)),
        }
    }
}

pub(super) struct OpenCursors {
    conversations: BTreeMap<ConversationId, OpenConversation>,
    /// The conversations that have changed since the last save.
    changed: BTreeSet<ConversationId>,
    calls: CallLoad,
    log_reads: u64,
    delays: EventDelays,
    live_chats: usize,
    /// No courier has handled a conversation that began later, unless it is here.
    trusts_starts_from: Timestamp,
}

impl OpenCursors {
    pub(super) fn new(plain_message_delay: Millis) -> Self {
        let (conversations, changed, calls, log_reads, live_chats, trusts_starts_from) =
            Default::default();
        let delays = EventDelays::new(plain_message_delay);
        Self { conversations, changed, calls, log_reads, delays, live_chats, trusts_starts_from }
    }

    /// Call it when shards arrive. A push that is late may start a conversation which their former
    /// owner has handled.
    pub(super) fn distrust_earlier_starts(&mut self, now: Timestamp) {
        self.trusts_starts_from = now;
    }

    pub(super) fn has_cursor(&self, conversation: ConversationId, id: SubscriptionId) -> bool {
        let cursors = self.conversations.get(&conversation).map(|open| &open.cursors);
        cursors.is_some_and(|cursors| cursors.iter().any(|open| open.subscription.id == id))
    }

    /// `subscriptions` are those for which this courier works in the conversation. Returns whether
    /// one of them waits for these events, and cannot take them before the log has been read.
    pub(super) fn add_pushed_commit(
        &mut self,
        commit: PushedCommit,
        subscriptions: &[Arc<Subscription>],
        now: Timestamp,
    ) -> bool {
        let entry = commit.entry.clone();
        let trusted_from = self.trusts_starts_from.max(now - MAX_AGE_OF_TRUSTED_START);
        let is_new = entry.after == Seq::ZERO
            && commit.summary.as_ref().is_some_and(|summary| summary.started_at >= trusted_from);
        let open = self.change_conversation(entry.conversation);
        open.pushed.add_commit(commit);

        let mut needs_log = false;
        for subscription in subscriptions {
            let open = self.conversations.entry(entry.conversation).or_default();
            if is_new && open.find_cursor(subscription.id).is_none() {
                let cursor = SubscriberCursor::finished_at(entry.conversation, Seq::ZERO);
                open.add_cursor(subscription, cursor);
            }

            if open.find_cursor(subscription.id).is_some_and(|open| open.cursor.head >= entry.after)
            {
                self.raise_head(&entry, subscription, now);
            } else {
                needs_log |= self.delay_of_entry(&entry, subscription) == Some(Millis::ZERO);
            }
        }
        needs_log
    }

    /// `stored` must have the rows of all subscriptions for which `has_cursor` was false.
    pub(super) fn add_log_entry(
        &mut self,
        entry: &LogEntry,
        subscriptions: &[Arc<Subscription>],
        stored: &mut StoredCursors,
        now: Timestamp,
    ) {
        self.change_conversation(entry.conversation).pushed.add_log_entry(entry);

        for subscription in subscriptions {
            let open = self.conversations.entry(entry.conversation).or_default();
            if open.find_cursor(subscription.id).is_none() {
                let row = stored.remove(&(entry.conversation, subscription.profile.name.clone()));
                let finished = SubscriberCursor::finished_at(entry.conversation, entry.after);
                let cursor = row.map_or(finished, |row| {
                    let seq = if row.seq == NOTHING_OWED { entry.after } else { row.seq };
                    SubscriberCursor { seq, ..row }
                });
                open.add_cursor(subscription, cursor);
            }

            if let Some(open) = open.find_cursor(subscription.id) {
                open.confirm_row(entry.after);
            }
            self.raise_head(entry, subscription, now);
        }
    }

    fn change_conversation(&mut self, id: ConversationId) -> &mut OpenConversation {
        self.changed.insert(id);
        let open = self.conversations.entry(id).or_default();
        open.changed_at_read = self.log_reads;
        open
    }

    fn raise_head(&mut self, entry: &LogEntry, subscription: &Subscription, now: Timestamp) {
        let due_at = self.delay_of_entry(entry, subscription).map(|delay| now + delay);
        let Some(conversation) = self.conversations.get_mut(&entry.conversation) else { return };
        let mut cursors = conversation.cursors.iter_mut();
        let Some(open) = cursors.find(|open| open.subscription.id == subscription.id) else {
            return;
        };
        if open.cursor.head >= entry.head {
            return;
        }

        let is_live = entry.kind != CommitKind::Change;
        self.live_chats += usize::from(is_live);
        self.live_chats -= usize::from(std::mem::replace(&mut conversation.is_live, is_live));
        open.raise_head(entry.head, due_at);
        if due_at == Some(now) && open.cursor.attempts == 0 {
            self.calls.start_if_due(open, now);
        }
    }

    /// `None` if the subscriber does not want these events.
    fn delay_of_entry(&self, entry: &LogEntry, subscription: &Subscription) -> Option<Millis> {
        let open = self.conversations.get(&entry.conversation);
        let summary = open.and_then(|open| open.pushed.latest_summary());
        let may_concern_email = summary.is_none_or(ConversationSummary::may_concern_email);
        self.delays.delay_of_commit(
            subscription.profile.pace,
            entry.kind,
            self.live_chats as u64,
            may_concern_email,
        )
    }

    /// The events are looked up only now, because a later push may have erased them.
    pub(super) fn take_planned_calls(&mut self) -> Vec<PlannedCall> {
        let planned = std::mem::take(&mut self.calls.planned).into_iter();
        let with_events = planned.map(|(subscription, cursor)| {
            let open = self.conversations.get(&cursor.conversation);
            let pushed =
                open.and_then(|open| open.pushed.find_events_after(cursor.seq, cursor.head));
            PlannedCall { subscription, cursor, pushed }
        });
        with_events.collect()
    }

    /// Without a result, the call has not run or was aborted, and its cursor stays due.
    pub(super) fn finish_call(
        &mut self,
        conversation: ConversationId,
        id: SubscriptionId,
        result: Option<CallResult>,
        now: Timestamp,
    ) {
        self.calls.count_ended_call(id);
        self.change_conversation(conversation);
        let Some(conversation) = self.conversations.get_mut(&conversation) else { return };
        let mut cursors = conversation.cursors.iter_mut();
        let Some(open) = cursors.find(|open| open.subscription.id == id) else { return };
        let news_due_at = open.news_due_at.take();
        let taken_back_after = open.taken_back_after.take();
        open.is_running = false;
        open.is_changed = true;
        let Some(CallResult { mut cursor, keeps_due_time, read_summary }) = result else { return };

        if let Some(after) = taken_back_after {
            cursor.seq = cursor.seq.min(after);
            cursor.head = after;
        } else if let Some((summary, head)) = read_summary {
            conversation.pushed.add_read_summary(summary, head);
        }
        let news_due_at = news_due_at.filter(|_| open.cursor.head > cursor.head && !keeps_due_time);
        let has_moved = cursor.seq != open.cursor.seq;
        cursor.head = cursor.head.max(open.cursor.head);
        cursor.due_at = earliest(cursor.due_at, news_due_at);
        open.cursor = cursor;

        // Otherwise it waits for the table, so that a subscriber that is busy is not called in a loop.
        if (has_moved && !keeps_due_time) || news_due_at.is_some() {
            self.calls.start_if_due(open, now);
        } else {
            // The table is only searched for the rows that have just become due.
            open.cursor.due_at = open.cursor.due_at.map(|due_at| due_at.max(now));
        }
    }

    /// The cursors whose rows must be written or removed. `mark_saved` must follow a success.
    pub(super) fn begin_save(&mut self) -> Vec<(CursorKey<'_>, &SubscriberCursor)> {
        for id in &self.changed {
            let cursors = self.conversations.get_mut(id).into_iter().flat_map(|c| &mut c.cursors);
            cursors.for_each(|open| open.may_have_row |= open.cursor.is_waiting());
        }

        let changed = self.changed.iter().filter_map(|id| self.conversations.get(id));
        let unsaved = changed.flat_map(|open| &open.cursors).filter(|open| open.is_unsaved());
        unsaved
            .map(|open| (open.subscription.cursor_key(open.cursor.conversation), &open.cursor))
            .collect()
    }

    pub(super) fn mark_saved(&mut self) {
        for id in std::mem::take(&mut self.changed) {
            let Some(conversation) = self.conversations.get_mut(&id) else { continue };
            conversation.pushed.forget_events();
            for open in &mut conversation.cursors {
                open.is_changed = false;
                open.may_have_row = open.cursor.is_waiting();
                if !open.may_have_row {
                    open.cursor.revision = 0;
                }
            }
        }
    }

    /// Call it after the entries of a read that has reached the end of the log.
    pub(super) fn finish_log_read(&mut self, entries: &[LogEntry], now: Timestamp) {
        self.delays.count_messages(entries, now);
        if let Some(until) = self.delays.notice_new_flood(self.live_chats as u64, now) {
            self.put_off_search_of_live_chats(until);
        }
        self.log_reads += 1;

        let is_full = self.conversations.len() > MAX_CONVERSATIONS;
        if !is_full && !self.log_reads.is_multiple_of(READS_BETWEEN_SWEEPS) {
            return;
        }

        // A conversation stays until the log has confirmed its last push, or that would come again.
        self.conversations.retain(|id, open| {
            let usual = if open.is_live { IDLE_READS_OF_LIVE_CHAT } else { IDLE_READS_OF_OTHERS };
            let idle_reads = if is_full { 1 } else { usual };
            self.log_reads < open.changed_at_read + idle_reads
                || self.changed.contains(id)
                || open.cursors.iter().any(|open| open.is_running)
        });
        self.count_live_chats();
        if is_full {
            self.distrust_earlier_starts(now);
        }
    }

    /// Retries and replays keep their times.
    fn put_off_search_of_live_chats(&mut self, until: Timestamp) {
        let live_chats = self.conversations.values_mut().filter(|open| open.is_live);
        for open in live_chats.flat_map(|chat| &mut chat.cursors) {
            let cursor = &mut open.cursor;
            let is_usual = !open.is_running && cursor.attempts == 0 && cursor.replay_from.is_none();
            if is_usual
                && open.subscription.profile.pace == Pace::ForSearch
                && cursor.due_at.is_some_and(|due_at| due_at < until)
            {
                cursor.due_at = Some(until);
                open.is_changed = true;
                self.changed.insert(cursor.conversation);
            }
        }
    }

    fn count_live_chats(&mut self) {
        self.live_chats = self.conversations.values().filter(|open| open.is_live).count();
    }

    /// Their calls must have ended, and their cursors must be saved.
    pub(super) fn remove_shards(&mut self, shards: &BTreeSet<ShardId>) {
        self.conversations.retain(|_, open| {
            open.cursors.retain(|open| !shards.contains(&open.shard));
            !open.cursors.is_empty()
        });
        self.count_live_chats();
    }

    pub(super) fn note_due_rows(&mut self, subscription: &Arc<Subscription>) {
        self.calls.backlogs.insert(subscription.id, subscription.clone());
    }

    /// The subscribers that have due rows and room for them, each with the number of rows to read.
    /// The rows of running calls are due too, so that number includes them.
    pub(super) fn list_backlogs_with_room(&self) -> Vec<(Arc<Subscription>, usize)> {
        let with_room = self.calls.backlogs.values().filter_map(|subscription| {
            let running = self.calls.count_running(subscription);
            let has_room = running <= subscription.profile.max_concurrency + MAX_WAITING_CALLS / 4;
            has_room.then(|| (subscription.clone(), running + MAX_WAITING_CALLS))
        });
        with_room.collect()
    }

    /// All cursors must be saved. `has_more` tells whether further rows may be due.
    pub(super) fn add_due_rows(
        &mut self,
        subscription: &Arc<Subscription>,
        rows: Vec<SubscriberCursor>,
        mut has_more: bool,
    ) {
        // Its cursors would replace those of a new subscriber of the same name.
        if subscription.is_removed() {
            self.calls.backlogs.remove(&subscription.id);
            return;
        }

        for row in rows {
            self.change_conversation(row.conversation);
            let conversation = self.conversations.entry(row.conversation).or_default();
            if conversation.find_cursor(subscription.id).is_none() {
                conversation.add_cursor(subscription, row.clone());
            }

            let Some(open) = conversation.find_cursor(subscription.id) else { continue };
            if open.is_running {
                // The row must be read again after the call, because it has an order.
                has_more |= row.revision != open.cursor.revision;
            } else {
                open.cursor = open.cursor.merged_with_row(row);
                open.may_have_row = true;
                self.calls.start_call(open);
            }
        }

        if !has_more {
            self.calls.backlogs.remove(&subscription.id);
        }
    }
}

fn earliest(one: Option<Timestamp>, other: Option<Timestamp>) -> Option<Timestamp> {
    one.into_iter().chain(other).min()
}
