//! The one task of a courier that follows the stream. It passes pushes and ended calls to
//! `OpenCursors`, and runs a round about once a second:
//!
//! 1. It reads the log to its end, and so learns of the commits whose push was lost.
//! 2. It calls the subscribers whose held work has become due.
//! 3. It stores its positions, together with the cursors that need a row.
//! 4. It reads the rows that have become due.
//!
//! One statement reads the due rows of many subscribers. A round in which nothing has moved only
//! reads the log and looks for due rows.
//!
//! The steps never overlap with each other or with a push, so a saved state is always a whole one.
//! Whenever its memory may be wrong, the reader forgets it and starts again from what is stored, just
//! as another courier would after a crash.

use super::call_tasks::CallTasks;
use super::open_cursors::OpenCursors;
use super::pauses::FailureStreak;
use super::scans::{LATE_COMMIT_MARGIN, RewindTimes, rewind_shards};
use super::stream_link::StreamDeps;
use super::subscription::Subscription;
use crate::cursors::positions::{
    ClaimError, HeldWorkKind, LaggingPosition, LaggingPositions, ShardClaim, ShardEpochs,
    ShardGroup, StreamPosition,
};
use crate::cursors::store::ROWS_PER_STEP;
use frontdesk_conversation::commit_log::{CommitKind, LogCoverage, LogEntry, MergedEntries};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::format::DataFormat;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_rpc::{ApiError, is_format_active};
use frontdesk_telemetry::WorkCause;
use futures::FutureExt as _;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout};

const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// After a gap in the pushes, and while a subscriber could take more of its due rows.
const SHORT_INTERVAL: Duration = Duration::from_millis(100);
const LONGEST_PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(2);
/// A shard must be released within some seconds. Without this read, some events are repeated.
const LAST_READ_TIME: Duration = Duration::from_secs(1);
/// An idle courier stores its position this often, because a scan would begin at its time.
const IDLE_SAVE_INTERVAL: Millis = Millis::from_secs(60);
/// Each search for due rows overlaps the last one, because another process may have made a row due
/// by its own clock. The complete search finds what that has missed.
const DUE_SEARCH_OVERLAP: Millis = Millis::from_secs(3);
const COMPLETE_DUE_SEARCH_INTERVAL: Duration = Duration::from_secs(60);
/// Each has a few hundred rows at most.
const BACKLOGS_PER_READ: usize = 32;

enum RoundError {
    /// The next round tries again.
    Failed(ApiError),
    /// The reader must start again from what is stored.
    Outdated(ApiError),
}

impl From<ApiError> for RoundError {
    fn from(error: ApiError) -> Self {
        Self::Failed(error)
    }
}

impl From<DeskStoreError> for RoundError {
    fn from(error: DeskStoreError) -> Self {
        Self::Failed(error.into())
    }
}

impl From<ClaimError> for RoundError {
    fn from(error: ClaimError) -> Self {
        match error {
            ClaimError::Lost => {
                Self::Outdated(ApiError::unavailable("the stored position has changed its owner"))
            }
            ClaimError::Store(error) => error.into(),
        }
    }
}

struct ClaimedShards {
    shards: BTreeSet<ShardId>,
    claim: ShardClaim,
    /// All entries up to here are in `OpenCursors`.
    position: StreamPosition,
    saved: Option<(StreamPosition, LaggingPositions)>,
}

impl ClaimedShards {
    /// Only the times have changed, and not by much.
    fn has_saved(&self, lagging: &LaggingPositions) -> bool {
        let Some((saved, saved_lagging)) = &self.saved else { return false };
        let logs = |one: &LaggingPosition| (one.saved.log.clone(), one.handled.clone());
        saved.log == self.position.log
            && self.position.read_at.since(saved.read_at) < IDLE_SAVE_INTERVAL
            && saved_lagging.released_shards == lagging.released_shards
            && saved_lagging.by_kind.values().map(logs).eq(lagging.by_kind.values().map(logs))
    }
}

struct LogRead {
    /// `None` if the position lies outside the log.
    entries: Option<Vec<LogEntry>>,
    end: StreamPosition,
}

