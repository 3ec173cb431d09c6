//! Jobs that copy another support desk. The courier reads it, and `import` stores the records.

mod api;
mod copying;
mod reader;
mod runner;
mod settings;
mod store;
#[cfg(test)]
mod tests;

pub(crate) use runner::ImportRunner;

use crate::feature::Feature;
use frontdesk_store::desk::FeatureTables;
use frontdesk_store::schema;
use tokio::sync::Notify;

/// Its state wakes the `ImportRunner` of this process.
pub(crate) const FEATURE: Feature<Notify> = Feature {
    tables: FeatureTables { schema: Some(schema!("import_jobs")), personal_data: &[] },
    handlers: &[api::add_handlers],
    jobs: &[],
};
