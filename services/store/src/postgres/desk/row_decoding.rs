//! Reads rows of the desk's tables. Each function names the columns that a row must begin with.

use crate::desk::{DeskStoreError, Versioned};
use crate::sql_common::{attachment_state_from_name, role_from_name};
use frontdesk_core::ids::{AgentId, AttachmentId, ConversationId};
use frontdesk_core::site::{AgentAccount, AttachmentRecord, SiteConfig};
use frontdesk_core::time::Timestamp;
use tokio_postgres::Row;

pub(super) fn damaged_error(error: impl std::fmt::Display) -> DeskStoreError {
    DeskStoreError::Damaged(error.to_string())
}

/// Columns: `version`.
pub(super) fn version_from_row(row: &Row) -> u64 {
    row.get::<_, i64>(0).cast_unsigned()
}

/// Columns: `version, settings`.
pub(super) fn site_from_row(row: &Row) -> Result<Versioned<SiteConfig>, DeskStoreError> {
    let value = serde_json::from_str(row.get(1)).map_err(damaged_error)?;
    Ok(Versioned { version: version_from_row(row), value })
}

/// Columns: `id, site, email, role, profile, disabled, generation`.
pub(super) fn account_from_row(row: &Row) -> Result<AgentAccount, DeskStoreError> {
    Ok(AgentAccount {
        id: AgentId::from_uuid(row.get(0)),
        site: row.get::<_, &str>(1).parse().map_err(damaged_error)?,
        email: row.get(2),
        role: role_from_name(row.get(3)),
        profile: serde_json::from_str(row.get(4)).map_err(damaged_error)?,
        disabled: row.get(5),
        token_generation: token_generation_from_row(row, 6)?,
    })
}

pub(super) fn token_generation_from_row(row: &Row, column: usize) -> Result<u32, DeskStoreError> {
    u32::try_from(row.get::<_, i64>(column)).map_err(damaged_error)
}

/// Columns: `id, site, conversation, name, media_type, size, created_at, state`.
pub(super) fn attachment_from_row(row: &Row) -> Result<AttachmentRecord, DeskStoreError> {
    Ok(AttachmentRecord {
        id: AttachmentId::from_uuid(row.get(0)),
        site: row.get::<_, &str>(1).parse().map_err(damaged_error)?,
        conversation: ConversationId::from_uuid(row.get(2)),
        file_name: row.get(3),
        media_type: row.get(4),
        size_bytes: u32::try_from(row.get::<_, i64>(5)).map_err(damaged_error)?,
        created_at: Timestamp::from_millis(row.get::<_, i64>(6).cast_unsigned()),
        state: attachment_state_from_name(row.get(7)),
    })
}
