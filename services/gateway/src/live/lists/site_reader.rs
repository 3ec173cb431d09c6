//! The task of one watched site. It keeps the index current, and decides when a round of pushes runs.

use super::deliveries::{DeliveredEntries, apply_deliveries};
use super::pushed_list::RoundPace;
use super::round::PushRound;
use super::watcher::InboxWatcher;
use crate::live::state::LiveState;
use frontdesk_core::ids::{ConnectionId, SiteId};
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_desk_core::conversations::inbox::ListIndex;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::list_requests::{VIEWS_FEATURE, micros_from_proto, micros_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Pacer;
use frontdesk_runtime::changes::{ChangeTopic, FeedRevision};
use frontdesk_telemetry::WorkCause;
use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout_at};

/// The changes of this time share one push to each client.
const ROUND_INTERVAL: Duration = Duration::from_millis(400);
/// New requests share a round.
const MIN_ROUND_PAUSE: Duration = Duration::from_millis(25);
/// Each round for new requests passes all watchers and calls the desk. So when a whole team opens
/// its workspaces, the requests of this time share one. A single request does not wait for it.
const BUSY_REQUEST_INTERVAL: Duration = Duration::from_millis(200);
/// While messages are late, a round is followed by the pause of this many slowed queries.
const QUERIES_PER_ROUND: u32 = 4;
/// Between two comparisons with the desk, which should find nothing.
const AUDIT_INTERVAL: Duration = Duration::from_secs(60);
/// Each has 2,000 rows, so a larger index takes several audits.
const MAX_SLICES_PER_AUDIT: u8 = 6;
/// A list that nobody watches any more costs work for at most this long.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(10);
/// The index outlasts the reload of a page, and the pause between two polls.
const UNWATCHED_LIFETIME: Duration = Duration::from_secs(10);
/// About 250 MB.
const MAX_INDEXED_ROWS: usize = 1_250_000;
const MAX_READS_PER_ROUND: usize = 10;
/// New requests wait after a scan, so that clients can use at most about a fifth of a core with them.
const PAUSE_PER_SCANNED_ROW: Duration = Duration::from_nanos(100);

