//! The table of the audit log. Entries are added and read, never changed.

use crate::shared::store::DeskStore;
use frontdesk_core::ids::AuditId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{AuditActorFilter, AuditAuthor, AuditEntry, AuditQuery};
use frontdesk_desk_store::desk::{DeskStoreError, Row, Statement, StoreResult, as_name};
use frontdesk_desk_store::sql;
use uuid::Uuid;

const COLUMNS: &str =
    "id, site, at, actor, actor_name, actor_role, network_address, action, subject, details";
const END_OF_TIME: Timestamp = Timestamp::from_millis(u64::MAX);
const ENTRIES_PER_TRANSACTION: usize = 200;

impl DeskStore {
    /// Adding the same entry again changes nothing.
    pub(crate) async fn add_audit_entry(&self, entry: AuditEntry) -> StoreResult<()> {
        let insert = add_audit_entry_statement(&entry);
        // Such an entry repeats often, and PostgreSQL would log each failed insert.
        let insert =
            if entry.is_for_first_time() { insert } else { insert.or_missing("free audit id") };
        let Err(error) = self.execute(insert).await else { return Ok(()) };

        // An earlier call may have stored the entry, or this one if its answer was lost.
        match self.find_audit_entry(entry.id).await? {
            Some(stored) if stored == entry || entry.is_for_first_time() => Ok(()),
            Some(_) => Err(DeskStoreError::Taken("audit id")),
            None => Err(error),
        }
    }

    pub(crate) async fn add_new_audit_entries(&self, entries: &[AuditEntry]) -> StoreResult<()> {
        for batch in entries.chunks(ENTRIES_PER_TRANSACTION) {
            self.transaction(batch.iter().map(add_audit_entry_statement).collect()).await?;
        }
        Ok(())
    }

    async fn find_audit_entry(&self, id: AuditId) -> StoreResult<Option<AuditEntry>> {
        let select = sql!("SELECT {COLUMNS} FROM audit WHERE id = $1", id);
        self.fetch_optional(select, read_entry).await
    }

    pub(crate) async fn list_audit_entries(
        &self,
        query: AuditQuery,
    ) -> StoreResult<Vec<AuditEntry>> {
        let (actor_id, actor_name) = match query.actor {
            None => (None, None),
            Some(AuditActorFilter::ById(id)) => (Some(id), None),
            Some(AuditActorFilter::ByName(name)) => (None, Some(name)),
        };
        let select = sql!(
            "SELECT {COLUMNS} FROM audit
            WHERE site = $1 AND at >= $2 AND at < $3 AND (at, id) < ($4, $5)
                AND ($6::uuid IS NULL OR actor = $6) AND ($7::text IS NULL OR actor_name = $7)
                AND ($8::text IS NULL OR action = $8) AND ($9::text IS NULL OR subject = $9)
            ORDER BY at DESC, id DESC LIMIT $10",
            query.site,
            query.from.unwrap_or(Timestamp::ZERO),
            query.to.unwrap_or(END_OF_TIME),
            query.before.map_or(END_OF_TIME, |position| position.at),
            query.before.map_or(Uuid::max(), |position| position.id.as_uuid()),
            actor_id,
            actor_name,
            query.action.as_ref().map(as_name),
            query.subject,
            query.limit,
        );
        self.fetch_all(select.long_read(), read_entry).await
    }
}

pub(crate) fn add_audit_entry_statement(entry: &AuditEntry) -> Statement {
    // SQLite's trigger would fail the insert of an id that exists.
    sql!(
        "INSERT INTO audit ({COLUMNS}) SELECT $1, $2, $3, $4, $5, $6, $7, $8, $9, $10
        WHERE NOT EXISTS (SELECT 1 FROM audit WHERE id = $11)",
        entry.id,
        entry.site,
        entry.author.at,
        entry.author.id,
        entry.author.name,
        as_name(&entry.author.role),
        entry.author.network_address,
        as_name(&entry.action),
        entry.subject,
        entry.details,
        entry.id,
    )
}

fn read_entry(row: &mut Row) -> StoreResult<AuditEntry> {
    Ok(AuditEntry {
        id: row.read()?,
        site: row.read()?,
        author: AuditAuthor {
            at: row.read()?,
            id: row.read()?,
            name: row.read()?,
            role: row.read_name()?,
            network_address: row.read()?,
        },
        action: row.read_name()?,
        subject: row.read()?,
        details: row.read()?,
    })
}
