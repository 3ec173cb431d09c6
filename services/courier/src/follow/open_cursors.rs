//! The cursors of the conversations that have changed lately. This module decides which subscriber
//! is called and which rows must be stored. It does no I/O and reads no clock.
//!
//! A conversation that is not here has been handled up to the stored position, except for its rows.
//! So a cursor may only be created where nothing can lie before it: from an entry of the log, from
//! the push of a conversation's first event, or from a row. Any other push must continue a cursor
//! without a gap, or else it is left to the log.
//!
//! The work of lists, search and reports waits in memory (`held_work`). Any other cursor that becomes
//! due later, or for which its subscriber has no room, is stored, and is called when the table names
//! it. A conversation without held work may therefore leave memory at any time.

use super::call_load::CallLoad;
use super::delays::EventDelays;
use super::held_work::LogCheckpoint;
use super::open_cursor::OpenCursor;
use super::planned_call::{CallOrigin, CallResult, PlannedCall};
use super::pushed_events::{MAX_AGE_OF_PUSH, PushedEvents};
use super::subscriber::Pace;
use super::subscription::{Subscription, SubscriptionId};
use crate::cursors::positions::{HeldWorkKind, LaggingPosition, StreamPosition};
use crate::cursors::records::{CursorKey, NOTHING_OWED, SubscriberCursor};
use frontdesk_conversation::commit_log::{CommitKind, LogEntry};
use frontdesk_conversation_rpc::api::courier::PushedCommit;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// About 150 MiB with their summaries. Beyond this number, each leaves as soon as it holds no work.
const MAX_IDLE_CONVERSATIONS: usize = 50_000;
/// Beyond this number, the held work of further conversations gets rows.
const MAX_CONVERSATIONS: usize = 120_000;
/// For pushed events and the states that subscribers keep. Beyond it, calls read and write the database.
const MAX_KEPT_BYTES: usize = 192 * 1024 * 1024;
/// After a crash, the next owner reads at most so many events of the log again for each subscriber.
/// A team of 5,000 agents has fewer in ten minutes.
const MAX_LAGGING_EVENTS: u64 = 500_000;
/// Held work that is this late gets a row, which Health, the search and a deletion can see.
const MAX_LATENESS_OF_HELD_WORK: Millis = Millis::from_secs(3);
/// The log is read about once a second. A chat that has left memory costs two reads when it returns.
const IDLE_READS_OF_LIVE_CHAT: u64 = 900;
const IDLE_READS_OF_OTHERS: u64 = 60;
const SWEEP_INTERVAL: Millis = Millis::from_secs(3);
/// The log may have passed an older start, and its conversation may have left memory since.
const MAX_AGE_OF_TRUSTED_START: Millis = Millis::from_secs(5);

/// Rows by conversation and subscriber.
pub(super) type StoredCursors = BTreeMap<(ConversationId, String), SubscriberCursor>;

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
        self.cursors.reserve_exact(1);
        self.cursors.push(OpenCursor::new(subscription, cursor));
    }

    fn has_held_work(&self) -> bool {
        self.cursors.iter().any(|open| open.held.due_at().is_some())
    }

    fn count_kept_bytes(&self) -> usize {
        let kept = self.cursors.iter().filter_map(|open| open.kept.as_ref());
        self.pushed.count_event_bytes() + kept.map(|kept| kept.bytes).sum::<usize>()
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
    /// The log has no new event before it. Without one, new work is not held.
    checkpoint: Option<Arc<LogCheckpoint>>,
    events_in_log: u64,
    log_read_at: Timestamp,
    /// As of the last sweep. An earlier position is always safe.
    lagging: BTreeMap<HeldWorkKind, LaggingPosition>,
    /// Exact at each sweep, and too high in between.
    kept_bytes: usize,
    swept_at: Timestamp,
    /// Timers fire only in a round, so that their calls share reads and writes.
    timers_due_until: Timestamp,
}

