//! Claims the due tasks of one kind, runs each under its lease, and stores how it has ended.

use super::store::{QueuedTaskKind, TaskLease};
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::{DeskStoreError, Statement, StoreResult};
use frontdesk_runtime::{Backoff, Job};
use futures::StreamExt as _;
use std::sync::Arc;

/// A lease thus outlasts a few renewals that fail.
const RENEWALS_PER_LEASE: u32 = 5;
/// An administrator or an operator may be waiting for the task, so the pauses stay short.
const LONGEST_PAUSE_IN_LEASES: u32 = 4;

/// The result of a run that has succeeded.
#[derive(Default)]
pub(crate) struct TaskOutcome {
    /// They share a transaction with the end of the lease, so they need no guard.
    pub(crate) last_writes: Vec<Statement>,
    /// `None` if the task is done.
    pub(crate) next_run_at: Option<Timestamp>,
}

/// The job that calls `run` for each due task of `kind`. A run may be dropped at any point.
pub(crate) fn create_task_worker<State, Run>(
    kind: QueuedTaskKind,
    deps: FeatureDeps,
    state: Arc<State>,
    run: fn(FeatureDeps, Arc<State>, TaskLease) -> Run,
) -> Job
where
    State: Send + Sync + 'static,
    Run: Future<Output = Result<TaskOutcome, DeskError>> + Send + 'static,
{
    Job::every(kind.name, kind.poll_interval, move || {
        let deps = deps.clone();
        let state = state.clone();
        async move {
            let leases = futures::stream::repeat(()).then(|()| wait_for_lease(&deps, kind));
            let runs = leases.for_each_concurrent(kind.runs_per_desk, |lease| {
                let work = run(deps.clone(), state.clone(), lease.clone());
                run_with_lease(&deps, lease, work)
            });
            runs.await;
        }
    })
}

async fn wait_for_lease(deps: &FeatureDeps, kind: QueuedTaskKind) -> TaskLease {
    loop {
        match claim_or_sleep(deps, kind).await {
            Ok(Some(lease)) => return lease,
            Ok(None) => {}
            Err(error) => {
                tracing::debug!(kind = kind.name, %error, "failed to look for due tasks, retrying");
                tokio::time::sleep(kind.lease.to_duration().min(kind.poll_interval)).await;
            }
        }
    }
}

async fn claim_or_sleep(
    deps: &FeatureDeps,
    kind: QueuedTaskKind,
) -> StoreResult<Option<TaskLease>> {
    // This comes first, so that a task that is scheduled during the query still ends the sleep.
    let changed = deps.task_changes.notified();

    let store = &deps.desk.store;
    let now = deps.clock.now();
    let pause = match store.find_next_task(kind, now).await? {
        Some(next) if next.due_at <= now => return store.claim_task(kind, next, now).await,
        Some(next) => next.due_at.since(now).to_duration().min(kind.poll_interval),
        None => kind.poll_interval,
    };

    let _ = tokio::time::timeout(pause, changed).await;
    Ok(None)
}

pub(crate) async fn run_with_lease(
    deps: &FeatureDeps,
    lease: TaskLease,
    work: impl Future<Output = Result<TaskOutcome, DeskError>>,
) {
    // Without `biased`, the choice would be random, and a simulation would not repeat.
    let result = tokio::select! {
        biased;
        () = renew_until_lost(deps, &lease) => None,
        result = work => Some(result),
    };
    if let Some(result) = result
        && let Err(error) = store_outcome(deps, &lease, result).await
    {
        retry_later(deps, &lease, &error).await;
    }

    // The site may have a task that has waited for this run to end.
    deps.wake_task_workers();
}

async fn renew_until_lost(deps: &FeatureDeps, lease: &TaskLease) {
    loop {
        tokio::time::sleep(lease.kind.lease.to_duration() / RENEWALS_PER_LEASE).await;
        let renewed = deps.desk.store.execute(lease.renewal(deps.clock.now())).await;
        if matches!(renewed, Err(DeskStoreError::Missing(_))) {
            return;
        }
    }
}

async fn store_outcome(
    deps: &FeatureDeps,
    lease: &TaskLease,
    result: Result<TaskOutcome, DeskError>,
) -> Result<(), DeskError> {
    let TaskOutcome { last_writes, next_run_at } = result?;
    let mut statements = lease.release_after_success(next_run_at);
    statements.extend(last_writes);
    deps.desk.store.transaction(statements).await?;
    Ok(())
}

async fn retry_later(deps: &FeatureDeps, lease: &TaskLease, error: &DeskError) {
    let store = &deps.desk.store;
    let now = deps.clock.now();
    let words = error.to_string();

    // If the database is away, the lease expires instead, which also causes a retry.
    let release = lease.release_after_failure(&words, now + pause_before_retry(lease));
    let released = store.transaction(release).await;
    // Somebody has changed or taken over the task, so the failure of this run concerns nobody.
    if matches!(released, Err(DeskStoreError::Missing(_))) {
        return;
    }

    tracing::warn!(
        event = "desk.task_failed",
        kind = lease.kind.name,
        site = %lease.site,
        %error,
        "failed to run a queued task, retrying"
    );
    if let Some(health) = lease.kind.health {
        let subject = HealthSubject::of_site(&lease.site, health, &lease.name);
        store.report_failure(&subject, &words, now).await;
    }
}

fn pause_before_retry(lease: &TaskLease) -> Millis {
    let first = lease.kind.lease.to_duration();
    Backoff::doubling(first, first * LONGEST_PAUSE_IN_LEASES).pause(lease.earlier_failures).into()
}