struct StreamReader {
    deps: StreamDeps,
    cursors: OpenCursors,
    calls: CallTasks,
    owned: watch::Receiver<ShardEpochs>,
    /// The shards of `claimed`, with their epochs.
    epochs: ShardEpochs,
    claimed: Option<ClaimedShards>,
    /// See `LogPage::database_run`.
    database_run: Option<u64>,
    searched_due_until: Timestamp,
    next_complete_search: Instant,
}

/// Version 0.1 knows no lagging positions, so it would lose the held work of the shards that it takes.
fn may_hold_work() -> bool {
    is_format_active(DataFormat::SECOND)
}

/// Never returns.
pub(super) async fn follow_stream(deps: StreamDeps) {
    let mut reader = StreamReader::new(deps.clone());
    let mut failures = FailureStreak::default();
    let mut cause = WorkCause::Periodic;
    loop {
        let started = Instant::now();
        let failure = match cause.apply_to(reader.run_round()).await {
            Ok(()) => None,
            Err(RoundError::Failed(error)) => Some(error),
            Err(RoundError::Outdated(error)) => {
                reader.calls.stop_calls(&ShardId::all().collect(), &mut reader.cursors).await;
                reader = StreamReader::new(deps.clone());
                Some(error)
            }
        };

        cause = if let Some(error) = failure {
            let pause = failures.record_failure("stream", &error).min(LONGEST_PAUSE_AFTER_FAILURE);
            reader.work_until_round(Instant::now() + pause, Instant::now()).await
        } else {
            failures.reset();
            reader.work_until_round(Instant::now() + SHORT_INTERVAL, started + ROUND_INTERVAL).await
        };
    }
}

impl StreamReader {
    fn new(deps: StreamDeps) -> Self {
        deps.link.status.send_modify(|status| status.shards.clear());
        Self {
            cursors: OpenCursors::new(deps.context.settings.check_interval().into()),
            calls: CallTasks::new(deps.caller.clone()),
            owned: deps.link.owned.subscribe(),
            epochs: ShardEpochs::new(),
            deps,
            claimed: None,
            database_run: None,
            searched_due_until: Timestamp::ZERO,
            next_complete_search: Instant::now(),
        }
    }

    /// Handles pushes and ended calls. Returns at `latest`, or from `earliest` on if a round would
    /// let a subscriber go on. Only the first is periodic work.
    async fn work_until_round(&mut self, earliest: Instant, latest: Instant) -> WorkCause {
        let link = self.deps.link.clone();
        let mut needs_log = false;
        loop {
            self.calls.start_planned_calls(&mut self.cursors);
            let is_urgent = needs_log || !self.cursors.list_backlogs_with_room().is_empty();
            let round_at = if is_urgent { earliest } else { latest.max(earliest) };
            tokio::select! {
                biased;
                _ = self.owned.changed() => return WorkCause::Periodic,
                () = sleep_until(round_at) => return WorkCause::periodic_if(!is_urgent),
                () = link.wait_for_commits() => needs_log |= self.add_pushed_commits(),
                Some(ended) = self.calls.wait_for_ended_call() => {
                    self.calls.record_ended_calls(ended, &mut self.cursors).await;
                }
            }
        }
    }

    /// Returns whether a subscriber waits for the log.
    fn add_pushed_commits(&mut self) -> bool {
        let commits = self.deps.link.take_commits();
        let Some(claimed) = &self.claimed else { return false };
        let now = self.deps.context.clock.now();

        let mut needs_log = false;
        for commit in commits {
            let subscriptions = self.list_subscriptions(&commit.entry, &claimed.shards);
            if !subscriptions.is_empty() {
                needs_log |= self.cursors.add_pushed_commit(commit, &subscriptions, now);
            } else if self.deps.sites.find_site(&commit.entry.site).is_none() {
                // The log wakes a site that rests.
                needs_log = true;
            }
        }
        needs_log
    }

    /// The subscribers whose cursor in this conversation belongs to one of the shards.
    fn list_subscriptions(
        &self,
        entry: &LogEntry,
        shards: &BTreeSet<ShardId>,
    ) -> Vec<Arc<Subscription>> {
        let Some(site) = self.deps.sites.find_site(&entry.site) else { return Vec::new() };
        let all = site.subscriptions.iter();
        all.filter(|one| shards.contains(&one.shard_of_cursor(entry.conversation)))
            .cloned()
            .collect()
    }

