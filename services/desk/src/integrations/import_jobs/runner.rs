//! One run of an import job: does the work of its phase, until the job ends or pauses.

use super::copying::{CopyError, copy_import_source};
use super::settings::name_import_source;
use super::store::{ImportClaim, import_job_id};
use crate::integrations::import::{ImportTargets, take_back_page};
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::task_queue::{TaskLease, TaskOutcome};
use frontdesk_desk_core::integrations::import_jobs::ImportPhase;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(super) async fn run_import(
    deps: FeatureDeps,
    targets: Arc<ImportTargets>,
    lease: TaskLease,
) -> Result<TaskOutcome, DeskError> {
    let store = &deps.desk.store;
    let job = store.find_import_job(&lease.site, import_job_id(&lease.site, &lease.name)).await?;
    let claim = ImportClaim::new(job.ok_or(DeskError::NotFound("import"))?, lease.clone());

    work_on_phase(&deps, &targets, &claim).await?;

    // A job that an administrator has just cancelled must get no entry in Health.
    store.execute(lease.guard()).await?;
    let progress = claim.progress.lock().clone();
    let subject = claim.job.health_subject();
    if progress.phase.is_paused() {
        store.report_broken(&subject, &progress.problem, deps.clock.now()).await;
    } else {
        store.remove_health_entry(&subject).await?;
    }

    tracing::info!(event = "desk.import_stopped", site = %lease.site, phase = ?progress.phase, "an import has ended or paused");
    Ok(claim.to_outcome())
}

async fn work_on_phase(
    deps: &FeatureDeps,
    targets: &ImportTargets,
    claim: &ImportClaim,
) -> Result<(), DeskError> {
    let clock = &deps.clock;
    match claim.job.progress.phase {
        ImportPhase::Running => match copy_import_source(deps, targets, claim).await {
            Ok(()) => {}
            Err(CopyError::Source(failure)) => {
                claim.progress.lock().pause_after(&failure, clock.now());
            }
            // A bug would fail in the same way for ever.
            Err(CopyError::Storing(DeskError::Api(bug @ ApiError::Internal(_)))) => {
                let mut progress = claim.progress.lock();
                progress.enter_phase(ImportPhase::Paused, clock.now());
                progress.problem = bug.to_string();
            }
            Err(CopyError::Storing(error)) => return Err(error),
        },
        ImportPhase::Undoing => take_back(deps, claim).await?,
        // Nobody has resumed it in time.
        ImportPhase::NeedsToken | ImportPhase::Paused => {
            claim.progress.lock().enter_phase(ImportPhase::Cancelled, clock.now());
        }
        ImportPhase::Finished | ImportPhase::Cancelled | ImportPhase::Undone => {}
    }
    Ok(())
}

async fn take_back(deps: &FeatureDeps, claim: &ImportClaim) -> Result<(), DeskError> {
    let job = &claim.job;
    let source = name_import_source(&job.settings.login);
    let mut after = job.progress.cursor.as_ref().and_then(|cursor| cursor.parse().ok());
    loop {
        let page = take_back_page(deps, &job.site, &source, after).await?;
        after = page.next;

        let next_cursor = page.next.map(|id| id.to_string());
        let now = deps.clock.now();
        claim.progress.lock().finish_undo_page(page.removed, page.kept, next_cursor, now);
        if after.is_none() {
            return Ok(());
        }
        deps.desk.store.transaction(claim.checkpoint()).await?;
    }
}