impl OpenCursors {
    pub(super) fn new(plain_message_delay: Millis) -> Self {
        Self {
            conversations: BTreeMap::new(),
            changed: BTreeSet::new(),
            calls: CallLoad::default(),
            log_reads: 0,
            delays: EventDelays::new(plain_message_delay),
            live_chats: 0,
            trusts_starts_from: Timestamp::ZERO,
            checkpoint: None,
            events_in_log: 0,
            log_read_at: Timestamp::ZERO,
            lagging: BTreeMap::new(),
            kept_bytes: 0,
            swept_at: Timestamp::ZERO,
            timers_due_until: Timestamp::ZERO,
        }
    }

    /// From now on, new work may be held. All entries up to the position must have been added.
    pub(super) fn hold_work_after(&mut self, position: &StreamPosition) {
        self.log_reads += 1;
        self.checkpoint = Some(Arc::new(LogCheckpoint {
            position: position.clone(),
            number: self.log_reads,
            earlier_events: self.events_in_log,
        }));
        for kind in HeldWorkKind::ALL {
            self.lagging.entry(kind).or_insert_with(|| LaggingPosition::at(position));
        }
    }

    /// Call it before adding entries that may lie before this courier's own position.
    pub(super) fn hold_no_new_work(&mut self) {
        self.checkpoint = None;
    }

    pub(super) fn search_delay(&self) -> Millis {
        self.delays.short_delay()
    }

    pub(super) fn lagging_positions(&self) -> &BTreeMap<HeldWorkKind, LaggingPosition> {
        &self.lagging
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
        self.kept_bytes += commit.events.iter().map(|one| one.encoded_event.len()).sum::<usize>();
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
                open.confirm_row(entry.after, now);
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
        let checkpoint = subscription.profile.pace.held_work_kind().and(self.checkpoint.as_ref());
        let save_at = now + self.delays.longest_unsaved_time();
        open.raise_head(entry.head, due_at, checkpoint, save_at, now);
        if due_at == Some(now) && open.cursor.attempts == 0 {
            self.calls.schedule_held_work(open, now);
            self.calls.start_row_if_due(open, now);
        } else {
            self.calls.set_timer(open);
        }
    }

    /// `None` if the subscriber does not want these events.
    fn delay_of_entry(&self, entry: &LogEntry, subscription: &Subscription) -> Option<Millis> {
        let open = self.conversations.get(&entry.conversation);
        let summary = open.and_then(|open| open.pushed.find_summary(entry.head));
        let may_concern_email = summary.is_none_or(|summary| summary.may_concern_email());
        self.delays.delay_of_commit(
            subscription.profile.pace,
            entry.kind,
            self.live_chats as u64,
            may_concern_email,
        )
    }

    /// The events are looked up only now, because a later push may have erased them.
    pub(super) fn take_planned_calls(&mut self, now: Timestamp) -> Vec<PlannedCall> {
        // Only the log tells of an erasure whose push was lost.
        let is_log_current = now.since(self.log_read_at) <= MAX_AGE_OF_PUSH.into();
        let mut calls = std::mem::take(&mut self.calls.planned);
        for call in &mut calls {
            let cursor = &call.cursor;
            if let Some(open) = self.conversations.get(&cursor.conversation)
                && (is_log_current || !open.pushed.has_held_events())
            {
                call.pushed = open.pushed.find_events_after(cursor.seq, cursor.head);
            }
            call.may_stay_unsaved &= self.kept_bytes <= MAX_KEPT_BYTES;
        }
        calls
    }

    /// Without a result, the call has not run or was aborted, and its work stays due.
    pub(super) fn finish_call(
        &mut self,
        conversation: ConversationId,
        (id, origin): (SubscriptionId, CallOrigin),
        result: Option<CallResult>,
        now: Timestamp,
    ) {
        self.calls.count_ended_call(id, origin);
        self.change_conversation(conversation);
        let Some(conversation) = self.conversations.get_mut(&conversation) else { return };
        let mut cursors = conversation.cursors.iter_mut();
        let Some(open) = cursors.find(|open| open.subscription.id == id) else { return };
        let Some(mut result) = result else {
            open.cancel_call();
            self.calls.set_timer(open);
            return;
        };

        if open.taken_back_after.is_none()
            && let Some((summary, head)) = result.read_summary.take()
        {
            conversation.pushed.add_summary(summary, head);
        }
        result.kept.take_if(|kept| !kept.is_unsaved && self.kept_bytes > MAX_KEPT_BYTES);
        let earlier_bytes = open.kept.as_ref().map_or(0, |kept| kept.bytes);
        self.kept_bytes +=
            result.kept.as_ref().map_or(0, |k| k.bytes.saturating_sub(earlier_bytes));

        let may_go_on = open.finish_call(result, now);
        self.calls.schedule_held_work(open, now);
        if may_go_on {
            self.calls.start_row_if_due(open, now);
        }
        self.start_timers_of_subscriber(id, now);
    }

