//! The task of one watched site. It keeps the index current, and decides when a round of pushes runs.

use super::pushed_list::RoundPace;
use super::round::PushRound;
use super::watcher::InboxWatcher;
use crate::deps::with_deadline;
use crate::live::state::LiveState;
use frontdesk_core::ids::{ConnectionId, ConversationId, SiteId};
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_desk_core::inbox::ListIndex;
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_desk_rpc::list_requests::VIEWS_FEATURE;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::{LogLimit, WorkCause};
use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout_at};

/// The courier takes about as long to write a row, so a change shows within a second.
const ROUND_INTERVAL: Duration = Duration::from_millis(400);
/// New requests share a round.
const MIN_ROUND_PAUSE: Duration = Duration::from_millis(25);
/// While messages are late, a round is followed by the pause of this many slowed queries.
const QUERIES_PER_ROUND: u32 = 4;
/// Between repairs of one slice of the index.
const REPAIR_INTERVAL: Duration = Duration::from_secs(10);
/// The index outlasts the reload of a page, and the pause between two polls.
const UNWATCHED_LIFETIME: Duration = Duration::from_secs(10);
/// About 250 MB.
const MAX_INDEXED_ROWS: usize = 1_250_000;
const MAX_READS_PER_ROUND: usize = 10;
/// One query. If the lists show more live chats, these take turns.
const MAX_HEADS_PER_ROUND: usize = 300;
/// A slow journal must not hold up counts and alerts.
const HEADS_DEADLINE: Duration = Duration::from_millis(200);
/// New requests wait after a scan, so that clients can use at most about a fifth of a core with them.
const PAUSE_PER_SCANNED_ROW: Duration = Duration::from_nanos(100);

pub(super) struct SiteListReader {
    live: Arc<LiveState>,
    site: SiteId,
    index: ListIndex,
    is_index_behind: bool,
    watchers: BTreeMap<ConnectionId, InboxWatcher>,
    revisions: v1::InboxPush,
    views_revision: u32,
    next_repair: Instant,
    /// The next round compares the heads from this chat on.
    next_compared_chat: Option<ConversationId>,
    is_failing: bool,
}

impl SiteListReader {
    pub(super) fn new(live: Arc<LiveState>, site: SiteId) -> Self {
        // After a panic, every connection starts again with snapshots.
        live.inbox_watches.with_site(&site, |all| all.changed.extend(all.current.keys().copied()));
        Self {
            live,
            site,
            index: ListIndex::new(MAX_INDEXED_ROWS),
            is_index_behind: true,
            watchers: BTreeMap::new(),
            revisions: v1::InboxPush::default(),
            views_revision: 0,
            next_repair: Instant::now() + REPAIR_INTERVAL,
            next_compared_chat: None,
            is_failing: false,
        }
    }

    pub(super) async fn push_until_unwatched(mut self, has_new_watch: Arc<Notify>) {
        let mut next_regular_round = Instant::now();
        let mut next_admission = Instant::now();
        let mut watched_at = Instant::now();
        loop {
            let now = Instant::now();
            let is_admitting = now >= next_admission;
            if is_admitting {
                self.apply_changed_watches();
            }
            if !self.watchers.is_empty() {
                watched_at = now;
            } else if now >= watched_at + UNWATCHED_LIFETIME
                && self.live.inbox_watches.forget_if_unwatched(&self.site)
            {
                return;
            }

            let is_regular = now >= next_regular_round || self.is_failing;
            if is_regular {
                next_regular_round = now + ROUND_INTERVAL;
            }
            let result = self.run_round(is_regular).await;
            let has_work_left = self.report_round(result);
            let scanned_rows = u32::try_from(self.index.take_scanned_rows()).unwrap_or(u32::MAX);
            if is_admitting {
                next_admission = now + PAUSE_PER_SCANNED_ROW * scanned_rows;
            }

            sleep(self.pause_after_round()).await;
            if !has_work_left {
                let _ = timeout_at(next_regular_round, has_new_watch.notified()).await;
            }
        }
    }

    fn pause_after_round(&self) -> Duration {
        let usual = if self.is_failing { ROUND_INTERVAL } else { MIN_ROUND_PAUSE };
        let query_interval = self.live.overload.find_query_interval().unwrap_or_default();
        usual.max(query_interval * QUERIES_PER_ROUND)
    }

    fn apply_changed_watches(&mut self) {
        self.live.inbox_watches.with_site(&self.site, |all| {
            for id in take(&mut all.ended) {
                self.watchers.remove(&id);
            }
            for id in take(&mut all.changed) {
                let Some(watch) = all.current.get(&id) else { continue };
                let watcher = self.watchers.entry(id);
                watcher
                    .or_insert_with(|| InboxWatcher::new(watch.clone()))
                    .apply_watch(watch.clone());
            }
        });
    }

    /// Returns whether work is left. Only a regular round serves all connections.
    async fn run_round(&mut self, is_regular: bool) -> Result<bool, ApiError> {
        if is_regular {
            WorkCause::Periodic.apply_to(self.read_revisions()).await?;
        }
        let has_more_rows = self.update_index().await?;
        if is_regular {
            WorkCause::Periodic.apply_to(self.find_plain_messages()).await;
        }
        let site = self.live.deps.load_site(&self.site).await?;
        self.update_definitions_tag(&site);

        let with_resolved =
            self.watchers.values().map(InboxWatcher::count_lists_with_resolved).sum();
        let pace = RoundPace::new(self.watchers.len() as u32, with_resolved);
        let mut watchers = Vec::new();
        for watcher in self.watchers.values_mut() {
            if (is_regular || watcher.is_urgent) && watcher.has_room() {
                watcher.send_revisions(&self.revisions, pace.now);
                if !watcher.needs_index() {
                    watcher.finish_round();
                } else if self.index.is_loaded() {
                    watchers.push(watcher);
                }
            }
        }

        let round = PushRound {
            live: &self.live,
            site: &site,
            index: &mut self.index,
            watchers,
            pace,
            views_revision: self.views_revision,
        };
        Ok(round.push_changes().await? || has_more_rows)
    }

