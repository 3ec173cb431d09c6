//! Reads and trims the commit log. The function `append_group` writes it.
//!
//! Until a vacuum, the index still has the trimmed rows at the beginning of each track. The reads
//! therefore approach a track only from its end or by a number, so that they never pass over those.

use crate::log_rows::{
    MAX_TRACK_BYTES, MAX_TRACK_ROWS, TrackExcerpt, build_log_page, mark_from_columns,
};
use crate::postgres::connection_pool::PostgresPool;
use crate::postgres::error::StatementError;
use frontdesk_conversation::commit_log::{LogPage, LogPosition};
use std::time::Duration;
use tokio_postgres::Row;

/// One step of trimming deletes a few megabytes of each track at most, and no append waits for it.
const MAX_TRIMMED_ROWS: i64 = 1_024;

/// `ends` steps from the last row of one track to that of the next lower one. Each track is joined
/// with the rows after its number in `$2`, at most `$3` rows and about `$4` bytes. An empty log
/// gives one row that has only the start of the server.
const SELECT_LOG_PAGE: &str = "WITH RECURSIVE ends AS (
        (SELECT track, number, token FROM commit_log ORDER BY track DESC, number DESC LIMIT 1)
        UNION ALL
        SELECT lower_end.* FROM ends, LATERAL (SELECT track, number, token FROM commit_log
            WHERE track < ends.track ORDER BY track DESC, number DESC LIMIT 1) AS lower_end),
    tracks AS MATERIALIZED (
        SELECT ends.*, coalesce(p.number, 0) AS marked_number,
            (SELECT token FROM commit_log WHERE track = p.track AND number = p.number)
                AS marked_token
        FROM ends LEFT JOIN unnest($1::smallint[], $2::bigint[]) AS p (track, number) USING (track))
    SELECT server.run, t.track, t.number, t.token, t.marked_token, f.number, f.token, f.entries
    FROM (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint AS run) server
    LEFT JOIN tracks t ON true
    LEFT JOIN LATERAL (SELECT number, token, entries,
            sum(length(entries)) OVER (ORDER BY number ROWS UNBOUNDED PRECEDING) - length(entries)
                AS earlier_bytes
        FROM commit_log WHERE track = t.track AND number > t.marked_number
            AND number <= least(t.marked_number, t.number) + $3::bigint
    ) AS f ON f.earlier_bytes < $4::bigint";
/// Looks at the first `$2` rows of each track. Processes that trim at the same time lock the rows
/// in the order of their places, and all but the first then find them gone.
const DELETE_OLDEST_ROWS: &str = "WITH deleted AS (
        DELETE FROM commit_log WHERE ctid = ANY(ARRAY(
            SELECT place FROM generate_series(0, (SELECT max(track) FROM commit_log)) AS t (track),
            LATERAL (SELECT place, number,
                    max(number) FILTER (WHERE age >= $1::bigint) OVER () AS kept
                FROM (SELECT ctid AS place, number,
                        abs(extract(epoch FROM now())::bigint - written_at) AS age
                    FROM commit_log WHERE track = t.track ORDER BY number LIMIT $2::bigint
                ) AS oldest) AS candidates
            WHERE number < kept))
        RETURNING 1)
    SELECT count(*) > 0 FROM deleted";

pub(super) async fn read_commit_log(
    pool: &PostgresPool,
    after: &LogPosition,
) -> Result<LogPage, StatementError> {
    let marked_tracks: Vec<i16> = after.0.keys().map(|track| track.cast_signed()).collect();
    let numbers: Vec<i64> = after.0.values().map(|mark| mark.number.cast_signed()).collect();
    let max_rows = i64::from(MAX_TRACK_ROWS);
    let max_bytes = i64::from(MAX_TRACK_BYTES);
    let mut rows = pool
        .query_rows(SELECT_LOG_PAGE, &[&marked_tracks, &numbers, &max_rows, &max_bytes])
        .await?;
    let database_run = rows.first().map_or(0, |row| row.get::<_, i64>(0).cast_unsigned());

    // The server would have to copy the entries to sort them.
    let track_of = |row: &Row| row.get::<_, Option<i16>>(1);
    rows.sort_by_key(|row| (track_of(row), row.get::<_, Option<i64>>(5)));
    let tracks = rows.chunk_by(|a, b| track_of(a) == track_of(b)).filter_map(excerpt_from_rows);
    Ok(build_log_page(after, &Vec::from_iter(tracks), database_run))
}

/// `None` for the row that stands for an empty log.
fn excerpt_from_rows(rows: &[Row]) -> Option<TrackExcerpt> {
    let following_row = |row: &Row| {
        let number = row.get::<_, Option<i64>>(5)?;
        Some((mark_from_columns(number, row.get(6)), row.get::<_, Vec<u8>>(7)))
    };
    let first = rows.first()?;
    let track = first.get::<_, Option<i16>>(1)?.cast_unsigned();
    Some(TrackExcerpt {
        track,
        last_row: mark_from_columns(first.get(2), first.get(3)),
        marked_token: first.get::<_, Option<i64>>(4).map(i64::cast_unsigned),
        following_rows: rows.iter().filter_map(following_row).collect(),
    })
}

pub(super) async fn trim_commit_log(
    pool: &PostgresPool,
    age: Duration,
) -> Result<bool, StatementError> {
    let seconds = age.as_secs().cast_signed();
    let result = pool.query_row(DELETE_OLDEST_ROWS, &[&seconds, &MAX_TRIMMED_ROWS]).await?;
    Ok(result.is_some_and(|row| row.get(0)))
}
