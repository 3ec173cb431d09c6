//! Returns free pages to the file system, in small steps and only while nobody writes. A journal
//! that is never quiet reuses these pages for new records.

use rusqlite::Connection;
use std::time::Duration;

/// The time without writes after which the file begins to shrink.
const QUIET_PERIOD: Duration = Duration::from_secs(1);
/// Free pages that stay: 32 MiB, which the `recent` tables will need again.
const RESERVED_FREE_PAGES: i64 = 8 * 1024;
/// One step returns 256 KiB.
const RETURN_FREE_PAGES: &str = "PRAGMA incremental_vacuum(64)";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FileShrinking {
    /// The file has few free pages.
    Done,
    WaitsForQuiet,
    Running,
}

impl FileShrinking {
    /// How long the writer must be without jobs before the next step.
    pub(super) fn delay_of_next_step(self) -> Option<Duration> {
        match self {
            Self::Done => None,
            Self::WaitsForQuiet => Some(QUIET_PERIOD),
            Self::Running => Some(Duration::ZERO),
        }
    }

    pub(super) fn pause_for_jobs(&mut self) {
        if *self == Self::Running {
            *self = Self::WaitsForQuiet;
        }
    }

    pub(super) fn run_next_step(&mut self, connection: &Connection) {
        *self = return_some_free_pages(connection).unwrap_or_else(|error| {
            tracing::warn!(
                event = "journal.shrinking_failed",
                %error,
                "failed to shrink the journal's file, new messages will use its free space"
            );
            Self::Done
        });
    }
}

fn return_some_free_pages(connection: &Connection) -> rusqlite::Result<FileShrinking> {
    let count_free_pages =
        || connection.pragma_query_value(None, "freelist_count", |row| row.get::<_, i64>(0));
    let free_pages = count_free_pages()?;
    if free_pages <= RESERVED_FREE_PAGES {
        return Ok(FileShrinking::Done);
    }
    // Each row of the answer stands for one page.
    connection.prepare(RETURN_FREE_PAGES)?.query_map([], |_| Ok(()))?.try_for_each(|row| row)?;
    let has_shrunk = count_free_pages()? < free_pages;
    Ok(if has_shrunk { FileShrinking::Running } else { FileShrinking::Done })
}
