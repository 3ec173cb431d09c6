//! The task of one subscriber of one site. It takes notices and due cursors, calls the
//! subscriber for many conversations at once, and stores their new cursors together. It never has
//! two calls for one conversation.

use super::Pace;
use super::call::{PAUSE_AFTER_DEFECT, call_subscriber, postpone_cursor};
use super::catch_up::advance_catch_up;
use super::followed_site::FollowedSite;
use super::lane_handle::LaneHandle;
use super::noticed_heads::NoticedHead;
use super::pauses::FailureStreak;
use crate::cursors::records::{CursorUpdate, SiteSubscription, SubscriberCursor};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::task::{AbortHandle, Id, JoinError, JoinSet};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

/// Calls that one round begins. All others wait in the table.
const CALLS_PER_ROUND: usize = 256;
/// Pause after a round, so that the next one stores many cursors in one transaction.
const PROMPT_PAUSE: Duration = Duration::from_millis(20);
const LAZY_PAUSE: Duration = Duration::from_millis(150);
/// Behind a backlog, each round also commits the new heads.
const BACKLOG_PAUSE: Duration = Duration::from_millis(80);
/// The pause of a lane that keeps up, although it yields to the chats.
const YIELDING_PAUSE: Duration = Duration::from_millis(500);
/// In a spike, lists and search work off a backlog at no more than 850 conversations a second.
const SPIKE_PAUSE: Duration = Duration::from_millis(300);
/// Another process may have started a replay.
const MAX_SUBSCRIPTION_AGE: Duration = Duration::from_secs(2);
/// Time that running calls get to finish when the lane stops.
const STOP_GRACE: Duration = Duration::from_secs(2);

/// `None` if the lane stopped before the call began.
type CallResult = Option<CursorUpdate>;

struct Lane {
    site: Arc<FollowedSite>,
    handle: Arc<LaneHandle>,
    subscription: Option<(Arc<SiteSubscription>, Instant)>,
    calls: JoinSet<CallResult>,
    started: HashMap<Id, (SubscriberCursor, AbortHandle)>,
    unsaved: Vec<CursorUpdate>,
    /// Health has not heard of this panic yet.
    panicked_in: Option<ConversationId>,
}

/// When the next round must begin, unless something else happens first.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NextRound {
    Now,
    /// More cursors may be due, but there is no room for their calls.
    WhenCallEnds,
    AtTimer(Option<Timestamp>),
}

pub(super) async fn run_lane(
    site: Arc<FollowedSite>,
    handle: Arc<LaneHandle>,
    stop: CancellationToken,
) {
    let calls = JoinSet::new();
    let started = HashMap::new();
    let unsaved = Vec::new();
    let mut lane =
        Lane { site, handle, subscription: None, calls, started, unsaved, panicked_in: None };
    stop.run_until_cancelled(lane.run_rounds()).await;
    lane.finish_calls().await;
}

impl Lane {
    /// Never returns.
    async fn run_rounds(&mut self) {
        let mut cursor_changes = self.site.cursor_changes.subscribe();
        let mut seen_skips = self.count_skips();
        let clock = self.site.context.clock.clone();
        let handle = self.handle.clone();
        let mut failures = FailureStreak::default();
        loop {
            let next_round = match self.run_round().await {
                Ok(next_round) => next_round,
                Err(error) => {
                    sleep(failures.record_failure("cursors", &error)).await;
                    continue;
                }
            };

            failures.reset();
            let (is_idle, timer) = match next_round {
                NextRound::Now => (false, Some(Timestamp::ZERO)),
                NextRound::WhenCallEnds => (false, None),
                NextRound::AtTimer(timer) => (true, timer),
            };
            sleep(self.choose_pause(is_idle)).await;

            let ready_at = handle.noticed.lock().next_ready_at(&self.busy_conversations());
            tokio::select! {
                biased;
                Ok(()) = cursor_changes.changed() => self.handle_cursor_change(&mut seen_skips),
                () = handle.wake.notified() => {}
                Some(ended) = self.calls.join_next_with_id() => self.record_ended_call(ended),
                () = clock.sleep_until(timer.unwrap_or_default()), if timer.is_some() => {}
                () = sleep_until(ready_at.unwrap_or_else(Instant::now)), if ready_at.is_some() => {}
            }
        }
    }

