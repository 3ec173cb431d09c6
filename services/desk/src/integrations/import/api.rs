//! The calls that bring records, and the parts of their files.

use super::damaged_numbers::NumberCheck;
use super::derived_ids::derive_uuid;
use super::files::{MAX_FILE_BYTES, store_pending_file};
use super::importer::{FileSource, ImportTargets, Importer, import_result};
use super::shared_keys::SharedKeys;
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use bytes::Bytes;
use frontdesk_conversation::automation::rules::MAX_CANNED_REPLIES;
use frontdesk_conversation::{MAX_IMPORTED_MESSAGES, MAX_IMPORTS_PER_REQUEST};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AttachmentId, AuditId, ConversationId, SiteId};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1::{self, import_record::Record};
use frontdesk_rpc::ApiError;
use futures::TryStreamExt as _;

/// An import makes a dozen calls a second, which would bury all other entries of the audit log.
const AUDIT_INTERVAL_MILLIS: u64 = 3_600_000;
pub(super) const MAX_PART_BYTES: usize = 2 * 1024 * 1024;
pub(super) const API_SOURCE: &str = "api";

pub(super) fn add_handlers(handlers: &mut FeatureHandlers<ImportTargets>) {
    handlers.add(import_records);
    handlers.add(preview_import_records);
    handlers.add(upload_import_part);
}

async fn import_records(
    call: CallTo<ImportTargets>,
    v1::ImportRecordsRequest { records, format, exact_numbers }: v1::ImportRecordsRequest,
) -> Result<v1::ImportRecordsResponse, DeskError> {
    let format = DataFormat(format);
    format.check_is_known().map_err(|error| ApiError::InvalidState(error.to_string()))?;
    frontdesk_rpc::check_format_is_active(format)?;

    check_batch_size(&records)?;

    audit_once_an_hour(&call, "records").await?;
    let parts = UploadedParts(&call);
    let importer =
        Importer::open(&call, call.site(), call.author.clone(), API_SOURCE, &parts, &call.feature)
            .await?;
    import_believable_records(&importer, records, exact_numbers).await
}

async fn preview_import_records(
    call: CallTo<ImportTargets>,
    v1::PreviewImportRecordsRequest { records, exact_numbers }: v1::PreviewImportRecordsRequest,
) -> Result<v1::ImportRecordsResponse, DeskError> {
    check_batch_size(&records)?;
    // Their import does not ask for `is_preview`, so they must never get that far.
    let has_no_preview = |one: &v1::ImportRecord| {
        !matches!(
            one.record,
            Some(Record::Customer(_) | Record::Company(_) | Record::CannedReply(_))
        )
    };
    if records.iter().any(has_no_preview) {
        let reason = "must be customers, companies or canned replies";
        return Err(ApiError::invalid_field("records", reason).into());
    }

    let parts = UploadedParts(&call);
    let mut importer =
        Importer::open(&call, call.site(), call.author.clone(), API_SOURCE, &parts, &call.feature)
            .await?;
    importer.is_preview = true;
    import_believable_records(&importer, records, exact_numbers).await
}

fn check_batch_size(records: &[v1::ImportRecord]) -> Result<(), DeskError> {
    let replies =
        records.iter().filter(|one| matches!(one.record, Some(Record::CannedReply(_)))).count();
    let messages: usize = records.iter().map(count_messages).sum();
    if records.len() - replies > MAX_IMPORTS_PER_REQUEST || messages > MAX_IMPORTED_MESSAGES {
        return Err(DeskError::Invalid("more than 100 records or 5,000 messages".into()));
    }
    if replies > MAX_CANNED_REPLIES {
        return Err(DeskError::Invalid("more than 5,000 canned replies".into()));
    }
    Ok(())
}