    /// The owned shards, without those that have a newer owner of which this process has not heard.
    async fn choose_shards(&mut self) -> Result<ShardEpochs, RoundError> {
        let mut owned = self.owned.borrow_and_update().clone();
        let mut doubtful = self.deps.link.once_claimed.lock().clone();
        doubtful.retain(|shard, epoch| {
            owned.get(shard) == Some(epoch) && !self.epochs.contains_key(shard)
        });

        if !doubtful.is_empty() {
            let superseded = self.deps.context.store.list_superseded_shards(&doubtful).await?;
            owned.retain(|shard, _| !superseded.contains(shard));
        }
        Ok(owned)
    }

    async fn run_round(&mut self) -> Result<(), RoundError> {
        let epochs = self.choose_shards().await?;
        if epochs != self.epochs {
            self.release_other_shards(&epochs.keys().copied().collect()).await?;
            // Memory is saved, and would be of no use without its claim.
            let outdated =
                |(RoundError::Failed(e) | RoundError::Outdated(e))| RoundError::Outdated(e);
            self.claim_shards(epochs).await.map_err(outdated)?;
        }

        // Timers and retries go on while the log cannot be read.
        let read = match self.follow_log().await {
            Err(error @ RoundError::Outdated(_)) => return Err(error),
            read => read,
        };
        self.cursors.start_due_timers(self.deps.context.clock.now());
        self.calls.start_planned_calls(&mut self.cursors);
        self.save_progress(BTreeSet::new()).await?;
        self.start_due_rows().await?;

        let now = self.deps.context.clock.now();
        self.deps.link.status.send_modify(|status| {
            status.saves += 1;
            status.oldest_due = self.calls.list_oldest_due_times();
            if read.is_ok() {
                status.current_at = now;
            }
        });
        read
    }

    async fn release_other_shards(&mut self, owned: &BTreeSet<ShardId>) -> Result<(), RoundError> {
        let Some(claimed) = &self.claimed else { return Ok(()) };
        let released = &claimed.shards - owned;
        self.calls.stop_calls(&released, &mut self.cursors).await;

        // The position must pass the pushes that were handled, or the next owner would repeat them.
        let read = timeout(LAST_READ_TIME, self.follow_log()).await;
        if let Ok(Err(error @ RoundError::Outdated(_))) = read {
            return Err(error);
        }
        self.calls.stop_calls(&released, &mut self.cursors).await;

        self.cursors.move_held_work_to_rows(&released, self.deps.context.clock.now());
        self.save_progress(released.clone()).await?;
        self.cursors.remove_shards(&released);
        Ok(())
    }

    async fn claim_shards(&mut self, epochs: ShardEpochs) -> Result<(), RoundError> {
        let StreamDeps { context, link, .. } = &self.deps;
        let previous = self.claimed.take().map(|claimed| claimed.claim);
        let (claim, groups) = context.store.claim_shards(&epochs, previous).await?;
        link.once_claimed.lock().extend(epochs.clone());
        let shards = BTreeSet::from_iter(epochs.keys().copied());
        self.epochs = epochs;

        // The next owner of a released shard closes the previous claim, so it must wait until now.
        link.status.send_modify(|status| status.shards.clone_from(&shards));
        if shards.is_empty() {
            return Ok(());
        }
        self.cursors.distrust_earlier_starts(context.clock.now());

        // The end of the first read is the earliest, so all groups have reached it.
        let mut position = None;
        self.cursors.hold_no_new_work();
        for group in groups {
            let end = self.catch_up_with_group(&group).await?;
            position.get_or_insert(end);
        }

        let position = position.unwrap_or_default();
        if may_hold_work() {
            self.cursors.hold_work_after(&position);
        }
        self.claimed = Some(ClaimedShards { shards, claim, position, saved: None });
        self.next_complete_search = Instant::now();
        Ok(())
    }