    fn choose_pause(&self, keeps_up: bool) -> Duration {
        let load = self.site.current_load();
        match self.handle.profile.pace {
            pace if !keeps_up && pace.is_background() && load.is_in_spike() => SPIKE_PAUSE,
            _ if !keeps_up && load.has_many_notices() => BACKLOG_PAUSE,
            _ if !keeps_up => PROMPT_PAUSE,
            Pace::ForLists if load.is_in_spike() => YIELDING_PAUSE,
            Pace::ForSearch if load.has_many_notices() => YIELDING_PAUSE,
            Pace::Prompt if !load.has_many_notices() => PROMPT_PAUSE,
            _ => LAZY_PAUSE,
        }
    }

    async fn run_round(&mut self) -> Result<NextRound, ApiError> {
        self.save_ended_calls().await?;
        let subscription = self.load_subscription().await?;

        // The table goes first, because its cursors have waited longer.
        let next_round = self.start_due_calls(&subscription).await?;
        let has_backlog = next_round == NextRound::WhenCallEnds;
        let room = if has_backlog { 0 } else { CALLS_PER_ROUND };
        self.start_noticed_calls(&subscription, room).await?;

        let oldest_due = self.started.values().filter_map(|(cursor, _)| cursor.due_at).min();
        self.handle.backlog.lock().oldest_due = oldest_due;

        self.settle_cursors_if_requested().await?;
        if !has_backlog && advance_catch_up(&self.site, &self.handle, &subscription).await? {
            self.subscription = None;
            return Ok(NextRound::Now);
        }
        Ok(next_round)
    }

    async fn start_due_calls(
        &mut self,
        subscription: &Arc<SiteSubscription>,
    ) -> Result<NextRound, ApiError> {
        if self.started.len() > self.handle.profile.max_concurrency + CALLS_PER_ROUND / 4 {
            return Ok(NextRound::WhenCallEnds);
        }

        let site = self.site.clone();
        let now = site.context.clock.now();
        let store = &site.context.store;
        let name = &subscription.name;
        let first = store.find_first_due_time(&site.id, name, Timestamp::ZERO).await?;
        if first.is_none_or(|first| first > now) {
            return Ok(NextRound::AtTimer(first));
        }

        let limit = self.started.len() + CALLS_PER_ROUND;
        let due = store.list_due_cursors(&site.id, name, now, limit as u32).await?;
        let has_backlog = due.len() >= limit;
        self.start_calls(subscription, due);
        if has_backlog {
            return Ok(NextRound::WhenCallEnds);
        }

        let timer = store.find_next_due_time(&site.id, name, now).await?;
        Ok(NextRound::AtTimer(timer))
    }

    /// Begins at most `room` calls without a write. The other heads go to the table.
    async fn start_noticed_calls(
        &mut self,
        subscription: &Arc<SiteSubscription>,
        room: usize,
    ) -> Result<(), ApiError> {
        let ready = self.handle.noticed.lock().list_ready(&self.busy_conversations());
        let (mut due, mut postponed): (Vec<NoticedHead>, Vec<NoticedHead>) =
            ready.iter().copied().partition(|noticed| noticed.due_at <= Instant::now());
        postponed.extend(due.split_off(room.min(due.len())));

        let site = self.site.clone();
        let ids = Vec::from_iter(due.iter().map(|noticed| noticed.conversation));
        let mut stored =
            site.context.store.find_cursors(&site.id, &subscription.name, &ids).await?;

        let due_at = Some(site.context.clock.now());
        let mut cursors = Vec::new();
        for noticed in due {
            let id = noticed.conversation;
            let cursor = stored.remove(&id).unwrap_or_else(|| SubscriberCursor::unstored(id));
            if cursor.attempts > 0 {
                postponed.push(noticed);
            } else if cursor.head < noticed.head || cursor.generation < subscription.generation {
                let head = cursor.head.max(noticed.head);
                cursors.push(SubscriberCursor { head, due_at, ..cursor });
            }
        }

        site.store_noticed_heads(&self.handle, &postponed).await?;
        self.start_calls(subscription, cursors);
        self.handle.noticed.lock().remove_handled(&ready);
        Ok(())
    }

    async fn settle_cursors_if_requested(&mut self) -> Result<(), ApiError> {
        if self.handle.must_settle_cursors.swap(false, Ordering::Relaxed) {
            let store = &self.site.context.store;
            let has_more =
                store.settle_idle_cursors(&self.site.id, &self.handle.profile.name).await?;
            if has_more {
                self.handle.wake_and_settle_cursors();
            }
        }
        Ok(())
    }