pub(super) struct SiteListReader {
    live: Arc<LiveState>,
    site: SiteId,
    index: ListIndex,
    is_index_behind: bool,
    watchers: BTreeMap<ConnectionId, InboxWatcher>,
    revisions: v1::InboxPush,
    /// The site's last known change, in microseconds.
    last_change: Option<i64>,
    views_revision: u32,
    rooms_revision: u32,
    /// The state of the change feed before the revisions were read. `None` asks for a read.
    feed_revision: Option<FeedRevision>,
    next_audit: Instant,
    slices_to_audit: u8,
    next_cleanup: Instant,
    next_reread_round: Instant,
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
            last_change: None,
            views_revision: 0,
            rooms_revision: 0,
            feed_revision: None,
            next_audit: Instant::now() + AUDIT_INTERVAL,
            slices_to_audit: 0,
            next_cleanup: Instant::now() + CLEANUP_INTERVAL,
            next_reread_round: Instant::now(),
            is_failing: false,
        }
    }

    pub(super) async fn push_until_unwatched(mut self, has_new_watch: Arc<Notify>) {
        let mut next_regular_round = Instant::now();
        let mut next_admission = Instant::now();
        let mut watched_at = Instant::now();
        let mut request_rounds = Pacer::new(BUSY_REQUEST_INTERVAL);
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
                let next_request_round = async {
                    has_new_watch.notified().await;
                    request_rounds.wait_for_turn().await;
                };
                let _ = timeout_at(next_regular_round, next_request_round).await;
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
        let had_overflowed = self.index.has_overflowed();
        let mut delivered = None;
        if is_regular {
            delivered = self.take_deliveries();
            self.update_revisions().await?;
        }
        let has_more_rows = self.update_index().await?;
        if self.index.has_overflowed() && !had_overflowed {
            self.report_overflow();
        }

        let site = self.live.deps.load_site(&self.site).await?;
        self.update_definitions_tag(&site);

        let with_resolved =
            self.watchers.values().map(InboxWatcher::count_lists_with_resolved).sum();
        let mut pace = RoundPace::new(self.watchers.len() as u32, with_resolved);
        if is_regular {
            pace = pace.gathering_rereads(&mut self.next_reread_round);
        }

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

        // Without a delivery or a request, a round only reads the shown rows again.
        let is_periodic = delivered.is_none() && watchers.iter().all(|watcher| !watcher.is_urgent);
        let round = PushRound {
            live: &self.live,
            site: &site,
            index: &mut self.index,
            watchers,
            pace,
            views_revision: self.views_revision,
            delivered: delivered.unwrap_or_default(),
        };
        let pushes = WorkCause::periodic_if(is_periodic).apply_to(round.push_changes());
        Ok(pushes.await? || has_more_rows)
    }

    /// Applies them to the index, and returns their content. `None` if nothing has arrived.
    fn take_deliveries(&mut self) -> Option<DeliveredEntries> {
        let (deliveries, may_have_lost_one) =
            self.live.inbox_watches.with_site(&self.site, |all| {
                (take(&mut all.deliveries), take(&mut all.may_have_lost_delivery))
            });
        let applied = apply_deliveries(&mut self.index, &deliveries);

        self.last_change = self.last_change.max(applied.changed_until);
        self.is_index_behind |= self.index.changed_until() < applied.changed_until;
        if may_have_lost_one || applied.has_unreadable_rows {
            self.feed_revision = None;
        }
        (!deliveries.is_empty()).then_some(applied.entries)
    }

    /// Asks the desk only at the start, after a loss or an announced change, and in an audit.
    async fn update_revisions(&mut self) -> Result<(), ApiError> {
        let is_audit_due = Instant::now() >= self.next_audit;
        let feed = self.live.deps.desk.change_feed();
        let feed_revision = Some(feed.last_change(Some(&self.site), &[ChangeTopic::Workspaces]));
        if is_audit_due || self.feed_revision != feed_revision {
            WorkCause::periodic_if(is_audit_due).apply_to(self.read_revisions()).await?;
            self.feed_revision = feed_revision;
        }
        if is_audit_due {
            self.next_audit = Instant::now() + AUDIT_INTERVAL;
            self.slices_to_audit = MAX_SLICES_PER_AUDIT;
        }

        self.revisions.changed_at = self.last_change.map(micros_to_proto);
        // Every round repeats this, because a load of the rooms may have overlapped the change.
        self.live.rooms.note_revision(&self.site, self.rooms_revision);
        Ok(())
    }

    async fn read_revisions(&mut self) -> Result<(), ApiError> {
        let call = self.live.deps.desk.read_last_inbox_change(&self.site);
        let v1::InboxPush { changed_at, mut feature_revisions, .. } = call.await?;

        self.views_revision = feature_revisions.remove(VIEWS_FEATURE).unwrap_or(0);
        self.rooms_revision = feature_revisions.remove("rooms").unwrap_or(0);
        self.revisions.feature_revisions = feature_revisions;
        self.last_change = changed_at.map(micros_from_proto);
        self.is_index_behind |= self.index.changed_until() != Some(self.last_change.unwrap_or(0));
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
        if now >= self.next_cleanup {
            self.next_cleanup = now + CLEANUP_INTERVAL;
            self.index.forget_unused_parts();
        }

        for _ in 0..MAX_READS_PER_ROUND {
            if !self.is_index_behind && self.slices_to_audit == 0 {
                break;
            }
            WorkCause::periodic_if(!self.is_index_behind).apply_to(self.read_changes()).await?;
        }
        Ok(self.is_index_behind)
    }

    async fn read_changes(&mut self) -> Result<(), ApiError> {
        let cursor = self.index.next_cursor(self.slices_to_audit > 0);
        let changes = self.live.deps.desk_api.read_list_changes(&self.site, cursor).await?;

        let has_more_slices = changes.slice.as_ref().is_some_and(|slice| slice.until.is_some());
        self.slices_to_audit =
            if has_more_slices { self.slices_to_audit.saturating_sub(1) } else { 0 };
        let has_more = changes.has_more;
        self.index.apply_changes(changes);
        self.is_index_behind = has_more || !self.index.is_loaded();
        Ok(())
    }

    fn report_overflow(&self) {
        tracing::error!(
            event = "gateway.backlog_too_large",
            site = %self.site,
            limit = MAX_INDEXED_ROWS,
            "too many unresolved conversations, pushed lists lack some until others are resolved"
        );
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
