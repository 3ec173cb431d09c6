//! Deletes whole sites. Only the operator's commands call this, so it must never get a handler.
//!
//! A site's data is too large for one transaction, but the site must vanish at once. So one row in
//! `deleted_sites` hides it from every reader, and the change feed stops its connections and its
//! courier. One desk then takes a lease. It removes the agents from `presence`, erases and deletes
//! the conversations, deletes the files, and last deletes the site's rows from every registered
//! table. Each step may be repeated, so another desk takes over when the lease expires after a
//! crash.
//!
//! A process that was cut off may still write with its cached copy of the site, so a second pass
//! follows after an hour. The id is never used again, so no token, cache or derived id can reach
//! another tenant.

mod store;

pub use store::SiteDeletion;

use crate::api::DeskContext;
use crate::error::DeskError;
use crate::feature::Feature;
use crate::state::{DeskState, site_change_audit_entry};
use crate::visitor_data::VisitorDataService;
use frontdesk_core::ids::SiteId;
use frontdesk_core::presence::PresenceAction;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_rpc::api::presence::Presence;
use frontdesk_runtime::Job;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;

pub(crate) const FEATURE: Feature<SiteDeleter> =
    Feature { tables: FeatureTables::NONE, handlers: &[], jobs: &[site_deletion_job] };

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The roles notice a deletion within a second, and then finish what they have begun.
const FIRST_PASS_DELAY: Millis = Millis::from_secs(3);
/// A process that was cut off may use its cached site for 15 minutes. A second pass deletes its writes.
const SECOND_PASS_DELAY: Millis = Millis::from_mins(60);
/// Another attempt follows so long after a failure or a crash.
const LEASE: Millis = Millis::from_secs(15);

impl DeskState {
    /// Cannot be undone.
    pub async fn begin_site_deletion(
        &self,
        site: &SiteId,
        operator: AuditAuthor,
    ) -> Result<(), DeskError> {
        self.store.find_site(site).await?.ok_or(DeskError::NotFound("site"))?;
        let due_at = operator.at + FIRST_PASS_DELAY;
        let entry = site_change_audit_entry(site, AuditAction::DELETE_SITE, operator, &json!({}));

        self.write_audit_entry(entry).await?;
        Ok(self.store.mark_site_as_deleted(site, due_at).await?)
    }

    pub async fn list_unfinished_site_deletions(&self) -> Result<Vec<SiteDeletion>, DeskError> {
        Ok(self.store.list_unfinished_site_deletions().await?)
    }
}

pub(crate) struct SiteDeleter {
    pub(crate) visitor_data: Arc<VisitorDataService>,
    pub(crate) presence: Arc<dyn Presence>,
}

fn site_deletion_job(context: DeskContext, deleter: Arc<SiteDeleter>) -> Job {
    Job::every("desk.site_deletion", CHECK_INTERVAL, move || {
        let context = context.clone();
        let deleter = deleter.clone();
        async move {
            if let Err(error) = deleter.delete_due_sites(&context).await {
                tracing::debug!(%error, "failed to look for deleted sites, retrying");
            }
        }
    })
}

impl SiteDeleter {
    async fn delete_due_sites(&self, context: &DeskContext) -> Result<(), DeskError> {
        let store = &context.desk.store;
        for site in store.list_due_site_deletions(context.clock.now()).await? {
            let now = context.clock.now();
            if !store.postpone_site_deletion(&site, now, now + LEASE).await? {
                continue;
            }

            let deleted = tokio::select! {
                biased;
                deleted = self.delete_site_data(context, &site) => deleted,
                lost = keep_lease(context, &site) => lost,
            };
            if let Err(error) = deleted {
                tracing::warn!(
                    event = "desk.site_deletion_failed",
                    %site,
                    %error,
                    "failed to delete a site's data, retrying"
                );
                store.note_failed_site_deletion(&site, &error.to_string()).await?;
            } else {
                store.finish_site_deletion(&site, context.clock.now() + SECOND_PASS_DELAY).await?;
            }
        }
        Ok(())
    }

    async fn delete_site_data(
        &self,
        context: &DeskContext,
        site: &SiteId,
    ) -> Result<(), DeskError> {
        let store = &context.desk.store;
        let remove_agents = PresenceAction::RemoveSite { site: site.clone() };

        self.presence.propose_action_or_fail(remove_agents).await?;
        self.visitor_data.delete_all_conversations(site).await?;
        crate::attachments::delete_all_files(store, site, &*context.files).await?;
        Ok(store.delete_site_rows(site).await?)
    }
}

/// Returns only with an error.
async fn keep_lease(context: &DeskContext, site: &SiteId) -> Result<(), DeskError> {
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let until = context.clock.now() + LEASE;
        context.desk.store.postpone_site_deletion(site, until, until).await?;
    }
}