    /// Call it right after a read of the log, so that the calls can use their pushed events.
    pub(super) fn start_due_timers(&mut self, now: Timestamp) {
        self.timers_due_until = now;
        for id in self.calls.list_subscribers_with_timers() {
            self.start_timers_of_subscriber(id, now);
        }
    }

    fn start_timers_of_subscriber(&mut self, id: SubscriptionId, now: Timestamp) {
        // If the clock has been set back, a timer would otherwise be set and taken for ever.
        let until = self.timers_due_until.min(now);
        while let Some(conversation) = self.calls.take_due_timer(id, until) {
            let open = self.conversations.get_mut(&conversation);
            if let Some(open) = open.and_then(|open| open.find_cursor(id)) {
                self.calls.schedule_held_work(open, now);
            }
        }
    }

    /// The cursors whose rows must be written or removed. `mark_saved` must follow a success.
    pub(super) fn begin_save(&mut self) -> Vec<(CursorKey<'_>, &SubscriberCursor)> {
        for id in &self.changed {
            let cursors = self.conversations.get_mut(id).into_iter().flat_map(|c| &mut c.cursors);
            cursors.for_each(|open| open.may_have_row |= open.cursor.is_waiting());
        }

        let changed = self.changed.iter().filter_map(|id| self.conversations.get(id));
        let unsaved = changed.flat_map(|open| &open.cursors).filter(|open| open.has_outdated_row());
        unsaved
            .map(|open| (open.subscription.cursor_key(open.cursor.conversation), &open.cursor))
            .collect()
    }

    pub(super) fn mark_saved(&mut self) {
        for id in std::mem::take(&mut self.changed) {
            let Some(conversation) = self.conversations.get_mut(&id) else { continue };
            let waiting = conversation.cursors.iter().filter(|open| open.held.waiting.is_some());
            match waiting.map(|open| open.cursor.seq).min() {
                Some(seq) if self.kept_bytes <= MAX_KEPT_BYTES => {
                    conversation.pushed.hold_events_after(seq);
                }
                _ => conversation.pushed.forget_events(),
            }
            for open in &mut conversation.cursors {
                open.is_changed = false;
                open.may_have_row = open.cursor.is_waiting();
                if !open.may_have_row {
                    open.cursor.revision = 0;
                }
            }
        }
    }

    /// Call it after the entries of a read that has reached the end of the log. `own_live_entries` are
    /// those of the live chats in this courier's shards, and `events` counts those of all entries.
    pub(super) fn finish_log_read(
        &mut self,
        own_live_entries: &[LogEntry],
        events: u64,
        end: &StreamPosition,
        may_hold_work: bool,
    ) {
        let now = end.read_at;
        self.delays.count_messages(own_live_entries, now);
        if let Some(until) = self.delays.notice_new_flood(self.live_chats as u64, now) {
            self.put_off_search_of_live_chats(until);
        }

        self.events_in_log += events;
        self.log_read_at = now;
        if may_hold_work {
            self.hold_work_after(end);
        } else {
            self.log_reads += 1;
        }

        if now.since(self.swept_at) >= SWEEP_INTERVAL || now < self.swept_at {
            self.swept_at = now;
            self.review_held_work(now);
            self.forget_idle_conversations(now);
        }
    }