    /// Returns a position that all subscribers of the group have reached.
    async fn catch_up_with_group(
        &mut self,
        group: &ShardGroup,
    ) -> Result<StreamPosition, RoundError> {
        let ShardGroup { shards, position, lagging } = group;
        let mut lagging_entries = Vec::new();
        let mut has_all_entries = true;
        for (kind, lagging) in lagging.iter().filter(|(_, one)| one.saved.log != position.log) {
            match self.read_log(&lagging.saved).await?.entries {
                Some(entries) => lagging_entries.push((*kind, entries, &lagging.saved)),
                None => has_all_entries = false,
            }
        }

        let LogRead { entries, end } = self.read_log(position).await?;
        if entries.is_none() || !has_all_entries {
            let now = self.deps.context.clock.now();
            let from = position.read_at.min(now);
            let earliest = lagging.values().map(|one| one.saved.read_at).fold(from, Timestamp::min);
            let times = RewindTimes {
                of_held_work: earliest - LATE_COMMIT_MARGIN,
                of_others: entries.is_none().then(|| from - LATE_COMMIT_MARGIN),
            };
            self.scan_instead_of_log(shards, times).await?;
        }

        // The earlier entries go first, because the first one of a conversation sets its cursor.
        for (kind, entries, saved) in lagging_entries {
            self.add_log_entries(&entries, (shards, Some(kind)), saved).await?;
        }
        self.add_log_entries(&entries.unwrap_or_default(), (shards, None), position).await?;
        Ok(end)
    }

    /// No new event is handled meanwhile, because it would overtake those that the scan finds.
    async fn scan_instead_of_log(
        &self,
        shards: &BTreeSet<ShardId>,
        times: RewindTimes,
    ) -> Result<(), RoundError> {
        let StreamDeps { context, sites, .. } = &self.deps;

        let mut owned = self.owned.clone();
        let is_released =
            |owned: &ShardEpochs| !shards.iter().all(|shard| owned.contains_key(shard));
        let conversations = tokio::select! {
            biased;
            rewound = rewind_shards(context, sites, shards, times) => rewound?,
            () = owned.wait_for(is_released).map(drop) => return Err(ApiError::OwnedByOtherNode.into()),
        };

        tracing::info!(
            event = "courier.position_outside_log",
            conversations,
            "the commit log no longer has the stored position, repeating the events since its time"
        );
        Ok(())
    }

    async fn follow_log(&mut self) -> Result<(), RoundError> {
        let Some(claimed) = &self.claimed else { return Ok(()) };
        let shards = claimed.shards.clone();
        let position = claimed.position.clone();

        let LogRead { entries, end } = self.read_log(&position).await?;
        let outside =
            || RoundError::Outdated(ApiError::unavailable("the position has left the log"));
        let mut entries = entries.ok_or_else(outside)?;
        // The pushes that have arrived meanwhile save reads of the journal.
        self.add_pushed_commits();
        self.add_log_entries(&entries, (&shards, None), &position).await?;

        let events = entries.iter().map(|entry| entry.head.get().saturating_sub(entry.after.get()));
        let events = events.map(u64::from).sum();
        entries.retain(|entry| {
            entry.kind != CommitKind::Change
                && shards.contains(&ShardId::of_conversation(entry.conversation))
        });
        self.cursors.finish_log_read(&entries, events, &end, may_hold_work());
        if let Some(claimed) = &mut self.claimed {
            claimed.position = end;
        }
        self.deps.sites.jobs.iter().for_each(|job| job.observe_live_chats(&entries));
        Ok(())
    }

    /// Only all pages together have the first new event of each conversation.
    async fn read_log(&mut self, position: &StreamPosition) -> Result<LogRead, RoundError> {
        let context = &self.deps.context;
        let mut end = StreamPosition { log: position.log.clone(), read_at: context.clock.now() };
        let mut merged = MergedEntries::default();
        loop {
            let page = context.sessions.read_commit_log(&end.log).await?;
            if *self.database_run.get_or_insert(page.database_run) != page.database_run {
                return Err(RoundError::Outdated(ApiError::unavailable(
                    "the journal has restarted",
                )));
            }

            end.log = page.end;
            page.entries.into_iter().for_each(|entry| merged.add_entry(entry));
            match page.coverage {
                LogCoverage::HasMore => {}
                LogCoverage::ReachesEnd => {
                    return Ok(LogRead { entries: Some(merged.into_entries()), end });
                }
                LogCoverage::Outside => return Ok(LogRead { entries: None, end }),
            }
        }
    }

