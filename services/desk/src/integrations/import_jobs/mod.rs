//! Jobs that copy another support desk. The courier reads it, through one stateless adapter for
//! each product, and `import` stores the records.
//!
//! A copy can take days, so it must survive restarts. A job therefore runs as a task of
//! `task_queue`, and keeps its progress in one row, from which any desk continues after a crash.
//! For each page that the adapter lists, the job has 50 items converted at a time, and repeats each
//! failed item alone. It maps agents and inboxes, and stores the records as the API does, fetching
//! files only for new messages. One transaction then stores the cursor, the counts and the lines of
//! the report. An interrupted page is read again, which is harmless because storing a record twice
//! changes nothing.
//!
//! A `Retry-After` of the old desk holds all requests of the job. If one item keeps failing, the
//! job tries another request to tell a broken item from a broken desk. If that request works, the
//! item goes to the report. Otherwise the job pauses, and Health reports it.

mod api;
mod copying;
mod downloads;
mod reader;
mod runner;
mod settings;
mod store;
#[cfg(test)]
mod tests;

use crate::integrations::import::ImportTargets;
use crate::shared::feature::Feature;
use crate::shared::task_queue::create_task_worker;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature<ImportTargets> = Feature {
    tables: FeatureTables { schema: Some(schema!("import_jobs")), personal_data: &[] },
    handlers: &[api::add_handlers],
    jobs: &[|deps, targets| create_task_worker(store::IMPORTS, deps, targets, runner::run_import)],
};
