//! The stored versions of each site's document.

pub(crate) mod store;
#[cfg(test)]
mod store_tests;

use crate::feature::Feature;
use frontdesk_store::desk::FeatureTables;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("config_history")), personal_data: &[] },
    handlers: &[],
    jobs: &[],
};
