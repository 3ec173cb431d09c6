//! The records of uploaded files, and the verdicts of the virus scanner about them.

mod erasure;
#[cfg(test)]
mod scan_tests;
mod scans;
pub(crate) mod store;
#[cfg(test)]
pub(crate) mod store_tests;
mod sweep;

pub(crate) use erasure::{delete_all_files, delete_files_and_records};
pub(crate) use scans::find_checked_attachment;

use crate::shared::feature::Feature;
use crate::shared::site_records::SiteRecords;
use crate::shared::store::DeskStore;
use crate::shared::validate;
use erasure::erase_files;
use frontdesk_conversation::content::payment_cards::{MaskCardNumbers as _, has_card_number};
use frontdesk_core::format::DataFormat;
use frontdesk_core::rejection;
use frontdesk_desk_core::sites::configuration::{AttachmentRecord, AttachmentState};
use frontdesk_desk_store::desk::{CustomerExport, FeatureTables, PersonalData};
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use store::AttachmentListQuery;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables {
        schema: Some(
            schema!("attachments", "2-add-verdict.sql" => DataFormat::FIRST, "3-index-by-site.sql" => DataFormat::FIRST),
        ),
        personal_data: PERSONAL_DATA,
    },
    handlers: &[],
    jobs: &[sweep::file_sweep_job, scans::virus_scan_job],
};

const PERSONAL_DATA: &[PersonalData] = &[PersonalData::Erased {
    tables: &["attachments"],
    export: CustomerExport::Omitted { reason: "the exported messages name their files" },
    erase: |database, erasure| Box::pin(erase_files(database.into(), erasure)),
}];

/// Keeps the list of a conversation's files below 1 MB. Running uploads may add a few more.
const MAX_CONVERSATION_ATTACHMENTS: usize = 1_000;

pub(crate) async fn add_checked_record(
    store: &DeskStore,
    record: AttachmentRecord,
) -> Result<(), ApiError> {
    if record.state != AttachmentState::Pending {
        validate::check_file_name(&record.file_name)?;
    }
    let query = AttachmentListQuery::InConversation(record.conversation);
    let files = store.list_attachment_records(&record.site, query).await?;
    if files.len() >= MAX_CONVERSATION_ATTACHMENTS {
        return Err(ApiError::InvalidState(format!(
            "a conversation has at most {MAX_CONVERSATION_ATTACHMENTS} {}",
            rejection::TOO_MANY_FILES
        )));
    }
    Ok(store.add_attachment_record(record).await?)
}

pub(crate) async fn advance_checked_record(
    store: &DeskStore,
    record: AttachmentRecord,
    previous_state: AttachmentState,
) -> Result<(), ApiError> {
    validate::check_file_name(&record.file_name)?;
    Ok(store.advance_attachment_record(record, previous_state).await?)
}

/// Uploads, emails and messengers name a file before any command does.
pub(crate) async fn with_masked_name(
    desk: &SiteRecords,
    mut record: AttachmentRecord,
) -> Result<AttachmentRecord, ApiError> {
    if has_card_number(&record.file_name) && desk.masks_card_numbers(&record.site).await? {
        record.file_name.mask_card_numbers();
    }
    Ok(record)
}