    /// The entries follow `position`. Adding them again is harmless. With `only`, they are those of a
    /// lagging position.
    async fn add_log_entries(
        &mut self,
        entries: &[LogEntry],
        (shards, only): (&BTreeSet<ShardId>, Option<HeldWorkKind>),
        position: &StreamPosition,
    ) -> Result<(), RoundError> {
        if entries.is_empty() {
            return Ok(());
        }

        // A subscriber that was added before one of these commits must get its events.
        let sites = BTreeSet::from_iter(entries.iter().map(|entry| entry.site.clone()));
        self.deps
            .sites
            .refresh_sites_of_events(&sites, position.read_at - LATE_COMMIT_MARGIN)
            .await?;

        let subscribed = Vec::from_iter(entries.iter().map(|entry| {
            let mut subscriptions = self.list_subscriptions(entry, shards);
            subscriptions.retain(|one| only.is_none() || one.profile.pace.held_work_kind() == only);
            (entry, subscriptions)
        }));
        let mut missing = Vec::new();
        for (LogEntry { conversation, .. }, subscriptions) in &subscribed {
            let new =
                subscriptions.iter().filter(|one| !self.cursors.has_cursor(*conversation, one.id));
            missing.extend(new.map(|one| one.cursor_key(*conversation)));
        }
        let mut stored = self.deps.context.store.find_cursors(&missing).await?;

        let mut now = self.deps.context.clock.now();
        if only == Some(HeldWorkKind::Search) {
            // Searches have found these words until the crash, so they must not gather again.
            now = now - self.cursors.search_delay();
        }
        for (entry, subscriptions) in subscribed.iter().filter(|(_, all)| !all.is_empty()) {
            self.cursors.add_log_entry(entry, subscriptions, &mut stored, now);
        }
        Ok(())
    }

    /// `released_shards` must have no held work.
    async fn save_progress(
        &mut self,
        released_shards: BTreeSet<ShardId>,
    ) -> Result<(), RoundError> {
        let Some(claimed) = &mut self.claimed else { return Ok(()) };
        let store = &self.deps.context.store;
        let position = &claimed.position;
        let by_kind = self.cursors.lagging_positions().clone();
        let lagging = LaggingPositions { by_kind, released_shards };

        let mut unsaved = self.cursors.begin_save();
        if !(claimed.has_saved(&lagging) && unsaved.is_empty()) {
            // The position goes last, because it must not pass work whose row is missing.
            while unsaved.len() > ROWS_PER_STEP {
                let step = unsaved.split_off(unsaved.len() - ROWS_PER_STEP);
                store.save_progress(claimed.claim, None, step).await?;
            }
            store.save_progress(claimed.claim, Some((position, &lagging)), unsaved).await?;
            claimed.saved = Some((position.clone(), lagging));
        }

        self.cursors.mark_saved();
        Ok(())
    }

    async fn start_due_rows(&mut self) -> Result<(), RoundError> {
        let Some(claimed) = &self.claimed else { return Ok(()) };
        let StreamDeps { context, sites, .. } = &self.deps;
        let now = context.clock.now();

        let due_subscribers = if Instant::now() >= self.next_complete_search {
            let all = context.store.list_due_subscribers(now).await?;
            self.next_complete_search = Instant::now() + COMPLETE_DUE_SEARCH_INTERVAL;
            sites.forget_resting_sites();
            all
        } else {
            let from = self.searched_due_until.min(now) - DUE_SEARCH_OVERLAP;
            context.store.list_newly_due_subscribers(from, now).await?
        };
        sites.wake_sites(due_subscribers.iter().map(|(site, _)| site.clone()).collect()).await?;
        for (site, name) in due_subscribers {
            if let Some(site) = sites.find_site(&site)
                && let Some(subscription) = site.find_subscription(&name)
                && subscription
                    .shard_of_all_cursors()
                    .is_none_or(|one| claimed.shards.contains(&one))
            {
                self.cursors.note_due_rows(subscription);
            }
        }
        self.searched_due_until = now;

        for backlogs in self.cursors.list_backlogs_with_room().chunks(BACKLOGS_PER_READ) {
            let wanted = Vec::from_iter(
                backlogs.iter().map(|(one, limit)| (&one.site, &*one.profile.name, *limit as u32)),
            );
            let found =
                context.store.list_due_cursors_in_shards(&wanted, &claimed.shards, now).await?;
            for ((subscription, limit), rows) in backlogs.iter().zip(found) {
                let has_more = rows.len() >= *limit;
                self.cursors.add_due_rows(subscription, rows, has_more, now);
            }
        }
        Ok(())
    }
}
