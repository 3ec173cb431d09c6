//! The stored versions of each site's document.

pub(crate) mod store;
#[cfg(test)]
mod store_tests;

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::{FeatureTables, PersonalData};
use frontdesk_desk_store::searched_texts;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("config_history")), personal_data: PERSONAL_DATA },
    handlers: &[],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[searched_texts!(
    "settings",
    "SELECT CAST(version AS text), document || summary, NULL::uuid, '[]'
    FROM config_versions WHERE site = $1"
)];