    /// Moves the lagging positions on, and gives a row to the work that must not hold them back.
    fn review_held_work(&mut self, now: Timestamp) {
        let Some(current) = self.checkpoint.clone() else { return };
        let mut oldest = BTreeMap::from(HeldWorkKind::ALL.map(|kind| (kind, [&current; 2])));
        self.kept_bytes = 0;

        for (place, (id, conversation)) in self.conversations.iter_mut().enumerate() {
            self.kept_bytes += conversation.count_kept_bytes();
            for open in &mut conversation.cursors {
                let Some(due_at) = open.held.due_at() else {
                    open.kept.take_if(|_| self.kept_bytes > MAX_KEPT_BYTES);
                    continue;
                };
                let is_far_behind = open.held.saved_until().is_some_and(|after| {
                    current.earlier_events - after.earlier_events > MAX_LAGGING_EVENTS
                });
                let is_late = due_at + MAX_LATENESS_OF_HELD_WORK < now;
                if is_far_behind || is_late || place >= MAX_CONVERSATIONS {
                    open.move_held_work_to_row(now);
                    self.changed.insert(*id);
                }

                let kind = open.subscription.profile.pace.held_work_kind();
                let Some(oldest) = kind.and_then(|kind| oldest.get_mut(&kind)) else { continue };
                let own = [open.held.saved_until(), open.held.handled_until()];
                for (oldest, own) in oldest.iter_mut().zip(own) {
                    if let Some(own) = own.filter(|own| own.number < oldest.number) {
                        *oldest = own;
                    }
                }
            }
        }

        for (kind, [saved, handled]) in oldest {
            let (saved, handled) = (saved.position.clone(), handled.position.log.clone());
            self.lagging.insert(kind, LaggingPosition { saved, handled });
        }
    }

    fn forget_idle_conversations(&mut self, now: Timestamp) {
        let is_full = self.conversations.len() > MAX_IDLE_CONVERSATIONS;
        // A conversation stays until the log has confirmed its last push, or that would come again.
        self.conversations.retain(|id, open| {
            let usual = if open.is_live { IDLE_READS_OF_LIVE_CHAT } else { IDLE_READS_OF_OTHERS };
            let idle_reads = if is_full { 1 } else { usual };
            self.log_reads < open.changed_at_read + idle_reads
                || open.has_held_work()
                || self.changed.contains(id)
                || open.cursors.iter().any(|open| open.is_running)
        });
        self.count_live_chats();
        if is_full {
            self.distrust_earlier_starts(now);
        }
    }

    fn put_off_search_of_live_chats(&mut self, until: Timestamp) {
        let live_chats = self.conversations.values_mut().filter(|open| open.is_live);
        for open in live_chats.flat_map(|chat| &mut chat.cursors) {
            if open.subscription.profile.pace == Pace::ForSearch {
                open.put_off_new_events(until);
                self.changed.insert(open.cursor.conversation);
            }
        }
    }

    fn count_live_chats(&mut self) {
        self.live_chats = self.conversations.values().filter(|open| open.is_live).count();
    }

    /// Their next owner then need not read the log from the lagging positions.
    pub(super) fn move_held_work_to_rows(&mut self, shards: &BTreeSet<ShardId>, now: Timestamp) {
        for open in self.conversations.values_mut().flat_map(|open| &mut open.cursors) {
            if shards.contains(&open.shard) && open.move_held_work_to_row(now) {
                self.changed.insert(open.cursor.conversation);
            }
        }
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

    pub(super) fn list_backlogs_with_room(&self) -> Vec<(Arc<Subscription>, usize)> {
        self.calls.list_backlogs_with_room()
    }

    /// All cursors must be saved. `has_more` tells whether further rows may be due.
    pub(super) fn add_due_rows(
        &mut self,
        subscription: &Arc<Subscription>,
        rows: Vec<SubscriberCursor>,
        mut has_more: bool,
        now: Timestamp,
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
                open.move_held_work_to_row(now);
                open.kept = None;
                open.cursor = open.cursor.merged_with_row(row);
                open.may_have_row = true;
                self.calls.start_call(open, CallOrigin::Row, now);
            }
        }

        if !has_more {
            self.calls.backlogs.remove(&subscription.id);
        }
    }
}
