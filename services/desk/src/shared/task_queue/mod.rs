//! The queue of long work that must survive a crash: import jobs, crawls and the deletion of sites.
//!
//! Such work takes minutes or days. Any desk may do it, but only one at a time, and another must
//! continue if that one dies. So each task is a row of `queued_tasks` that says when it is due. The
//! row knows nothing else about the work. A feature keeps settings and progress in its own tables,
//! and schedules the task in the transaction that changes them.
//!
//! Every desk has one worker for each `QueuedTaskKind`. The worker claims the task that has been due
//! the longest: it writes a random id into the row, and moves the due time ahead by the length of a
//! lease. It renews this lease while the feature's function runs. A site may hold only a few leases
//! of a kind, so that its slow tasks cannot hold up those of other sites. A run ends in one of
//! four ways:
//!
//! - **It succeeds.** One transaction stores its last writes, and deletes the task or sets the time
//!   of its next run, such as tomorrow for a crawl.
//! - **It fails.** The task is due again after a pause that doubles with each failure in a row, and
//!   Health counts the failure. Only the feature knows when it works again, so it ends that entry.
//! - **It loses its lease**, for example because an administrator cancels the import. The worker
//!   drops the run at its next renewal.
//! - **Its desk crashes.** Nobody renews the lease, so the task becomes due, and any desk claims it.
//!   The new run begins at whatever progress the feature has stored, so each step must be safe to
//!   repeat.
//!
//! A run may still be working when it has lost its lease, because its desk may have been paused or
//! cut off. It therefore begins each transaction with `TaskLease::guard`, which undoes the
//! transaction unless the row still has the run's id. Clocks thus decide only when another desk
//! may try, and never who may write.

mod store;
#[cfg(test)]
mod tests;
mod worker;

pub(crate) use store::{QueuedTaskKind, TaskLease};
#[cfg(test)]
pub(crate) use worker::run_with_lease;
pub(crate) use worker::{TaskOutcome, create_task_worker};

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_store::schema;

/// The workers are jobs of the features that have tasks.
pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("task_queue")), personal_data: &[] },
    handlers: &[],
    jobs: &[],
};
