//! The origins whose pages have loaded a site's widget.

mod store;
#[cfg(test)]
mod store_tests;

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("seen_origins")), personal_data: &[] },
    handlers: &[],
    jobs: &[],
};
