//! Counts emails against their limits. The work for one email must not grow with its site's traffic.

use crate::CourierContext;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::channels::email::{EmailClass, EmailLimit, EmailLimitScope};
use frontdesk_desk_store::desk::SentEmailRecord;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::ExpiringCache;
use std::ops::Range;
use std::time::Duration;
use tokio::sync::Semaphore;

const MAX_CACHED_COUNTS: u64 = 1_000;
const MAX_COUNT_AGE: Duration = Duration::from_secs(60);
/// A site's emails are counted again when they have grown by this fraction.
const RECOUNT_DIVISOR: u32 = 100;
const FLOOD_NAME: &str = "outgoing_emails_per_hour";

pub(super) struct EmailLimiter {
    context: CourierContext,
    /// Two emails must not both take the last place below a limit.
    turn: Semaphore,
    /// From a site's present count to the one at which the database counts again.
    site_counts: ExpiringCache<(SiteId, EmailClass), Range<u32>>,
    team_sizes: ExpiringCache<SiteId, u32>,
}

impl EmailLimiter {
    pub(super) fn new(context: CourierContext) -> Self {
        Self {
            context,
            turn: Semaphore::new(1),
            site_counts: ExpiringCache::new(MAX_CACHED_COUNTS, MAX_COUNT_AGE),
            team_sizes: ExpiringCache::new(MAX_CACHED_COUNTS, MAX_COUNT_AGE),
        }
    }

    /// Counts the email, or returns the limit that forbids it.
    pub(super) async fn count_unless_limited(
        &self,
        email: &SentEmailRecord,
    ) -> Result<Option<EmailLimit>, ApiError> {
        let is_of_site = |limit: &EmailLimit| limit.scope == EmailLimitScope::Site;
        let known_staff = self.team_sizes.get(&email.site);
        let mut reached = self.count_for_team(email, known_staff.unwrap_or(0)).await?;
        // Only a site that needs more than the smallest team asks the desk.
        if known_staff.is_none() && reached.as_ref().is_some_and(is_of_site) {
            let staff = self.load_team_size(&email.site).await?;
            reached = self.count_for_team(email, staff).await?;
        }

        if let Some(limit) = reached.filter(is_of_site) {
            let words = format!("{}: {limit}", email.class.stored_name());
            self.context.store.report_flood(&email.site, FLOOD_NAME, &words, email.at).await;
        }
        Ok(reached)
    }

    async fn count_for_team(
        &self,
        email: &SentEmailRecord,
        staff: u32,
    ) -> Result<Option<EmailLimit>, ApiError> {
        let store = &self.context.store;
        let key = (email.site.clone(), email.class);
        let _turn = self.turn.acquire().await;

        let known = self.site_counts.get(&key).filter(|counts| !counts.is_empty());
        let known_count = known.as_ref().map(|counts| counts.start);
        let counts = store.count_sent_emails(email, known_count).await?;
        let recount_at = counts.of_site + counts.of_site / RECOUNT_DIVISOR;
        if let Some(limit) = email.class.find_reached_limit(counts, staff) {
            if known.is_none() {
                self.site_counts.put(key, counts.of_site..recount_at);
            }
            return Ok(Some(limit));
        }

        store.add_sent_email(email).await?;
        self.site_counts.put(key, counts.of_site + 1..known.map_or(recount_at, |known| known.end));
        Ok(None)
    }

    async fn load_team_size(&self, site: &SiteId) -> Result<u32, ApiError> {
        let accounts = self.context.desk.list_site_accounts(site).await?;

        let size = accounts.iter().filter(|account| !account.disabled).count() as u32;
        self.team_sizes.put(site.clone(), size);
        Ok(size)
    }
}
