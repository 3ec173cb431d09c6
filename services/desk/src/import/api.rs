//! The calls that bring records, and the parts of their files.

use super::derived_ids::derive_uuid;
use super::files::{MAX_FILE_BYTES, store_pending_file};
use super::importer::{FileSource, ImportTargets, Importer};
use crate::api::{ApiCall, CallTo, FeatureHandlers};
use crate::error::DeskError;
use bytes::Bytes;
use frontdesk_core::conversation::{MAX_IMPORTED_MESSAGES, MAX_IMPORTS_PER_REQUEST};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AttachmentId, AuditId, ConversationId, SiteId};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1::{self, import_record::Record};
use frontdesk_rpc::ApiError;
use futures::TryStreamExt as _;

/// An import makes a dozen calls a second, which would bury all other entries of the audit log.
const AUDIT_INTERVAL_MILLIS: u64 = 3_600_000;
const MAX_PART_BYTES: usize = 2 * 1024 * 1024;
pub(super) const API_SOURCE: &str = "api";

pub(super) fn add_handlers(handlers: &mut FeatureHandlers<ImportTargets>) {
    handlers.add(import_records);
    handlers.add(upload_import_part);
}

async fn import_records(
    call: CallTo<ImportTargets>,
    v1::ImportRecordsRequest { records, format }: v1::ImportRecordsRequest,
) -> Result<v1::ImportRecordsResponse, DeskError> {
    let format = DataFormat(format);
    format.check_is_known().map_err(|error| ApiError::InvalidState(error.to_string()))?;
    frontdesk_rpc::check_format_is_active(format)?;

    let messages: usize = records.iter().map(count_messages).sum();
    if records.len() > MAX_IMPORTS_PER_REQUEST || messages > MAX_IMPORTED_MESSAGES {
        return Err(DeskError::Invalid("more than 100 records or 5,000 messages".into()));
    }

    audit_once_an_hour(&call, "records").await?;
    let parts = UploadedParts(&call);
    let importer =
        Importer::open(&call, call.site(), call.author.clone(), API_SOURCE, &parts, &call.feature)
            .await?;
    Ok(v1::ImportRecordsResponse { results: importer.import_records(records).await? })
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
        let missing = || ApiError::invalid_field("part_ids", "must name uploads of the last hour");
        if file.part_ids.is_empty() {
            return Err(missing());
        }

        let site = self.0.site();
        let mut content = Vec::new();
        for id in &file.part_ids {
            let part = self.0.files.open_file(site, stored_id_of_part(site, id)).await;
            let part = part.map_err(|error| ApiError::unavailable(error.to_string()))?;
            let chunks = part.ok_or_else(missing)?.chunks.try_collect::<Vec<Bytes>>().await;
            content
                .extend(chunks.map_err(|error| ApiError::unavailable(error.to_string()))?.concat());
            if content.len() > MAX_FILE_BYTES {
                return Err(ApiError::invalid_field("part_ids", "have more than 50 MiB"));
            }
        }
        Ok(content.into())
    }
}
