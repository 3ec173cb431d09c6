//! Decides whether a site is open, and puts its own limits into force.
//!
//! Every caller's way to a site leads through here before it draws on the site's budgets, whether it
//! brings a token, a key, a password or nothing at all.

use crate::admission::AdmissionState;
use frontdesk_core::ids::SiteId;
use frontdesk_core::rejection::SITE_SUSPENDED;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use std::time::Duration;

const RETRY_AFTER_SUSPENSION: Duration = Duration::from_secs(10 * 60);

/// A mail server or a messenger drops a customer's message after a final rejection, but keeps it for
/// some days after this one.
pub(crate) fn postpone_if_suspended(error: ApiError) -> ApiError {
    match error {
        ApiError::Forbidden(reason) if reason == SITE_SUSPENDED => {
            ApiError::Unavailable { reason, retry_after: RETRY_AFTER_SUSPENSION }
        }
        other => other,
    }
}

impl AdmissionState {
    pub(crate) fn admit_site(&self, site: &SiteConfig) -> Result<(), ApiError> {
        self.limiter.set_site_limits(&site.id, &site.terms.limits);
        if site.terms.is_suspended {
            return Err(ApiError::Forbidden(SITE_SUSPENDED.into()));
        }
        Ok(())
    }

    /// For a site that a stranger has named. `None` also for the platform, which has no pages, no
    /// channels and no staff.
    pub(crate) async fn find_open_site(
        &self,
        site: &SiteId,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        if site.is_platform() {
            return Ok(None);
        }
        let Some(site) = self.deps.find_site(site).await? else { return Ok(None) };
        self.admit_site(&site)?;
        Ok(Some(site))
    }
}
