//! Finds the rows in SQLite for each table in PostgreSQL. A table is copied as it is, unless this
//! file names it.

use super::MoveError;
use super::moved_part::MovedPart;
use super::table_copy::TableCopy;
use crate::desk::list_tables_of_schemas;
use frontdesk_core::ids::Seq;
use frontdesk_store::postgres::connection_pool::PostgresConnection;
use frontdesk_store::postgres::journal::event_rows::{KeyHash, pack_event_rows};
use frontdesk_store::postgres::journal::key_index::LAST_EARLY_SEQ;
use frontdesk_store::sqlite::{JOURNAL_SCHEMAS, RECORD_TABLES, RecordScan, count_events};
use rusqlite::Connection;
use rusqlite::types::ValueRef::{Blob, Integer};

const COUNT_EVENTS: &str = "SELECT coalesce(sum(seq - first_seq + 1), 0) || ' events' FROM events";

pub(super) async fn copy_desk_table(
    source: &Connection,
    target: &PostgresConnection,
    table: &str,
) -> Result<MovedPart, MoveError> {
    let rows = match table {
        // A cluster makes no backups, so the next one would be overdue for ever.
        "health_entries" => "(SELECT * FROM health_entries WHERE kind <> 'backup')",
        table => table,
    };
    copy_rows(source, rows, target, table).await
}

pub(super) async fn copy_search_index(
    source: &Connection,
    target: &PostgresConnection,
    report: &dyn Fn(MovedPart),
) -> Result<(), MoveError> {
    let entries = "(SELECT *, position AS place FROM entries)";
    report(copy_rows(source, entries, target, "search_entries").await?);
    report(copy_rows(source, "indexed_sites", target, "search_sites").await?);
    Ok(())
}

pub(super) async fn copy_journal(
    source: &Connection,
    target: &PostgresConnection,
    report: &dyn Fn(MovedPart),
) -> Result<(), MoveError> {
    for table in list_tables_of_schemas(JOURNAL_SCHEMAS)? {
        let rows = match table.name.as_str() {
            // Epochs are positions in the Raft log, and the cluster begins a new one.
            "shards" => continue,
            name if RECORD_TABLES.contains(&name) => continue,
            // With the same numbers and tokens, the courier's stored position stays valid.
            "commit_log" => "(SELECT *, 0 AS track FROM commit_log)".to_owned(),
            "conversations" => "(SELECT *, id AS shard FROM conversations)".to_owned(),
            name => format!("(SELECT *, conversation AS shard FROM {name})"),
        };
        report(copy_rows(source, &rows, target, &table.name).await?);
    }
    report(copy_events(source, target).await?);
    report(copy_late_keys(source, target).await?);
    Ok(())
}

/// `source_rows` is a table or a subquery with all columns of `table`.
async fn copy_rows(
    source: &Connection,
    source_rows: &str,
    target: &PostgresConnection,
    table: &str,
) -> Result<MovedPart, MoveError> {
    let mut copy = TableCopy::begin(target, table).await?;
    let columns: Vec<String> = copy.column_names().map(|name| format!("`{name}`")).collect();
    let mut select =
        source.prepare(&format!("SELECT {} FROM {source_rows}", columns.join(", ")))?;

    let mut rows = select.query([])?;
    while let Some(row) = rows.next()? {
        copy.add_row(|index| row.get_ref(index).ok()).await?;
    }
    copy.commit_and_compare().await
}

async fn copy_events(
    source: &Connection,
    target: &PostgresConnection,
) -> Result<MovedPart, MoveError> {
    let mut copy = TableCopy::begin(target, "events").await?;
    let mut scan = RecordScan::new(source)?;
    for run in scan.read_records_after(Seq::ZERO)? {
        let (conversation, records) = run?;
        let id = Blob(conversation.as_bytes());
        for row in pack_event_rows(records.iter()) {
            let values = [
                id,
                Integer(row.first_seq.get().into()),
                Integer(row.last_seq.get().into()),
                id,
                Integer(row.has_public_record.into()),
                Blob(&row.key_hashes),
                Blob(&row.packed_records),
            ];
            copy.add_row(|index| values.get(index).copied()).await?;
        }
    }
    let rows = copy.commit_and_compare().await?;

    // The events are packed anew, so the checksum of their rows would miss a skipped one.
    let count = count_events(source)?;
    let expected = format!("{count} events");
    let found = target.query_text_unprepared(COUNT_EVENTS).await?;
    if found != expected {
        return Err(MoveError::CopyDiffers { part: "the journal".into(), expected, found });
    }
    Ok(MovedPart { count, copied: if rows.copied > 0 { count } else { 0 }, ..rows })
}

async fn copy_late_keys(
    source: &Connection,
    target: &PostgresConnection,
) -> Result<MovedPart, MoveError> {
    let mut copy = TableCopy::begin(target, "late_keys").await?;
    let mut scan = RecordScan::new(source)?;
    for run in scan.read_records_after(LAST_EARLY_SEQ)? {
        let (conversation, records) = run?;
        let id = Blob(conversation.as_bytes());
        for record in records {
            let Some(hash) = record.dedup_key.as_ref().map(KeyHash::of_key) else { continue };
            let values = [id, Integer(record.seq.get().into()), id, Blob(hash.as_bytes())];
            copy.add_row(|index| values.get(index).copied()).await?;
        }
    }
    copy.commit_and_compare().await
}
