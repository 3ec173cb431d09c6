//! Erases data whose retention time is over. Every desk process checks at its own times. Repeating
//! an erasure is harmless.

use super::service::VisitorDataService;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_conversation::erasure::PendingErasure;
use frontdesk_conversation::{ErasedReason, TimerFilter, TimerPosition};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::ErasureTarget;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Job;
use rand::RngExt as _;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;

/// A check that takes longer is behind, and the next one follows at once.
const MAX_CHECK_TIME: Duration = Duration::from_secs(60 * 60);
/// The sites take turns after each page.
const CONVERSATIONS_PER_PAGE: u32 = 200;
const BEHIND_WORDS: &str = "expired data is left after an hour of erasing, and the work goes on";

/// The next step in the check of a site. The quick ones come first, so a backlog does not hold them up.
#[derive(Clone, Copy)]
enum RetentionStep {
    EraseRowsOfFeatures,
    DeleteConversations { after: u64 },
    EraseConversations { after: Option<TimerPosition> },
    EraseCustomers,
}

impl RetentionStep {
    fn following_kind(self) -> Option<Self> {
        match self {
            Self::EraseRowsOfFeatures => Some(Self::DeleteConversations { after: 0 }),
            Self::DeleteConversations { .. } => Some(Self::EraseConversations { after: None }),
            Self::EraseConversations { .. } => Some(Self::EraseCustomers),
            Self::EraseCustomers => None,
        }
    }
}

struct SiteCheck {
    site: SiteId,
    step: RetentionStep,
    first_error: Option<ApiError>,
}

pub(super) fn retention_job(_: FeatureDeps, service: Arc<VisitorDataService>) -> Job {
    let interval = service.retention_interval;
    // Processes that start together check at different times.
    let first_delay = interval * rand::rng().random_range(300..900_u32) / 3_600;
    let check = move || service.clone().check_until_caught_up();
    Job::every("desk.retention", interval, check).starting_after(first_delay)
}

impl VisitorDataService {
    async fn check_until_caught_up(self: Arc<Self>) {
        loop {
            let deadline = Instant::now() + MAX_CHECK_TIME;
            if let Err(error) = self.erase_expired_data(deadline).await {
                tracing::warn!(
                    event = "desk.retention_failed",
                    %error,
                    "failed to erase expired visitor data, retrying within an hour"
                );
            }
            if Instant::now() < deadline {
                return;
            }
        }
    }

    /// Goes on until nothing is due, or until the deadline. A failure does not stop other steps or
    /// sites. Returns the first error.
    pub(super) async fn erase_expired_data(&self, deadline: Instant) -> Result<(), ApiError> {
        let now = self.clock.now();
        let check = now.as_millis() / Millis::from(self.retention_interval).get().max(1);
        let previous = self.last_retention_check.swap(check, Ordering::Relaxed);
        let first = if previous == 0 { check } else { check.min(previous + 1) };
        let sites = self.desk.store.list_sites_for_retention(first..=check).await?;
        let step = RetentionStep::EraseRowsOfFeatures;
        let mut checks = VecDeque::from_iter(sites.into_iter().map(|site| SiteCheck {
            site,
            step,
            first_error: None,
        }));

        let mut first_error = None;
        while let Some(mut check) = checks.pop_front() {
            let next_page = self.run_retention_step(&check.site, check.step, now).await;
            check.first_error = check.first_error.or(next_page.as_ref().err().cloned());
            let next_page = next_page.ok().flatten();

            let subject = HealthSubject::of_site(&check.site, HealthKind::Retention, "");
            if next_page.is_some() && Instant::now() >= deadline {
                tracing::warn!(
                    event = "desk.retention_behind",
                    site = %check.site,
                    "retention does not keep up, expired data stays longer than the site allows"
                );
                self.desk.store.report_broken(&subject, BEHIND_WORDS, self.clock.now()).await;
            } else if let Some(step) = next_page.or(check.step.following_kind()) {
                checks.push_back(SiteCheck { step, ..check });
            } else {
                let failure = check.first_error.as_ref().map(ToString::to_string);
                self.desk.store.report_attempt(&subject, failure, self.clock.now()).await;
                first_error = first_error.or(check.first_error);
            }
        }
        first_error.map_or(Ok(()), Err)
    }

    /// Returns the step for the next page, if there is one.
    async fn run_retention_step(
        &self,
        site: &SiteId,
        step: RetentionStep,
        now: Timestamp,
    ) -> Result<Option<RetentionStep>, ApiError> {
        // Read for each page, so that an administrator can still correct a period that is too short.
        let Some(config) = self.desk.find_site_config(site).await? else { return Ok(None) };
        let retention = config.privacy.retention;

        Ok(match step {
            RetentionStep::EraseRowsOfFeatures => {
                self.erase_in_features(site, ErasureTarget::Expired { now, retention }).await?;
                None
            }
            RetentionStep::DeleteConversations { after } => {
                let after = self.delete_erased_page(site, after, now).await?;
                after.map(|after| RetentionStep::DeleteConversations { after })
            }
            RetentionStep::EraseConversations { after } => {
                let after = self.erase_expired_page(&config, after, now).await?;
                after.is_some().then_some(RetentionStep::EraseConversations { after })
            }
            RetentionStep::EraseCustomers => {
                let cutoff = retention.conversation_retention_cutoff(now);
                self.erase_idle_customers(site, cutoff).await?.then_some(step)
            }
        })
    }

    /// An erasure that fails stays pending. Returns the start of the next page.
    async fn erase_expired_page(
        &self,
        site: &SiteConfig,
        after: Option<TimerPosition>,
        now: Timestamp,
    ) -> Result<Option<TimerPosition>, ApiError> {
        let retention = site.privacy.retention;
        let Some(cutoff) = retention.conversation_retention_cutoff(now) else { return Ok(None) };
        let filter = TimerFilter {
            timer_before: cutoff + Millis::new(1),
            retained_by: Some(site.id.clone()),
        };
        let page = self.sessions.list_timers(&filter, after, CONVERSATIONS_PER_PAGE).await?;

        let erasures: Vec<_> = page
            .summaries
            .iter()
            .filter(|summary| retention.requires_erasure(summary, now))
            .map(|summary| PendingErasure::of_conversation(summary, ErasedReason::Retention))
            .collect();
        self.remember_erasures(&erasures).await?;
        self.run_erasures_and_log_failure(&erasures).await;
        Ok(page.next_page)
    }

    /// A record expires when it was not changed since `cutoff`, and all its conversations are erased.
    /// Returns whether more may be due.
    async fn erase_idle_customers(
        &self,
        site: &SiteId,
        cutoff: Option<Timestamp>,
    ) -> Result<bool, DeskError> {
        let Some(cutoff) = cutoff else { return Ok(false) };
        let store = &self.desk.store;
        let records = store.list_idle_customers(site, cutoff).await?;

        for record in &records {
            // Moves it to the end of the list first, so that a failure holds up no other record.
            store.mark_customer_active(site, record.id, cutoff + Millis::from_mins(1)).await?;
            let own = self.list_own_conversations(site, record).await?;
            let last_event = own.values().filter(|s| !s.erased).map(|s| s.last_event_at).max();
            match last_event {
                Some(at) => store.mark_customer_active(site, record.id, at).await?,
                None => self.erase_in_features(site, ErasureTarget::Record(record)).await?,
            }
        }
        Ok(!records.is_empty())
    }
}