/// The records of a call may come from a file that people have edited, unlike those of another desk.
async fn import_believable_records(
    importer: &Importer<'_>,
    records: Vec<v1::ImportRecord>,
    exact_numbers: bool,
) -> Result<v1::ImportRecordsResponse, DeskError> {
    let mut numbers = NumberCheck::default();
    let mut keys = SharedKeys::default();
    for (number, record) in (1..).zip(&records) {
        numbers.observe_record(record);
        keys.add(number, record);
    }
    let sharing = keys.finish();

    let mut problems = Vec::new();
    let mut believable = Vec::new();
    for (number, record) in (1..).zip(records) {
        let damage = if exact_numbers { None } else { numbers.describe_damage(&record) };
        let problem = damage.or_else(|| sharing.get(&number)?.describe_contradiction("record"));
        if problem.is_none() {
            believable.push(record);
        }
        problems.push(problem);
    }

    let mut imported = importer.import_records(believable).await?.into_iter();
    let mut results = Vec::new();
    for problem in problems {
        results.push(match problem {
            Some(problem) => {
                v1::ImportResult { problem, ..import_result(v1::ImportOutcome::Rejected, "") }
            }
            None => imported.next().unwrap_or_default(),
        });
    }
    Ok(v1::ImportRecordsResponse { results })
}

fn count_messages(record: &v1::ImportRecord) -> usize {
    match &record.record {
        Some(Record::Conversation(given)) => given.messages.len(),
        _ => 0,
    }
}

/// A part stays pending, so nobody can download it and the sweep removes it.
async fn upload_import_part(
    call: ApiCall,
    v1::UploadImportPartRequest { content }: v1::UploadImportPartRequest,
) -> Result<v1::UploadImportPartResponse, DeskError> {
    if content.len() > MAX_PART_BYTES {
        return Err(ApiError::invalid_field("content", "has at most 2 MiB").into());
    }

    audit_once_an_hour(&call, "uploads").await?;
    let site = call.site();
    let part_id = derive_uuid(site, "upload", &format!("{:?}", call.random_bytes)).to_string();
    let id = stored_id_of_part(site, &part_id);
    let nowhere = ConversationId::from_uuid(id.as_uuid());
    store_pending_file(&call, site, nowhere, id, content.into()).await?;
    Ok(v1::UploadImportPartResponse { part_id })
}

/// Derived, so that a record cannot name the attachment of another conversation.
fn stored_id_of_part(site: &SiteId, part_id: &str) -> AttachmentId {
    AttachmentId::from_uuid(derive_uuid(site, "part", part_id))
}

/// Each `kind` has its own entries. Imports and exports must use different ones.
pub(crate) async fn audit_once_an_hour(call: &ApiCall, kind: &str) -> Result<(), DeskError> {
    let hour = call.author.at.as_millis() / AUDIT_INTERVAL_MILLIS;
    let key = format!("{} {kind} {hour}", call.author.id);
    let mut entry = call.audit_entry(call.site(), serde_json::json!({ "kind": kind }))?;
    entry.id = AuditId::from_uuid(derive_uuid(call.site(), "audit", &key));
    call.desk.write_audit_entry(entry).await
}

struct UploadedParts<'a>(&'a ApiCall);

#[async_impl]
impl FileSource for UploadedParts<'_> {
    async fn read_file(&self, file: &v1::ImportedFile) -> Result<Bytes, ApiError> {
        Ok(read_uploaded_parts(self.0, &file.part_ids).await?.into())
    }
}

pub(super) async fn read_uploaded_parts(
    call: &ApiCall,
    part_ids: &[String],
) -> Result<Vec<u8>, ApiError> {
    let missing = || ApiError::invalid_field("part_ids", "must name uploads of the last hour");
    if part_ids.is_empty() {
        return Err(missing());
    }

    let site = call.site();
    let mut content = Vec::new();
    for id in part_ids {
        let part = call.files.open_file(site, stored_id_of_part(site, id)).await;
        let part = part.map_err(|error| ApiError::unavailable(error.to_string()))?;
        let chunks = part.ok_or_else(missing)?.chunks.try_collect::<Vec<Bytes>>().await;
        content.extend(chunks.map_err(|error| ApiError::unavailable(error.to_string()))?.concat());
        if content.len() > MAX_FILE_BYTES {
            return Err(ApiError::invalid_field("part_ids", "have more than 50 MiB"));
        }
    }
    Ok(content)
}
