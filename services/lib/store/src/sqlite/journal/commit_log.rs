//! The commit log on SQLite. There is only one writer, so the log has only one track.
//!
//! The writer adds a group's records to the tail just after their commit. In between, the file
//! already has the group's row, but nobody can read its events yet. Readers therefore end at the
//! row that the tail names.

use crate::log_rows::{
    MAX_TRACK_BYTES, MAX_TRACK_ROWS, TrackExcerpt, build_log_page, mark_from_columns,
};
use frontdesk_conversation::commit_log::{LogMark, LogPage, LogPosition};
use rusqlite::{Connection, OptionalExtension as _, Row, params};
use std::time::Duration;

const ONLY_TRACK: u16 = 0;
/// The file never loses a commit while the process that reads it goes on.
const DATABASE_RUN: u64 = 0;
/// Appends wait for one step of trimming, which overwrites about 1 MiB at full load.
const MAX_TRIMMED_ROWS: i64 = 128;

/// SQLite gives the row the highest number plus one, and trimming never deletes the last row.
const INSERT_ROW: &str = "INSERT INTO commit_log (token, written_at, entries)
    VALUES (random() & 0xFFFFFFFFFFFFF, unixepoch(), ?1)";
const SELECT_LAST_NUMBER: &str = "SELECT coalesce(max(number), 0) FROM commit_log";
const SELECT_MARK: &str = "SELECT number, token FROM commit_log WHERE number = ?1";
const SELECT_FOLLOWING_ROWS: &str = "SELECT number, token, entries FROM commit_log
    WHERE number > ?1 AND number <= ?2 ORDER BY number LIMIT ?3";
const SELECT_FIRST_KEPT_NUMBER: &str = "SELECT max(number)
    FROM (SELECT number, written_at FROM commit_log ORDER BY number LIMIT ?2 OFFSET 1)
    WHERE abs(unixepoch() - written_at) >= ?1";
const DELETE_EARLIER_ROWS: &str = "DELETE FROM commit_log WHERE number < ?1";

/// Returns the number of the new row.
pub(super) fn insert_log_row(connection: &Connection, entries: &[u8]) -> rusqlite::Result<i64> {
    connection.prepare_cached(INSERT_ROW)?.insert([entries])
}

/// 0 if the log is empty.
pub(super) fn load_last_log_number(connection: &Connection) -> rusqlite::Result<i64> {
    connection.query_row(SELECT_LAST_NUMBER, [], |row| row.get(0))
}

pub(super) fn read_log_page(
    connection: &mut Connection,
    after: &LogPosition,
    last_number: i64,
) -> rusqlite::Result<LogPage> {
    let snapshot = connection.transaction()?;
    let Some(last_row) = find_mark(&snapshot, last_number)? else {
        return Ok(build_log_page(after, &[], DATABASE_RUN));
    };

    let marked_number = after.0.get(&ONLY_TRACK).map_or(0, |mark| mark.number.cast_signed());
    let marked_token = find_mark(&snapshot, marked_number)?.map(|mark| mark.token);
    let following_rows = read_following_rows(&snapshot, marked_number, last_number)?;
    let track = TrackExcerpt { track: ONLY_TRACK, last_row, marked_token, following_rows };
    Ok(build_log_page(after, &[track], DATABASE_RUN))
}

fn read_following_rows(
    connection: &Connection,
    marked_number: i64,
    last_number: i64,
) -> rusqlite::Result<Vec<(LogMark, Vec<u8>)>> {
    let mut select = connection.prepare_cached(SELECT_FOLLOWING_ROWS)?;
    let mut rows = select.query(params![marked_number, last_number, MAX_TRACK_ROWS])?;

    let mut following_rows = Vec::new();
    let mut bytes = 0;
    while bytes < MAX_TRACK_BYTES as usize
        && let Some(row) = rows.next()?
    {
        let entries: Vec<u8> = row.get(2)?;
        bytes += entries.len();
        following_rows.push((mark_from_row(row)?, entries));
    }
    Ok(following_rows)
}

fn find_mark(connection: &Connection, number: i64) -> rusqlite::Result<Option<LogMark>> {
    connection.prepare_cached(SELECT_MARK)?.query_row([number], mark_from_row).optional()
}

fn mark_from_row(row: &Row<'_>) -> rusqlite::Result<LogMark> {
    Ok(mark_from_columns(row.get(0)?, row.get(1)?))
}

/// The row before which the next step of trimming ends. `None` if there is nothing to delete.
pub(super) fn find_first_kept_number(
    connection: &Connection,
    age: Duration,
) -> rusqlite::Result<Option<i64>> {
    let values = [age.as_secs().cast_signed(), MAX_TRIMMED_ROWS];
    connection.prepare_cached(SELECT_FIRST_KEPT_NUMBER)?.query_row(values, |row| row.get(0))
}

pub(super) fn delete_rows_before(connection: &Connection, number: i64) -> rusqlite::Result<()> {
    connection.prepare_cached(DELETE_EARLIER_ROWS)?.execute([number]).map(drop)
}