    async fn read_revisions(&mut self) -> Result<(), ApiError> {
        let call = self.live.deps.desk.read_last_inbox_change(&self.site);
        let v1::InboxPush { changed_at, mut feature_revisions, .. } = call.await?;

        self.views_revision = feature_revisions.remove(VIEWS_FEATURE).unwrap_or(0);
        self.live.rooms.note_revision(&self.site, feature_revisions.remove("rooms").unwrap_or(0));
        self.is_index_behind |= changed_at != self.revisions.changed_at;
        self.revisions.changed_at = changed_at;
        self.revisions.feature_revisions = feature_revisions;
        Ok(())
    }

    /// Returns whether more rows wait.
    async fn update_index(&mut self) -> Result<bool, ApiError> {
        if !self.index.is_loaded() && !self.watchers.values().any(InboxWatcher::needs_index) {
            return Ok(false);
        }
        let now = Instant::now();
        self.live.inbox_watches.with_site(&self.site, |all| {
            for (id, _) in all.touched_rows.extract_if(.., |_, due_at| *due_at <= now) {
                self.index.touch_row(id);
            }
        });

        for _ in 0..MAX_READS_PER_ROUND {
            let is_repair_due = Instant::now() >= self.next_repair;
            if is_repair_due {
                self.next_repair = Instant::now() + REPAIR_INTERVAL;
                self.index.forget_unused_parts();
            } else if !self.is_index_behind {
                break;
            }
            let cause = WorkCause::periodic_if(!self.is_index_behind);
            cause.apply_to(self.read_changes(is_repair_due)).await?;
        }
        Ok(self.is_index_behind)
    }

    /// Plain messages write no row, so this compares the heads of the live chats on the screens. A
    /// later round makes up for a failure.
    async fn find_plain_messages(&mut self) {
        let first = self.next_compared_chat;
        let shown = self.index.list_shown_live_chats().into_iter();
        let mut ids = Vec::from_iter(shown.filter(|id| Some(*id) >= first));
        self.next_compared_chat = ids.get(MAX_HEADS_PER_ROUND).copied();
        ids.truncate(MAX_HEADS_PER_ROUND);
        if ids.is_empty() {
            return;
        }

        let call = self.live.deps.sessions.read_stored_heads(ids.clone());
        let heads = with_deadline(HEADS_DEADLINE, "sessions", call).await;
        let heads = heads.inspect_err(|error| self.report_unread_heads(error)).unwrap_or_default();
        for (id, head) in ids.into_iter().zip(heads) {
            self.index.raise_head(id, head);
        }
    }

    /// No warning, because the short deadline also passes on a healthy but busy server.
    fn report_unread_heads(&self, error: &ApiError) {
        static LOG_LIMIT: LogLimit = LogLimit::new();
        let Some(skipped_lines) = LOG_LIMIT.admit_line() else { return };

        tracing::info!(
            event = "gateway.list_previews_delayed",
            site = %self.site,
            %error,
            skipped_lines,
            "failed to look for new messages, lists show them later"
        );
    }

    async fn read_changes(&mut self, wants_repair: bool) -> Result<(), ApiError> {
        let cursor = self.index.next_cursor(wants_repair);
        let changes = self.live.deps.desk_api.read_list_changes(&self.site, cursor).await?;

        let has_more = changes.has_more;
        let had_overflowed = self.index.has_overflowed();
        self.index.apply_changes(changes);
        self.is_index_behind = has_more || !self.index.is_loaded();
        if self.index.has_overflowed() && !had_overflowed {
            tracing::error!(
                event = "gateway.backlog_too_large",
                site = %self.site,
                limit = MAX_INDEXED_ROWS,
                "too many unresolved conversations, pushed lists lack some until others are resolved"
            );
        }
        Ok(())
    }

    fn update_definitions_tag(&mut self, site: &SiteConfig) {
        let titles: Vec<_> = site.queues.iter().map(|queue| (&queue.id, &queue.title)).collect();
        let cards: Vec<_> =
            site.active_customer_cards().map(|card| (&card.id, &card.title)).collect();
        let tickets = &site.tickets;
        let sends_email = site.email.sends_email();
        let definitions = (
            titles,
            cards,
            &tickets.priorities,
            &tickets.fields,
            site.scorecards.len(),
            sends_email,
        );
        let tag = format!("{:x}", hash_bytes(format!("{definitions:?}").as_bytes()));

        if tag != self.revisions.definitions_tag {
            self.revisions.definitions_tag = tag;
            // The scorecards decide whether views come with unread reviews.
            for views in self.watchers.values_mut().filter_map(|watcher| watcher.views.as_mut()) {
                views.loaded_revision = None;
            }
        }
    }

    /// Logs the first failure of a series. Returns whether the round has left work.
    fn report_round(&mut self, result: Result<bool, ApiError>) -> bool {
        if let Err(error) = &result
            && !self.is_failing
        {
            tracing::warn!(
                event = "gateway.lists_load_failed",
                site = %self.site,
                %error,
                "failed to update the pushed lists, retrying"
            );
        }
        self.is_failing = result.is_err();
        result.unwrap_or(true)
    }
}
