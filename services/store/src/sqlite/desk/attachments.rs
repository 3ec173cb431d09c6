//! Metadata of uploaded files.

use super::{StatementResult, map_constraint_violation};
use crate::desk::{AttachmentListQuery, DeskStoreError};
use crate::sql_common::{attachment_state_from_name, attachment_state_name};
use frontdesk_core::ids::{AttachmentId, ConversationId, SiteId};
use frontdesk_core::site::{AttachmentRecord, AttachmentState};
use frontdesk_core::time::Timestamp;
use rusqlite::{Connection, OptionalExtension, Row, params};
use uuid::Uuid;

const INSERT_ATTACHMENT: &str = "INSERT INTO attachments
    (id, site, conversation, name, media_type, size, created_at, state)
    VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)";
const ADVANCE_ATTACHMENT: &str = "UPDATE attachments
    SET name = ?3, media_type = ?4, size = ?5, created_at = ?6, state = ?7
    WHERE id = ?1 AND site = ?2 AND state IN (?7, ?8)";
const SELECT_ATTACHMENT_BY_ID: &str =
    "SELECT id, conversation, name, media_type, size, created_at, state
    FROM attachments WHERE site = ?1 AND id = ?2";
const SELECT_ATTACHMENTS_BY_CONVERSATION: &str =
    "SELECT id, conversation, name, media_type, size, created_at, state
    FROM attachments WHERE site = ?1 AND conversation = ?2 AND state <> 'pending'
    ORDER BY created_at, id";
const SELECT_ATTACHMENTS_BEFORE: &str =
    "SELECT id, conversation, name, media_type, size, created_at, state
    FROM attachments WHERE site = ?1 AND created_at < ?2 ORDER BY created_at, id LIMIT ?3";
const SELECT_UNSENT_ATTACHMENTS_BEFORE: &str =
    "SELECT id, conversation, name, media_type, size, created_at, state
    FROM attachments WHERE site = ?1 AND created_at < ?2
    AND state <> 'sent' AND state <> 'sending'
    ORDER BY created_at, id LIMIT ?3";
const CLEAR_ATTACHMENT: &str =
    "UPDATE attachments SET name = '', media_type = '', size = 0 WHERE site = ?1 AND id = ?2";
const DELETE_ATTACHMENT: &str = "DELETE FROM attachments WHERE site = ?1 AND id = ?2";

pub(super) fn add_attachment_record(
    connection: &Connection,
    attachment: &AttachmentRecord,
) -> StatementResult<()> {
    let added = connection.prepare_cached(INSERT_ATTACHMENT)?.execute(params![
        attachment.id.as_bytes(),
        attachment.site.as_str(),
        attachment.conversation.as_bytes(),
        attachment.file_name,
        attachment.media_type,
        attachment.size_bytes,
        attachment.created_at.as_millis().cast_signed(),
        attachment_state_name(attachment.state),
    ]);
    map_constraint_violation(added.map(drop), "attachment id", "site")
}

pub(super) fn advance_attachment_record(
    connection: &Connection,
    attachment: &AttachmentRecord,
    previous_state: AttachmentState,
) -> StatementResult<()> {
    let changed = connection.prepare_cached(ADVANCE_ATTACHMENT)?.execute(params![
        attachment.id.as_bytes(),
        attachment.site.as_str(),
        attachment.file_name,
        attachment.media_type,
        attachment.size_bytes,
        attachment.created_at.as_millis().cast_signed(),
        attachment_state_name(attachment.state),
        attachment_state_name(previous_state),
    ])?;
    Ok(if changed == 0 { Err(DeskStoreError::Missing("attachment")) } else { Ok(()) })
}

pub(super) fn find_attachment_record(
    connection: &Connection,
    site: &SiteId,
    id: AttachmentId,
) -> rusqlite::Result<Option<AttachmentRecord>> {
    let params = params![site.as_str(), id.as_bytes()];
    connection
        .prepare_cached(SELECT_ATTACHMENT_BY_ID)?
        .query_row(params, |row| attachment_from_row(site, row))
        .optional()
}

pub(super) fn list_attachment_records(
    connection: &Connection,
    site: &SiteId,
    query: &AttachmentListQuery,
) -> rusqlite::Result<Vec<AttachmentRecord>> {
    let list_before = |statement, at: &Timestamp, limit: &u32| {
        connection
            .prepare_cached(statement)?
            .query_map(params![site.as_str(), at.as_millis().cast_signed(), limit], |row| {
                attachment_from_row(site, row)
            })?
            .collect()
    };
    match query {
        AttachmentListQuery::InConversation(conversation) => connection
            .prepare_cached(SELECT_ATTACHMENTS_BY_CONVERSATION)?
            .query_map(params![site.as_str(), conversation.as_bytes()], |r| {
                attachment_from_row(site, r)
            })?
            .collect(),
        AttachmentListQuery::UploadedBefore(at, limit) => {
            list_before(SELECT_ATTACHMENTS_BEFORE, at, limit)
        }
        AttachmentListQuery::UnsentBefore(at, limit) => {
            list_before(SELECT_UNSENT_ATTACHMENTS_BEFORE, at, limit)
        }
    }
}

/// Returns the number of records that exist.
pub(super) fn clear_attachment_records(
    connection: &mut Connection,
    site: &SiteId,
    ids: &[AttachmentId],
) -> rusqlite::Result<usize> {
    execute_for_each(connection, CLEAR_ATTACHMENT, site, ids)
}

pub(super) fn delete_attachment_records(
    connection: &mut Connection,
    site: &SiteId,
    ids: &[AttachmentId],
) -> rusqlite::Result<usize> {
    execute_for_each(connection, DELETE_ATTACHMENT, site, ids)
}

/// Returns the number of changed rows.
fn execute_for_each(
    connection: &mut Connection,
    statement: &str,
    site: &SiteId,
    ids: &[AttachmentId],
) -> rusqlite::Result<usize> {
    let transaction = connection.transaction()?;
    let mut changed = 0;
    for id in ids {
        let params = params![site.as_str(), id.as_bytes()];
        changed += transaction.prepare_cached(statement)?.execute(params)?;
    }
    transaction.commit()?;
    Ok(changed)
}

fn attachment_from_row(site: &SiteId, row: &Row<'_>) -> rusqlite::Result<AttachmentRecord> {
    let created_at: i64 = row.get(5)?;
    let uuid = |n| Ok::<_, rusqlite::Error>(Uuid::from_bytes(row.get(n)?));
    Ok(AttachmentRecord {
        id: AttachmentId::from_uuid(uuid(0)?),
        site: site.clone(),
        conversation: ConversationId::from_uuid(uuid(1)?),
        file_name: row.get(2)?,
        media_type: row.get(3)?,
        size_bytes: row.get(4)?,
        created_at: Timestamp::from_millis(created_at.cast_unsigned()),
        state: attachment_state_from_name(row.get_ref(6)?.as_str()?),
    })
}
