//! Erases data whose retention time is over. Every desk process checks at its own times. Repeating
//! an erasure is harmless.

use super::VisitorDataService;
use crate::blocks::store::VisitorBlockRemoval;
use crate::error::DeskError;
use crate::metrics;
use crate::rooms::store::select_old_room_messages;
use frontdesk_core::conversation::ErasedReason;
use frontdesk_core::ids::SiteId;
use frontdesk_core::site::privacy::{PendingErasure, RetentionPeriods};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::{ApiError, AttachmentFilter, ConversationPageStart, Desk as _, SiteConfig};
use rand::RngExt as _;
use std::collections::{BTreeSet, HashMap};
use std::time::Duration;
use tokio::time::sleep;

/// Time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(60 * 60);
/// Delay of the first check, in seconds. It is random, so that processes which start together
/// check at different times.
const FIRST_CHECK_DELAY_SECS: std::ops::Range<u64> = 300..900;
/// Number of conversations in a page.
const CONVERSATIONS_PER_PAGE: u32 = 200;
/// The check of a site ends after this many conversations, so that the other sites get their turn.
const MAX_ERASED_PER_CHECK: usize = 2_000;
/// Maximum number of attachment lists processed in one check.
const MAX_FILE_LISTS_PER_CHECK: usize = 10;
/// An import, a note or a removal adds an event at any time after a conversation's end. The pass
/// with this delay reads up to the present, and begins again once a day.
const ANY_DELAY: Millis = Millis::from_mins(200 * 365 * 24 * 60);

/// How far each site has been checked, for each time between a conversation's end and its last
/// event. Conversations whose last event is earlier need no check.
pub(super) type RetentionProgress = HashMap<(SiteId, Millis), ConversationPageStart>;

