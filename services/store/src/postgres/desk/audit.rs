//! The audit log. Entries are added and read, never changed.

use super::row_decoding::damaged_error;
use super::{PostgresDesk, has_no_nul, map_constraint_violation, statement_error_to_desk_error};
use crate::desk::DeskStoreError;
use crate::postgres::connection_pool::QueryParams;
use crate::postgres::error::StatementError;
use crate::sql_common::{role_from_name, role_name};
use frontdesk_core::audit::{AuditAction, AuditActorFilter, AuditAuthor, AuditEntry, AuditQuery};
use frontdesk_core::ids::{AgentId, AuditId};
use frontdesk_core::time::Timestamp;
use tokio_postgres::Row;
use uuid::Uuid;

const INSERT_AUDIT_ENTRY: &str = "INSERT INTO audit
    (id, site, at, actor, actor_name, actor_role, action, subject, details, network_address)
    VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)";
const SELECT_AUDIT_ENTRY: &str =
    "SELECT id, site, at, actor, actor_name, actor_role, action, subject, details,
    network_address FROM audit WHERE id = $1";
const SELECT_AUDIT_ENTRIES: &str =
    "SELECT id, site, at, actor, actor_name, actor_role, action, subject, details,
    network_address FROM audit
    WHERE site = $1 AND at >= $2 AND at < $3 AND (at, id) < ($4, $5)
        AND ($6::uuid IS NULL OR actor = $6) AND ($7::text IS NULL OR actor_name = $7)
        AND ($8::text IS NULL OR action = $8) AND ($9::text IS NULL OR subject = $9)
    ORDER BY at DESC, id DESC LIMIT $10";

impl PostgresDesk {
    pub(super) async fn insert_audit_entry(&self, entry: AuditEntry) -> Result<(), DeskStoreError> {
        let author = &entry.author;
        let params: QueryParams<'_> = &[
            &entry.id.as_uuid(),
            &entry.site.as_str(),
            &author.at.as_millis().cast_signed(),
            &author.id.as_uuid(),
            &&*author.name,
            &role_name(author.role),
            &entry.action.as_str(),
            &entry.subject,
            &entry.details,
            &&*author.network_address,
        ];
        match self.pool.query_rows(INSERT_AUDIT_ENTRY, params).await {
            Ok(_) => Ok(()),
            // The entry may be stored already: by an earlier call, or by this one if its answer was
            // lost.
            Err(
                failure @ (StatementError::OutcomeUnknown(_) | StatementError::AlreadyExists(_)),
            ) => {
                let stored = self.query_row(SELECT_AUDIT_ENTRY, &[&entry.id.as_uuid()]).await?;
                let stored = stored.as_ref().map(audit_entry_from_row).transpose()?;
                if stored == Some(entry) {
                    Ok(())
                } else {
                    Err(map_constraint_violation(failure, "audit id"))
                }
            }
            Err(failure) => Err(map_constraint_violation(failure, "audit id")),
        }
    }

    pub(super) async fn select_audit_entries(
        &self,
        query: &AuditQuery,
    ) -> Result<Vec<AuditEntry>, DeskStoreError> {
        let millis_or = |bound: Option<Timestamp>, default_ms: i64| {
            bound.map_or(default_ms, |at| i64::try_from(at.as_millis()).unwrap_or(i64::MAX))
        };
        let (id, name) = match &query.actor {
            None => (None, None),
            Some(AuditActorFilter::ById(id)) => (Some(id.as_uuid()), None),
            Some(AuditActorFilter::ByName(name)) => (None, Some(name.as_str())),
        };
        let subject = query.subject.as_deref();
        if [name, subject].into_iter().flatten().any(|text| !has_no_nul(text)) {
            return Ok(Vec::new());
        }
        let before_id = query.before.map_or(Uuid::max(), |position| position.id.as_uuid());
        let params: QueryParams<'_> = &[
            &query.site.as_str(),
            &millis_or(query.from, 0),
            &millis_or(query.to, i64::MAX),
            &millis_or(query.before.map(|position| position.at), i64::MAX),
            &before_id,
            &id,
            &name,
            &query.action.as_ref().map(AuditAction::as_str),
            &subject,
            &i64::from(query.limit),
        ];
        let rows = self
            .audit_reader_pool
            .query_rows(SELECT_AUDIT_ENTRIES, params)
            .await
            .map_err(statement_error_to_desk_error)?;
        rows.iter().map(audit_entry_from_row).collect()
    }
}

fn audit_entry_from_row(row: &Row) -> Result<AuditEntry, DeskStoreError> {
    let text_column = |column: usize| row.get::<_, &str>(column);
    Ok(AuditEntry {
        id: AuditId::from_uuid(row.get(0)),
        site: text_column(1).parse().map_err(damaged_error)?,
        author: AuditAuthor {
            at: Timestamp::from_millis(row.get::<_, i64>(2).cast_unsigned()),
            id: AgentId::from_uuid(row.get(3)),
            name: text_column(4).into(),
            role: role_from_name(text_column(5)),
            network_address: text_column(9).into(),
        },
        action: text_column(6).parse().map_err(damaged_error)?,
        subject: text_column(7).to_owned(),
        details: text_column(8).to_owned(),
    })
}
