//! The interface of the daily counts of invitations and canned replies. They name no person.

use crate::desk::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_core::rules::counts::{RuleCount, UtcDay};

#[async_trait]
pub trait RuleCountStore {
    /// Adds to the counts of a day, and removes the site's counts that are `COUNT_RETENTION_DAYS`
    /// older. Repeating the call counts twice.
    ///
    /// # Errors
    /// `Missing` if the site does not exist.
    async fn add_rule_counts(
        &self,
        site: &SiteId,
        day: UtcDay,
        counts: Vec<RuleCount>,
    ) -> Result<(), DeskStoreError>;

    /// The sums of a site's counts from `first_day` on, in no particular order.
    async fn sum_rule_counts(
        &self,
        site: &SiteId,
        first_day: UtcDay,
    ) -> Result<Vec<RuleCount>, DeskStoreError>;
}
