//! Counts the running calls of each subscriber, and begins further ones while it has room.

use super::open_cursor::OpenCursor;
use super::planned_call::{CallOrigin, PlannedCall};
use super::subscription::{Subscription, SubscriptionId};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Calls of one subscriber and origin that may wait for their turn. All others wait in the table, or
/// as held work.
const MAX_WAITING_CALLS: usize = 256;

#[derive(Default)]
pub(super) struct CallLoad {
    /// Each origin has room of its own. If held work had to wait behind the rows of a crash, it would
    /// get rows too, and a busy courier might never return to the cheaper way.
    running: BTreeMap<(SubscriptionId, CallOrigin), usize>,
    /// These subscribers have due rows. New rows go behind those, or they would never get a turn.
    pub(super) backlogs: BTreeMap<SubscriptionId, Arc<Subscription>>,
    /// The times of held work. A timer whose work has changed since is ignored.
    timers: BTreeMap<SubscriptionId, SubscriberTimers>,
    pub(super) planned: Vec<PlannedCall>,
}

struct SubscriberTimers {
    subscription: Arc<Subscription>,
    due: BTreeSet<(Timestamp, ConversationId)>,
}

impl CallLoad {
    fn count_running(&self, subscription: &Subscription, origin: CallOrigin) -> usize {
        self.running.get(&(subscription.id, origin)).copied().unwrap_or(0)
    }

    fn has_room(&self, subscription: &Subscription, origin: CallOrigin) -> bool {
        let limit = subscription.profile.max_concurrency + MAX_WAITING_CALLS;
        self.count_running(subscription, origin) < limit
    }

    pub(super) fn start_row_if_due(&mut self, open: &mut OpenCursor, now: Timestamp) {
        let subscription = &open.subscription;
        if open.is_running || open.cursor.due_at.is_none_or(|due_at| due_at > now) {
            return;
        }

        if self.backlogs.contains_key(&subscription.id)
            || !self.has_room(subscription, CallOrigin::Row)
        {
            self.backlogs.insert(subscription.id, subscription.clone());
        } else {
            self.start_call(open, CallOrigin::Row, now);
        }
    }

    /// Begins the call if the work is due, and otherwise sets its timer. Work that cannot begin in
    /// time gets a row, so that Health and the search see the backlog.
    pub(super) fn schedule_held_work(&mut self, open: &mut OpenCursor, now: Timestamp) {
        if open.is_running || open.held.due_at().is_none_or(|due_at| due_at > now) {
            self.set_timer(open);
        } else if self.has_room(&open.subscription, CallOrigin::Memory) {
            self.start_call(open, CallOrigin::Memory, now);
        } else {
            open.move_held_work_to_row(now);
        }
    }

    /// A running call needs no timer, because its end schedules what is left.
    pub(super) fn set_timer(&mut self, open: &OpenCursor) {
        if !open.is_running
            && let Some(due_at) = open.held.due_at()
        {
            let timers = self.timers.entry(open.subscription.id).or_insert_with(|| {
                SubscriberTimers { subscription: open.subscription.clone(), due: BTreeSet::new() }
            });
            timers.due.insert((due_at, open.cursor.conversation));
        }
    }

    pub(super) fn list_subscribers_with_timers(&self) -> Vec<SubscriptionId> {
        self.timers.keys().copied().collect()
    }

    /// `None` if no timer is due, or if the subscriber has no room.
    pub(super) fn take_due_timer(
        &mut self,
        id: SubscriptionId,
        until: Timestamp,
    ) -> Option<ConversationId> {
        let timers = self.timers.get(&id)?;
        let (due_at, conversation) = *timers.due.first()?;
        if due_at > until || !self.has_room(&timers.subscription, CallOrigin::Memory) {
            return None;
        }

        let due = &mut self.timers.get_mut(&id)?.due;
        due.pop_first();
        if due.is_empty() {
            self.timers.remove(&id);
        }
        Some(conversation)
    }

    pub(super) fn start_call(&mut self, open: &mut OpenCursor, origin: CallOrigin, now: Timestamp) {
        if open.subscription.is_removed() {
            return;
        }

        *self.running.entry((open.subscription.id, origin)).or_default() += 1;
        let cursor = open.begin_call();
        self.planned.push(PlannedCall {
            subscription: open.subscription.clone(),
            origin,
            cursor,
            pushed: None,
            kept: open.kept.clone(),
            may_stay_unsaved: open.may_stay_unsaved(now),
        });
    }

    pub(super) fn count_ended_call(&mut self, id: SubscriptionId, origin: CallOrigin) {
        match self.running.get_mut(&(id, origin)) {
            Some(running) if *running > 1 => *running -= 1,
            _ => drop(self.running.remove(&(id, origin))),
        }
    }

    /// The subscribers that have due rows and room for them, each with the number of rows to read.
    /// The rows of running calls are due too, so that number includes them.
    pub(super) fn list_backlogs_with_room(&self) -> Vec<(Arc<Subscription>, usize)> {
        let with_room = self.backlogs.values().filter_map(|subscription| {
            let of_rows = self.count_running(subscription, CallOrigin::Row);
            let running = of_rows + self.count_running(subscription, CallOrigin::Memory);
            let has_room = of_rows <= subscription.profile.max_concurrency + MAX_WAITING_CALLS / 4;
            has_room.then(|| (subscription.clone(), running + MAX_WAITING_CALLS))
        });
        with_room.collect()
    }
}