    fn busy_conversations(&self) -> BTreeSet<ConversationId> {
        self.started.values().map(|(cursor, _)| cursor.conversation).collect()
    }

    async fn load_subscription(&mut self) -> Result<Arc<SiteSubscription>, ApiError> {
        if let Some((subscription, loaded_at)) = &self.subscription
            && loaded_at.elapsed() < MAX_SUBSCRIPTION_AGE
        {
            return Ok(subscription.clone());
        }
        let all = self.site.context.store.list_subscriptions(&self.site.id).await?;
        let mut all = all.into_iter();
        let own = all.find(|subscription| subscription.name == self.handle.profile.name);
        let own = Arc::new(own.ok_or_else(|| ApiError::NotFound("subscriber".into()))?);
        self.subscription = Some((own.clone(), Instant::now()));
        Ok(own)
    }

    /// Cursors stay due in the table while their calls run, so `due` contains these too.
    fn start_calls(&mut self, subscription: &Arc<SiteSubscription>, due: Vec<SubscriberCursor>) {
        let busy = self.busy_conversations();
        for cursor in due.into_iter().filter(|cursor| !busy.contains(&cursor.conversation)) {
            let site = self.site.clone();
            let handle = self.handle.clone();
            let subscription = subscription.clone();
            let read_cursor = cursor.clone();
            let call = async move {
                let _permit = handle.call_permits.acquire().await.ok()?;
                Some(call_subscriber(&site, &handle, &subscription, read_cursor).await)
            };
            let task = tasks::spawn_in_set(&mut self.calls, "courier.call", call);
            self.started.insert(task.id(), (cursor, task));
        }
    }

    fn record_ended_call(&mut self, ended: Result<(Id, CallResult), JoinError>) {
        match ended {
            Ok((id, update)) => {
                self.started.remove(&id);
                self.unsaved.extend(update);
            }
            Err(error) => {
                let panicked = self.started.remove(&error.id()).filter(|_| error.is_panic());
                if let Some((cursor, _)) = panicked {
                    let now = self.site.context.clock.now();
                    self.panicked_in = Some(cursor.conversation);
                    self.unsaved.push(postpone_cursor(cursor, now, PAUSE_AFTER_DEFECT));
                }
            }
        }
    }

    /// Keeps the updates after a failure. Repeating them is harmless, because of their revisions.
    async fn save_ended_calls(&mut self) -> Result<(), ApiError> {
        while let Some(ended) = self.calls.try_join_next_with_id() {
            self.record_ended_call(ended);
        }
        if !self.unsaved.is_empty() {
            let context = &self.site.context;
            let name = &self.handle.profile.name;
            let updates = self.unsaved.clone();
            let now = context.clock.now();
            context.store.save_cursors(&self.site.id, name, updates, now).await?;
            self.unsaved.clear();

            if let Some(conversation) = self.panicked_in.take() {
                context.store.report_bug(&self.site.id, Some(conversation), now).await;
            }
        }
        Ok(())
    }

    fn count_skips(&self) -> u64 {
        self.site.cursor_changes.borrow().get(&self.handle.profile.name).copied().unwrap_or(0)
    }

    /// A skip ends the calls of failed cursors. Other changes let them finish, because an aborted
    /// call may have sent a reply without recording it.
    fn handle_cursor_change(&mut self, seen_skips: &mut u64) {
        self.subscription = None;
        let skips = self.count_skips();
        if std::mem::replace(seen_skips, skips) == skips {
            return;
        }
        let failed = self.started.values().filter(|(cursor, _)| cursor.attempts > 0);
        failed.for_each(|(_, task)| task.abort());
    }

    async fn finish_calls(&mut self) {
        self.handle.call_permits.close();
        // The table does not know of the calls that began with a notice.
        for (cursor, _) in self.started.values() {
            self.handle.noticed.lock().add_head(cursor.conversation, cursor.head, Duration::ZERO);
        }

        let all_ended = async {
            while let Some(ended) = self.calls.join_next_with_id().await {
                self.record_ended_call(ended);
            }
        };
        // The next owner repeats the calls that are not finished and stored.
        let _ = timeout(STOP_GRACE, all_ended).await;
        self.calls.abort_all();
        if let Err(error) = self.save_ended_calls().await {
            tracing::debug!(%error, "failed to store cursors at the stop, some calls are repeated");
        }
    }
}
