//! Copies the log into the file on a separate thread, while the writer continues. The writer copies
//! the last part when it is small. The log can only be used from its start again when all of it is
//! copied and nobody appends to it.

use frontdesk_telemetry::metric_catalog;
use parking_lot::{Condvar, Mutex};
use rusqlite::Connection;
use rusqlite::hooks::Wal;
use std::ffi::c_int;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

/// When to make checkpoints, in pages of the log.
#[derive(Debug, Clone, Copy)]
pub(super) struct CheckpointLimits {
    /// A checkpoint begins at this size. A page that many groups have written until then is copied
    /// only once.
    pub(super) start_at_pages: u32,
    /// The writer copies the rest when so few are left. This takes it some milliseconds.
    pub(super) max_remaining_pages: u32,
    /// The writer waits for the thread at this size.
    pub(super) writer_waits_at_pages: u32,
}

/// 4 MiB, 256 KiB and 128 MiB of log. Commits wait while the disk syncs what a checkpoint has copied.
pub(super) const CHECKPOINT_LIMITS: CheckpointLimits = CheckpointLimits {
    start_at_pages: 1024,
    max_remaining_pages: 64,
    writer_waits_at_pages: 32 * 1024,
};

/// How often the thread copies the log for one checkpoint. During a pass, the log grows by about a
/// tenth of the amount that the pass copies.
const MAX_COPY_PASSES: usize = 4;
/// 1 MiB. An erasure waits for a moment with so few pages left to copy.
const MAX_PAGES_BEFORE_TRUNCATION: i64 = 256;
/// How often a writer without jobs looks whether it must end a checkpoint.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CheckpointPhase {
    Idle,
    /// The thread copies the log, or is about to.
    Copying,
    /// The writer must copy the rest.
    WriterMustFinish,
    /// The journal is closing.
    JournalClosing,
}

#[derive(Debug)]
struct SharedCheckpointState {
    phase: Mutex<CheckpointPhase>,
    phase_changed: Condvar,
    /// Pages of the log after the last commit.
    wal_pages: AtomicU32,
    limits: CheckpointLimits,
}

impl SharedCheckpointState {
    fn wait_while_in_phase(&self, unwanted: CheckpointPhase) -> CheckpointPhase {
        let mut phase = self.phase.lock();
        self.phase_changed.wait_while(&mut phase, |phase| *phase == unwanted);
        *phase
    }

    /// Does nothing if the journal is closing.
    fn set_phase(&self, new_phase: CheckpointPhase) {
        let mut phase = self.phase.lock();
        if *phase != CheckpointPhase::JournalClosing {
            *phase = new_phase;
        }
        drop(phase);
        self.phase_changed.notify_all();
    }
}

/// Owns the thread, which ends when this is dropped.
#[derive(Debug)]
pub(super) struct CheckpointThread {
    shared: Arc<SharedCheckpointState>,
    thread: Option<JoinHandle<()>>,
}

/// The writer's side of checkpoints.
#[derive(Debug)]
pub(super) struct CheckpointScheduler {
    shared: Arc<SharedCheckpointState>,
    /// Pages at which the next checkpoint begins. Higher after a failure.
    start_at_pages: u32,
}

/// Starts the thread with a connection of its own. It follows the commits of `writer_connection`.
pub(super) fn start_checkpoint_thread(
    thread_connection: Connection,
    writer_connection: &mut Connection,
    limits: CheckpointLimits,
) -> std::io::Result<(CheckpointThread, CheckpointScheduler)> {
    let phase = Mutex::new(CheckpointPhase::Idle);
    let phase_changed = Condvar::new();
    let wal_pages = AtomicU32::new(0);
    let shared = Arc::new(SharedCheckpointState { phase, phase_changed, wal_pages, limits });
    let shared_with_hook = shared.clone();
    let store_wal_pages = move |_: &mut Wal, pages: c_int| {
        shared_with_hook.wal_pages.store(pages.unsigned_abs(), Ordering::Relaxed);
        Ok(())
    };
    writer_connection.wal_hook(Some(store_wal_pages)).map_err(std::io::Error::other)?;

    let scheduler =
        CheckpointScheduler { shared: shared.clone(), start_at_pages: limits.start_at_pages };
    let shared_with_thread = shared.clone();
    let thread =
        std::thread::Builder::new().name("journal-checkpoint".into()).spawn(move || {
            run_checkpoint_thread(&shared_with_thread, || {
                copy_most_of_wal(&shared_with_thread, &thread_connection);
            });
        })?;
    Ok((CheckpointThread { shared, thread: Some(thread) }, scheduler))
}

impl Drop for CheckpointThread {
    fn drop(&mut self) {
        self.shared.set_phase(CheckpointPhase::JournalClosing);
        if let Some(thread) = self.thread.take() {
            // It catches its panics.
            let _ = thread.join();
        }
    }
}