impl VisitorDataService {
    /// Checks all sites once an hour. Never returns.
    pub(super) async fn run_retention_checks(&self) {
        let mut progress = RetentionProgress::new();
        let first_delay = rand::rng().random_range(FIRST_CHECK_DELAY_SECS);
        sleep(Duration::from_secs(first_delay)).await;
        for hour in (0..24).cycle() {
            progress.retain(|(_, delay), _| hour != 0 || *delay != ANY_DELAY);
            if let Err(error) = self.erase_expired_data(&mut progress).await {
                tracing::warn!(
                    event = "desk.retention_failed",
                    %error,
                    "failed to erase expired visitor data, retrying in an hour"
                );
            }
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Checks every site once, also after a failure. Returns the first error.
    pub(super) async fn erase_expired_data(
        &self,
        progress: &mut RetentionProgress,
    ) -> Result<(), ApiError> {
        let signals = self.desk.store.remove_old_help_signals(self.clock.now()).await;
        let mut result = signals.map_err(|error| ApiError::from(DeskError::from(error)));
        for site in self.desk.list_site_configs().await? {
            let (retention, now) = (site.privacy.retention, self.clock.now());
            let conversations = self.erase_expired_conversations(&site, now, progress).await;
            let files = self.delete_expired_files(&site.id, retention, now).await;
            let created_until = retention.conversation_retention_cutoff(now);
            let expired = VisitorBlockRemoval::Expired { now, created_until };
            let blocks = self.desk.remove_blocks(&site.id, expired).await.map_err(ApiError::from);
            let customers = self.erase_idle_customers(&site.id, created_until).await;
            result = result.and(conversations).and(files).and(blocks);
            let mails =
                self.desk.store.erase_old_kept_out_mails(&site.id, now, created_until).await;
            let old = select_old_room_messages(&site.id, created_until);
            let rooms = self.desk.store.erase_room_messages(&site.id, old).await;
            let rows = mails.and(rooms).map_err(DeskError::from);
            result = result.and(customers.and(rows).map_err(ApiError::from));
        }
        result
    }

    async fn erase_expired_conversations(
        &self,
        site: &SiteConfig,
        now: Timestamp,
        progress: &mut RetentionProgress,
    ) -> Result<(), ApiError> {
        let retention = site.privacy.retention;
        let Some(cutoff) = retention.conversation_retention_cutoff(now) else {
            // If the site gets a retention time again, all conversations are checked.
            progress.retain(|(checked_site, _), _| *checked_site != site.id);
            return Ok(());
        };
        let first_page = ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };
        // The list is ordered by the last event, and a delayed rule adds one after the end. One
        // more pass for each delay keeps such a rule from postponing the erasure.
        let delays = site.rules.rules.iter().filter_map(|rule| rule.delay_after_resolve());
        for delay in delays.chain([Millis::ZERO, ANY_DELAY]).collect::<BTreeSet<_>>() {
            let start = progress.entry((site.id.clone(), delay)).or_insert(first_page);
            self.erase_expired_up_to(&site.id, retention, now, cutoff + delay, start).await?;
        }
        Ok(())
    }

    /// Checks the conversations whose last event is between `next_check_start` and `cutoff`.
    async fn erase_expired_up_to(
        &self,
        site: &SiteId,
        retention: RetentionPeriods,
        now: Timestamp,
        cutoff: Timestamp,
        next_check_start: &mut ConversationPageStart,
    ) -> Result<(), ApiError> {
        let mut erased = 0;
        while erased < MAX_ERASED_PER_CHECK {
            let (site, from) = (Some(site.clone()), *next_check_start);
            let page = self
                .sessions
                .list_changed_conversation_summaries(site, from, CONVERSATIONS_PER_PAGE)
                .await?;
            let old_count = page.summaries.partition_point(|s| s.last_event_at <= cutoff);
            let old = &page.summaries[..old_count];
            let erasures: Vec<_> = old
                .iter()
                .filter(|summary| retention.requires_erasure(summary, now))
                .map(|summary| PendingErasure::of_conversation(summary, ErasedReason::Retention))
                .collect();
            self.remember_erasures(&erasures).await?;
            // An erasure that fails stays pending, so the next check need not find it again.
            if let Some(last) = old.last() {
                let (changed_since, after_id) = (last.last_event_at, Some(last.id));
                *next_check_start = ConversationPageStart { changed_since, after_id };
            }
            self.run_erasures_and_log_failure(&erasures).await;
            erased += erasures.len();
            if page.next_page.is_none() || old_count < page.summaries.len() {
                break;
            }
        }
        Ok(())
    }

    /// A record expires when it was not changed since `cutoff`, and all its conversations are erased.
    async fn erase_idle_customers(
        &self,
        site: &SiteId,
        cutoff: Option<Timestamp>,
    ) -> Result<(), DeskError> {
        let (store, Some(cutoff)) = (&self.desk.store, cutoff) else { return Ok(()) };
        for record in store.list_idle_customers(site, cutoff).await? {
            // Moves it to the end of the list first, so that a failure holds up no other record.
            store.mark_customer_active(site, record.id, cutoff + Millis::from_mins(1)).await?;
            let own = self.list_own_conversations(site, &record).await?;
            let last_event = own.values().filter(|s| !s.erased).map(|s| s.last_event_at).max();
            match last_event {
                Some(at) => store.mark_customer_active(site, record.id, at).await?,
                None => self.erase_record(site, &record).await?,
            }
        }
        Ok(())
    }

    async fn delete_expired_files(
        &self,
        site: &SiteId,
        retention: RetentionPeriods,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        let Some(cutoff) = retention.attachment_retention_cutoff(now) else { return Ok(()) };
        for _ in 0..MAX_FILE_LISTS_PER_CHECK {
            let list = self
                .desk
                .list_attachment_records(site, AttachmentFilter::UploadedBefore(cutoff))
                .await?;
            if list.is_empty() {
                break;
            }
            let files = list.into_iter().map(|file| file.id).collect();
            let removed = self.delete_files_and_records(site, files).await?;
            metrics::count_erased_expired_data("attachments", removed);
        }
        Ok(())
    }
}
