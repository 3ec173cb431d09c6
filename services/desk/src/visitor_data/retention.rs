//! Erases data whose retention time is over. Every desk process checks at its own times. Repeating
//! an erasure is harmless.

use super::VisitorDataService;
use crate::api::DeskContext;
use crate::error::DeskError;
use frontdesk_core::conversation::ErasedReason;
use frontdesk_core::health::{HealthKind, HealthSubject};
use frontdesk_core::ids::SiteId;
use frontdesk_core::site::privacy::{PendingErasure, RetentionPeriods};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::{ApiError, ConversationPageStart, SiteConfig};
use frontdesk_runtime::Job;
use frontdesk_store::desk::ErasureTarget;
use parking_lot::Mutex;
use rand::RngExt as _;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

/// Time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(60 * 60);
/// Delay of the first check, in seconds. It is random, so that processes which start together
/// check at different times.
const FIRST_CHECK_DELAY_SECS: std::ops::Range<u64> = 300..900;
/// Number of conversations in a page.
const CONVERSATIONS_PER_PAGE: u32 = 200;
/// The check of a site ends after this many conversations, so that the other sites get their turn.
const MAX_ERASED_PER_CHECK: usize = 2_000;
/// An import, a note or a removal adds an event at any time after a conversation's end. The pass
/// with this delay reads up to the present, and begins again once a day.
const ANY_DELAY: Millis = Millis::from_mins(200 * 365 * 24 * 60);

/// How far each site has been checked, for each time between a conversation's end and its last
/// event. Conversations whose last event is earlier need no check.
pub(super) type RetentionProgress = HashMap<(SiteId, Millis), ConversationPageStart>;

/// Passes from one check to the next.
#[derive(Default)]
struct RetentionMemory {
    hour: u8,
    progress: RetentionProgress,
}

pub(super) fn retention_job(_: DeskContext, service: Arc<VisitorDataService>) -> Job {
    let first_delay = Duration::from_secs(rand::rng().random_range(FIRST_CHECK_DELAY_SECS));
    let memory = Arc::default();
    let check = move || service.clone().run_retention_check(Arc::clone(&memory));
    Job::every("desk.retention", CHECK_INTERVAL, check).starting_after(first_delay)
}

impl VisitorDataService {
    async fn run_retention_check(self: Arc<Self>, memory: Arc<Mutex<RetentionMemory>>) {
        // After a panic, the next check begins from the start.
        let RetentionMemory { hour, mut progress } = std::mem::take(&mut *memory.lock());
        progress.retain(|(_, delay), _| hour != 0 || *delay != ANY_DELAY);

        if let Err(error) = self.erase_expired_data(&mut progress).await {
            tracing::warn!(
                event = "desk.retention_failed",
                %error,
                "failed to erase expired visitor data, retrying in an hour"
            );
        }
        *memory.lock() = RetentionMemory { hour: (hour + 1) % 24, progress };
    }

    /// Checks every site once, also after a failure. Returns the first error.
    pub(crate) async fn erase_expired_data(
        &self,
        progress: &mut RetentionProgress,
    ) -> Result<(), ApiError> {
        let mut result = Ok(());
        for site in self.desk.list_site_configs().await? {
            let retention = site.privacy.retention;
            let now = self.clock.now();
            let cutoff = retention.conversation_retention_cutoff(now);

            let conversations = self.erase_expired_conversations(&site, now, progress).await;
            let rows =
                self.erase_in_features(&site.id, ErasureTarget::Expired { now, retention }).await;
            let customers = self.erase_idle_customers(&site.id, cutoff).await;
            let of_site = conversations.and(rows).and(customers.map_err(ApiError::from));

            let subject = HealthSubject::of_site(&site.id, HealthKind::Retention, "");
            let failure = of_site.as_ref().err().map(ToString::to_string);
            self.desk.store.report_attempt(&subject, failure, now).await;
            result = result.and(of_site);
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
            let site = Some(site.clone());
            let from = *next_check_start;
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
                let changed_since = last.last_event_at;
                let after_id = Some(last.id);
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
                None => self.erase_in_features(site, ErasureTarget::Record(&record)).await?,
            }
        }
        Ok(())
    }
}