impl CheckpointScheduler {
    /// Begins a checkpoint although the log is small.
    pub(super) fn begin_checkpoint(&self) {
        let phase = *self.shared.phase.lock();
        if phase == CheckpointPhase::Idle {
            self.shared.set_phase(CheckpointPhase::Copying);
        }
    }

    /// Whether the thread is copying, and much may be left.
    pub(super) fn is_copying(&self) -> bool {
        *self.shared.phase.lock() == CheckpointPhase::Copying
    }

    /// When `checkpoint_if_due` must be called although nothing is committed. The thread may have
    /// missed the last commits, and the file shrinks only when the whole log is copied.
    pub(super) fn delay_of_next_check(&self) -> Option<Duration> {
        (*self.shared.phase.lock() != CheckpointPhase::Idle).then_some(IDLE_CHECK_INTERVAL)
    }

    /// Must be called after each commit, once its callers are answered. Begins or ends a checkpoint
    /// if it is time.
    pub(super) fn checkpoint_if_due(&mut self, connection: &Connection) {
        let pages = self.shared.wal_pages.load(Ordering::Relaxed);
        let mut phase = *self.shared.phase.lock();
        if phase == CheckpointPhase::Idle && pages >= self.start_at_pages {
            phase = CheckpointPhase::Copying;
            self.shared.set_phase(phase);
        }
        if phase == CheckpointPhase::Copying && pages >= self.shared.limits.writer_waits_at_pages {
            phase = self.shared.wait_while_in_phase(CheckpointPhase::Copying);
        }
        if phase == CheckpointPhase::WriterMustFinish {
            self.start_at_pages = self.shared.limits.start_at_pages;
            if run_passive_checkpoint(connection).is_none_or(|left| left > 0) {
                // A reader still needs the log, or the disk is full. Do not try again with every
                // commit.
                self.start_at_pages = self
                    .start_at_pages
                    .max(pages.saturating_add(self.shared.limits.max_remaining_pages));
            }
            self.shared.set_phase(CheckpointPhase::Idle);
        }
    }
}

fn run_checkpoint_thread(shared: &SharedCheckpointState, copy_wal: impl Fn()) {
    let mut phase = CheckpointPhase::Idle;
    loop {
        phase = shared.wait_while_in_phase(phase);
        match phase {
            CheckpointPhase::JournalClosing => return,
            CheckpointPhase::Copying => {
                // The writer waits for the end of this phase, so a panic must not end the thread.
                // The panic hook has logged it, and the writer copies the rest.
                let _ = catch_unwind(AssertUnwindSafe(&copy_wal));
                phase = CheckpointPhase::WriterMustFinish;
                shared.set_phase(phase);
            }
            CheckpointPhase::Idle | CheckpointPhase::WriterMustFinish => {}
        }
    }
}

/// Copies until little is left.
fn copy_most_of_wal(shared: &SharedCheckpointState, connection: &Connection) {
    for _ in 0..MAX_COPY_PASSES {
        let pages_before = shared.wal_pages.load(Ordering::Relaxed);
        if run_passive_checkpoint(connection).is_none() {
            return;
        }
        let written = shared.wal_pages.load(Ordering::Relaxed).saturating_sub(pages_before);
        if written <= shared.limits.max_remaining_pages {
            return;
        }
    }
}

/// Copies everything that is committed. Returns the number of pages that could not be copied.
/// Blocks neither the writer nor readers.
fn run_passive_checkpoint(connection: &Connection) -> Option<i64> {
    let checkpoint = connection
        .prepare_cached("PRAGMA wal_checkpoint(PASSIVE)")
        .and_then(|mut statement| statement.query_row([], |row| Ok((row.get(1)?, row.get(2)?))));
    match checkpoint {
        Ok((pages, copied)) => {
            let pages: i64 = pages;
            let copied: i64 = copied;
            Some(pages - copied)
        }
        Err(error) => {
            metric_catalog::JOURNAL_CHECKPOINT_FAILURES.increment(1);
            tracing::warn!(
                event = "journal.checkpoint_failed",
                %error,
                "failed to checkpoint journal, its write-ahead log grows until a retry succeeds"
            );
            None
        }
    }
}

/// Copies the log on a reader's connection. Returns whether so little is left that the writer can
/// truncate the log in a moment.
pub(super) fn copy_wal_before_truncation(connection: &Connection) -> rusqlite::Result<bool> {
    let copy_wal = || {
        connection.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |row| {
            let is_busy: bool = row.get(0)?;
            let pages: i64 = row.get(1)?;
            let copied: i64 = row.get(2)?;
            Ok(!is_busy && pages - copied <= MAX_PAGES_BEFORE_TRUNCATION)
        })
    };
    // The second pass copies what was written during the first.
    Ok(copy_wal()? && copy_wal()?)
}

