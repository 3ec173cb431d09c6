//! The records of uploaded files.

mod erasure;
pub(crate) mod store;
#[cfg(test)]
pub(crate) mod store_tests;
mod sweep;

pub(crate) use erasure::{delete_all_files, delete_files_and_records, list_conversation_files};
pub(crate) use store::MAX_LISTED_ATTACHMENTS;

use crate::feature::Feature;
use erasure::erase_files;
use frontdesk_desk_store::desk::{CustomerExport, FeatureTables, PersonalData};
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("attachments")), personal_data: PERSONAL_DATA },
    handlers: &[],
    jobs: &[sweep::file_sweep_job],
};

const PERSONAL_DATA: &[PersonalData] = &[PersonalData::Erased {
    tables: &["attachments"],
    export: CustomerExport::Omitted { reason: "the exported messages name their files" },
    erase: |database, erasure| Box::pin(erase_files(database.into(), erasure)),
}];
