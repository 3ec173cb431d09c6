//! Deletes whole sites. Only the operator may do that, so no account's call must ever lead here.
//!
//! A site's data is too large for one transaction, but the site must vanish at once. So one row in
//! `deleted_sites` hides it from every reader, and the change feed stops its connections and its
//! courier. A task of `task_queue` then removes the agents from `presence`, erases and deletes the
//! conversations, deletes the files, and last deletes the site's rows from every registered table.
//! Each step may be repeated, so another desk simply begins again after a crash.
//!
//! A process that was cut off may still write with its cached copy of the site, so a second pass
//! follows after an hour. The id is never used again, so no token, cache or derived id can reach
//! another tenant.
//!
//! The site of a load test gets its task when it is created, for the time at which its pass expires.
//! If the test has not deleted the site by then, the task's first run begins the deletion.

pub(crate) mod access_kind;
mod store;

pub use store::SiteDeletion;

use crate::access::audit::load_test_author;
use crate::customers::visitor_data::VisitorDataService;
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::site_records::{SiteRecords, site_change_audit_entry};
use crate::shared::task_queue::{TaskLease, TaskOutcome, create_task_worker};
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_desk_store::desk::{FeatureTables, Statement};
use frontdesk_presence_core::PresenceAction;
use frontdesk_rpc::api::presence::Presence;
use serde_json::json;
use std::sync::Arc;

pub(crate) const FEATURE: Feature<SiteDeleter> = Feature {
    tables: FeatureTables::NONE,
    handlers: &[],
    jobs: &[|deps, deleter| {
        create_task_worker(store::SITE_DELETIONS, deps, deleter, delete_site_data)
    }],
};

/// The roles notice a deletion within a second, and then finish what they have begun.
const FIRST_PASS_DELAY: Millis = Millis::from_secs(3);
/// A process that was cut off may use its cached site for 15 minutes. A second pass deletes its writes.
const SECOND_PASS_DELAY: Millis = Millis::from_mins(60);

impl SiteRecords {
    /// Cannot be undone.
    pub async fn begin_site_deletion(
        &self,
        site: &SiteId,
        operator: AuditAuthor,
    ) -> Result<(), DeskError> {
        if site.is_platform() || self.store.find_site(site).await?.is_none() {
            return Err(DeskError::NotFound("site"));
        }
        let due_at = operator.at + FIRST_PASS_DELAY;
        let entry = site_change_audit_entry(site, AuditAction::DELETE_SITE, operator, &json!({}));

        self.write_audit_entry(entry).await?;
        Ok(self.store.mark_site_as_deleted(site, due_at).await?)
    }

    /// Repeating it is harmless.
    pub(crate) async fn end_load_test(
        &self,
        site: &SiteId,
        origin: &SignInTimeAndAddress,
    ) -> Result<(), DeskError> {
        if self.store.is_site_deleted(site).await? {
            return Ok(());
        }
        self.begin_site_deletion(site, load_test_author(origin)).await
    }

    pub async fn list_unfinished_site_deletions(&self) -> Result<Vec<SiteDeletion>, DeskError> {
        Ok(self.store.list_unfinished_site_deletions().await?)
    }
}

/// It must be part of the transaction that creates the site.
pub(crate) fn schedule_site_expiry(site: &SiteId, expires_at: Timestamp) -> Statement {
    store::SITE_DELETIONS.schedule(site, "", Some(expires_at))
}

pub(crate) struct SiteDeleter {
    pub(crate) visitor_data: Arc<VisitorDataService>,
    pub(crate) presence: Arc<dyn Presence>,
}

async fn delete_site_data(
    deps: FeatureDeps,
    deleter: Arc<SiteDeleter>,
    lease: TaskLease,
) -> Result<TaskOutcome, DeskError> {
    let store = &deps.desk.store;
    let site = &lease.site;
    if !store.is_site_deleted(site).await? {
        let origin = SignInTimeAndAddress { at: deps.clock.now(), client_address: String::new() };
        // `end_load_test` schedules this task again, so the current run loses its lease.
        deps.desk.end_load_test(site, &origin).await?;
        return Ok(TaskOutcome { next_run_at: Some(origin.at), ..TaskOutcome::default() });
    }

    // The erasure log needs the site's row, which the last step deletes.
    deleter.visitor_data.removals.record_removals(site).await?;

    // These steps need no guard, because it does no harm if two desks delete the same data.
    let remove_agents = PresenceAction::RemoveSite { site: site.clone() };
    deleter.presence.propose_action_or_fail(remove_agents).await?;
    deleter.visitor_data.delete_all_conversations(site).await?;
    crate::conversations::attachments::delete_all_files(store, site, &*deps.files).await?;
    store.delete_site_rows(site).await?;

    Ok(store.conclude_deletion_pass(site, deps.clock.now() + SECOND_PASS_DELAY).await?)
}