/// Copies the whole log and empties it. Nobody else may use the file.
pub(super) fn checkpoint_and_truncate(connection: &Connection) -> rusqlite::Result<()> {
    connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(()))
}

#[cfg(test)]
mod tests {
    use super::super::schema::JOURNAL_FORMAT;
    use super::*;
    use crate::sqlite::database_file::{
        open_checkpoint_connection, open_reader_connection, open_writer_connection,
    };
    use std::path::{Path, PathBuf};
    use tempfile::TempDir;

    const SMALL_LIMITS: CheckpointLimits =
        CheckpointLimits { start_at_pages: 20, max_remaining_pages: 4, writer_waits_at_pages: 60 };
    /// Bytes of a page in the log, with its header.
    const WAL_FRAME_BYTES: u64 = 4096 + 24;

    struct CheckpointFixture {
        _checkpointer: CheckpointThread,
        scheduler: CheckpointScheduler,
        writer: Connection,
        path: PathBuf,
        _temp: TempDir,
    }

    impl CheckpointFixture {
        fn new() -> Self {
            let temp = tempfile::tempdir().unwrap();
            let path = temp.path().join("journal.db");
            let mut writer = open_writer_connection(&path, &JOURNAL_FORMAT).unwrap();
            checkpoint_and_truncate(&writer).unwrap();
            let thread_connection = open_checkpoint_connection(&path).unwrap();
            let (checkpointer, scheduler) =
                start_checkpoint_thread(thread_connection, &mut writer, SMALL_LIMITS).unwrap();
            Self { _checkpointer: checkpointer, scheduler, writer, path, _temp: temp }
        }

        /// Each commit writes about four pages.
        fn commit(&mut self, commits: usize) {
            for _ in 0..commits {
                let insert = "INSERT INTO recent_0 (records) VALUES (zeroblob(8192))";
                self.writer.execute(insert, []).unwrap();
                self.scheduler.checkpoint_if_due(&self.writer);
            }
        }

        fn wal_pages(&self) -> u64 {
            wal_bytes(&self.path) / WAL_FRAME_BYTES
        }
    }

    fn wal_bytes(path: &Path) -> u64 {
        let wal = path.with_extension("db-wal");
        std::fs::metadata(wal).unwrap().len()
    }

    fn count_rows(connection: &Connection) -> i64 {
        connection.query_row("SELECT count(*) FROM recent_0", [], |row| row.get(0)).unwrap()
    }

    #[test]
    fn wal_stays_small_under_many_commits() {
        let mut fixture = CheckpointFixture::new();
        fixture.commit(1_000);
        // A commit beyond the limit waits. A few may arrive while the rest is copied.
        let max_pages = u64::from(SMALL_LIMITS.writer_waits_at_pages + SMALL_LIMITS.start_at_pages);
        assert!(fixture.wal_pages() <= max_pages, "{} pages", fixture.wal_pages());
        assert_eq!(count_rows(&open_reader_connection(&fixture.path).unwrap()), 1_000);
    }

    #[test]
    fn panic_while_copying_does_not_block_writer() {
        let shared = SharedCheckpointState {
            phase: Mutex::new(CheckpointPhase::Idle),
            phase_changed: Condvar::new(),
            wal_pages: AtomicU32::new(0),
            limits: SMALL_LIMITS,
        };
        std::thread::scope(|scope| {
            scope.spawn(|| run_checkpoint_thread(&shared, || panic!("a bug")));
            for _ in 0..2 {
                shared.set_phase(CheckpointPhase::Copying);
                let phase = shared.wait_while_in_phase(CheckpointPhase::Copying);
                assert_eq!(phase, CheckpointPhase::WriterMustFinish);
            }
            shared.set_phase(CheckpointPhase::JournalClosing);
        });
    }

    #[test]
    fn long_read_blocks_no_commits_and_wal_is_reused() {
        let mut fixture = CheckpointFixture::new();
        fixture.commit(1);
        let reader = open_reader_connection(&fixture.path).unwrap();
        reader.execute_batch("BEGIN").unwrap();
        assert_eq!(count_rows(&reader), 1);
        fixture.commit(200);
        assert_eq!(count_rows(&reader), 1);
        let grown = wal_bytes(&fixture.path);
        assert!(grown > u64::from(SMALL_LIMITS.writer_waits_at_pages) * WAL_FRAME_BYTES, "{grown}");
        reader.execute_batch("COMMIT").unwrap();
        fixture.commit(1_000);
        assert!(wal_bytes(&fixture.path) < 2 * grown, "{}", wal_bytes(&fixture.path));
        assert_eq!(count_rows(&reader), 1_201);
    }
}
