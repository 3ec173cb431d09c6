//! The statements that schedule tasks, and that take, keep and end their leases.
//!
//! A transaction must begin with these statements. Otherwise two transactions could lock a task and
//! its feature's rows in opposite orders.

use crate::shared::store::DeskStore;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::team::health::clean_health_words;
use frontdesk_desk_store::desk::{Row, Statement, StoreResult};
use frontdesk_desk_store::sql;
use std::time::Duration;
use uuid::Uuid;

const IS_TASK: &str = "kind = $1 AND site = $2 AND name = $3";
const IS_WANTED: &str = "(outlasts_site OR site NOT IN (SELECT id FROM deleted_sites))";

/// A feature declares one constant for each kind of its tasks.
#[derive(Clone, Copy)]
pub(crate) struct QueuedTaskKind {
    /// It is stored with each task, and also names the worker's job.
    pub(crate) name: &'static str,
    /// Another desk continues this long after a crash. The first retry waits as long.
    pub(crate) lease: Millis,
    /// A worker notices a task that another process has scheduled within this time.
    pub(crate) poll_interval: Duration,
    pub(crate) runs_per_desk: usize,
    /// On all desks together. Desks that claim at the same moment may exceed it.
    pub(crate) runs_per_site: u32,
    /// Other tasks stop when their site is deleted, and go with its rows.
    pub(crate) outlasts_site: bool,
    /// The site's Health shows the failures as this kind, under the task's name.
    pub(crate) health: Option<HealthKind>,
}

impl QueuedTaskKind {
    /// Replaces a task of the same name, and ends its lease. `None` only removes that task.
    pub(crate) fn schedule(
        self,
        site: &SiteId,
        name: &str,
        due_at: Option<Timestamp>,
    ) -> Statement {
        let Some(due_at) = due_at else {
            return sql!("DELETE FROM queued_tasks WHERE {IS_TASK}", self.name, site, name);
        };
        sql!(
            "INSERT INTO queued_tasks (kind, site, name, due_at, outlasts_site)
            VALUES ($1, $2, $3, $4, $5) ON CONFLICT (kind, site, name)
            DO UPDATE SET due_at = $4, claim = NULL, failures = 0, last_error = NULL",
            self.name,
            site,
            name,
            due_at,
            self.outlasts_site
        )
    }

    /// Makes all tasks of the site due by this time, except those that are running.
    pub(crate) fn bring_forward(self, site: &SiteId, due_at: Timestamp) -> Statement {
        sql!(
            "UPDATE queued_tasks SET due_at = $3
            WHERE kind = $1 AND site = $2 AND claim IS NULL AND due_at > $3",
            self.name,
            site,
            due_at
        )
    }
}

/// The right to work on a task. Its statements fail with `Missing` once it has ended.
#[derive(Clone)]
pub(crate) struct TaskLease {
    pub(crate) site: SiteId,
    pub(crate) name: String,
    pub(super) kind: QueuedTaskKind,
    pub(super) earlier_failures: u32,
    claim: Uuid,
}

impl TaskLease {
    /// Undoes its transaction if the lease has ended. It is an update because that locks the row,
    /// so the lease cannot end before the commit.
    pub(crate) fn guard(&self) -> Statement {
        self.move_due_time(None)
    }

    pub(super) fn renewal(&self, now: Timestamp) -> Statement {
        self.move_due_time(Some(now + self.kind.lease))
    }

    fn move_due_time(&self, due_at: Option<Timestamp>) -> Statement {
        let update = sql!(
            "UPDATE queued_tasks SET due_at = coalesce($5, due_at)
            WHERE {IS_TASK} AND claim = $4 AND {IS_WANTED}",
            self.kind.name,
            self.site,
            self.name,
            self.claim,
            due_at
        );
        update.or_missing("lease")
    }

    pub(super) fn release_after_success(&self, next_run_at: Option<Timestamp>) -> Vec<Statement> {
        vec![self.guard(), self.kind.schedule(&self.site, &self.name, next_run_at)]
    }

    pub(super) fn release_after_failure(&self, error: &str, retry_at: Timestamp) -> Vec<Statement> {
        let update = sql!(
            "UPDATE queued_tasks
            SET claim = NULL, due_at = $4, failures = failures + 1, last_error = $5 WHERE {IS_TASK}",
            self.kind.name,
            self.site,
            self.name,
            retry_at,
            clean_health_words(error)
        );
        vec![self.guard(), update]
    }
}

pub(super) struct NextTask {
    site: SiteId,
    name: String,
    /// It may be in the future.
    pub(super) due_at: Timestamp,
}

impl DeskStore {
    /// Leaves out the sites that have all their runs.
    pub(super) async fn find_next_task(
        &self,
        kind: QueuedTaskKind,
        now: Timestamp,
    ) -> StoreResult<Option<NextTask>> {
        // The order is complete, so that a simulation repeats exactly.
        let select = sql!(
            "SELECT site, name, due_at FROM queued_tasks AS due WHERE kind = $1 AND {IS_WANTED}
            AND (SELECT count(claim) FROM queued_tasks
                WHERE kind = $1 AND site = due.site AND name <> due.name AND due_at > $2) < $3
            ORDER BY due_at, site, name LIMIT 1",
            kind.name,
            now,
            kind.runs_per_site
        );
        let next = self.fetch_optional(select, |row| {
            Ok(NextTask { site: row.read()?, name: row.read()?, due_at: row.read()? })
        });
        next.await
    }

    /// `None` if the task is not due, or another desk was faster.
    pub(super) async fn claim_task(
        &self,
        kind: QueuedTaskKind,
        NextTask { site, name, .. }: NextTask,
        now: Timestamp,
    ) -> StoreResult<Option<TaskLease>> {
        let claim = Uuid::from_bytes(rand::random());
        let update = sql!(
            "UPDATE queued_tasks SET claim = $4, due_at = $5, last_error = NULL
            WHERE {IS_TASK} AND due_at <= $6 RETURNING failures",
            kind.name,
            site,
            name,
            claim,
            now + kind.lease,
            now
        );
        let failures = self.fetch_optional(update, Row::read).await?;
        Ok(failures.map(|earlier_failures| TaskLease { site, name, kind, earlier_failures, claim }))
    }

    #[cfg(test)]
    pub(crate) async fn claim_task_due_at(
        &self,
        kind: QueuedTaskKind,
        now: Timestamp,
    ) -> Option<TaskLease> {
        let next = self.find_next_task(kind, now).await.unwrap()?;
        self.claim_task(kind, next, now).await.unwrap()
    }
}
