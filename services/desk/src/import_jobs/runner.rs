//! Claims the import jobs that are due, and keeps each claim alive while its work lasts.

use super::copying::{CopyError, copy_old_desk};
use super::settings::name_old_desk;
use super::store::{CLAIM_LIFETIME, ImportClaim};
use crate::api::DeskContext;
use crate::error::DeskError;
use crate::import::{ImportTargets, take_back_page};
use frontdesk_desk_core::import_jobs::ImportPhase;
use frontdesk_desk_rpc::old_desks::OldDesks;
use frontdesk_desk_store::desk::{DeskStoreError, StoreResult};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Job;
use futures::StreamExt as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;

const POLL_INTERVAL: Duration = Duration::from_secs(60);
const RENEWAL_INTERVAL: Duration = Duration::from_secs(2);
const PARALLEL_JOBS: usize = 8;

#[derive(Clone)]
pub(crate) struct ImportRunner {
    pub(crate) context: DeskContext,
    pub(crate) courier: Arc<dyn OldDesks>,
    pub(crate) targets: Arc<ImportTargets>,
    pub(crate) wake_up: Arc<Notify>,
}

impl ImportRunner {
    pub(crate) fn into_job(self) -> Job {
        Job::every("desk.imports", POLL_INTERVAL, move || self.clone().run_due_imports())
    }

    async fn run_due_imports(self) {
        let claims = futures::stream::repeat(()).then(|()| self.wait_for_claim());
        claims.for_each_concurrent(PARALLEL_JOBS, |claim| self.run_import(claim)).await;
    }

    pub(super) async fn wait_for_claim(&self) -> ImportClaim {
        loop {
            match self.claim_or_sleep().await {
                Ok(Some(claim)) => return claim,
                Ok(None) => {}
                Err(error) => {
                    tracing::debug!(%error, "failed to look for due imports, retrying");
                    tokio::time::sleep(CLAIM_LIFETIME.to_duration()).await;
                }
            }
        }
    }

    async fn claim_or_sleep(&self) -> StoreResult<Option<ImportClaim>> {
        let store = &self.context.desk.store;
        let now = self.context.clock.now();
        let pause = match store.find_next_import(now).await? {
            Some(next) if next.due_at <= now => return store.claim_import(&next, now).await,
            Some(next) => next.due_at.since(now).to_duration().min(POLL_INTERVAL),
            None => POLL_INTERVAL,
        };

        let _ = tokio::time::timeout(pause, self.wake_up.notified()).await;
        Ok(None)
    }

    pub(super) async fn run_import(&self, claim: ImportClaim) {
        let mut result = tokio::select! {
            biased;
            () = self.renew_until_lost(&claim) => return,
            result = self.work_on(&claim) => result,
        };
        if result.is_ok() {
            result = self.release_claim(&claim).await;
        }

        match result {
            // An administrator has changed the job, or another desk has taken it over.
            Ok(()) | Err(DeskError::NotFound(_)) => {}
            // The claim expires, and the job goes on from its checkpoint.
            Err(error) => {
                tracing::warn!(event = "desk.import_failed", site = %claim.job.site, %error, "failed to store an import, retrying");
                let DeskContext { desk, clock, .. } = &self.context;
                let subject = claim.job.health_subject();
                desk.store.report_failure(&subject, &error.to_string(), clock.now()).await;
            }
        }
        self.wake_up.notify_one();
    }

    async fn renew_until_lost(&self, claim: &ImportClaim) {
        let DeskContext { desk, clock, .. } = &self.context;
        loop {
            tokio::time::sleep(RENEWAL_INTERVAL).await;
            let renewed = desk.store.execute(claim.renewal(clock.now())).await;
            if matches!(renewed, Err(DeskStoreError::Missing(_))) {
                return;
            }
        }
    }

    async fn work_on(&self, claim: &ImportClaim) -> Result<(), DeskError> {
        let clock = &self.context.clock;
        match claim.job.progress.phase {
            ImportPhase::Running => {
                match copy_old_desk(&self.context, &self.targets, &*self.courier, claim).await {
                    Ok(()) => {}
                    Err(CopyError::OldDesk(failure)) => {
                        claim.progress.lock().pause_after(&failure, clock.now());
                    }
                    // A bug would fail in the same way for ever.
                    Err(CopyError::Storing(DeskError::Api(bug @ ApiError::Internal(_)))) => {
                        let mut progress = claim.progress.lock();
                        progress.enter_phase(ImportPhase::Paused, clock.now());
                        progress.problem = bug.to_string();
                    }
                    Err(CopyError::Storing(error)) => return Err(error),
                }
            }
            ImportPhase::Undoing => self.take_back(claim).await?,
            // Nobody has resumed it in time.
            ImportPhase::NeedsToken | ImportPhase::Paused => {
                claim.progress.lock().enter_phase(ImportPhase::Cancelled, clock.now());
            }
            ImportPhase::Finished | ImportPhase::Cancelled | ImportPhase::Undone => {}
        }
        Ok(())
    }

    async fn take_back(&self, claim: &ImportClaim) -> Result<(), DeskError> {
        let job = &claim.job;
        let source = name_old_desk(&job.settings.login);
        let mut after = job.progress.cursor.as_ref().and_then(|cursor| cursor.parse().ok());
        loop {
            let page = take_back_page(&self.context, &job.site, &source, after).await?;
            after = page.next;

            let next_cursor = page.next.map(|id| id.to_string());
            let now = self.context.clock.now();
            claim.progress.lock().finish_undo_page(page.removed, page.kept, next_cursor, now);
            if after.is_none() {
                return Ok(());
            }
            self.context.desk.store.execute(claim.checkpoint()).await?;
        }
    }

    async fn release_claim(&self, claim: &ImportClaim) -> Result<(), DeskError> {
        let DeskContext { desk, clock, .. } = &self.context;
        let progress = claim.progress.lock().clone();
        desk.store.transaction(vec![claim.checkpoint(), claim.release()]).await?;
        tracing::info!(event = "desk.import_stopped", site = %claim.job.site, phase = ?progress.phase, "an import has ended or paused");

        let subject = claim.job.health_subject();
        match progress.phase.is_paused() {
            true => desk.store.report_broken(&subject, &progress.problem, clock.now()).await,
            false => desk.store.remove_health_entry(&subject).await?,
        }
        Ok(())
    }
}
