//! The thread that owns the SQLite file. It writes all waiting changes in one transaction, so that
//! the number of fsyncs does not limit the number of appends. Changes are written in the order of
//! the calls.
//!
//! If the disk is full, the thread waits. The voter then pauses and recovers by itself instead of
//! stopping. Meanwhile its Raft state may stand still, so nobody must rely on it.

use super::sqlite_file::{RaftFile, StorageChange, is_temporary_error};
use crate::raft::types::{RaftEntry, RaftSnapshotMeta, SnapshotBytes, TypeConfig};
use frontdesk_runtime::supervision::spawn_vital_thread;
use frontdesk_telemetry::metric_catalog;
use openraft::storage::IOFlushed;
use parking_lot::Mutex;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot, watch};

/// Jobs that may wait. The consensus library submits a few at a time and then waits.
const MAX_QUEUED_JOBS: usize = 256;
/// Changes written in one transaction.
const MAX_CHANGES_PER_COMMIT: usize = 256;
/// Pause before a failed write is repeated.
const WRITE_RETRY_DELAY: Duration = Duration::from_millis(250);

/// The receiver that is notified when a change is on stable storage.
pub(super) enum WriteCallback {
    Flushed(IOFlushed<TypeConfig>),
    Reply(oneshot::Sender<io::Result<()>>),
}

impl WriteCallback {
    fn report_write_result(self, result: io::Result<()>) {
        match self {
            Self::Flushed(flushed) => flushed.io_completed(result),
            // Fails if the caller has given up, which is fine.
            Self::Reply(reply) => drop(reply.send(result)),
        }
    }
}

type FileReadJob = Box<dyn FnOnce(&RaftFile) + Send>;

enum StorageJob {
    WriteDurably(StorageChange, WriteCallback),
    /// A change that may be lost. It is written together with the next durable change.
    WriteLazily(StorageChange),
    Read(FileReadJob),
    Stop(oneshot::Sender<()>),
}

/// Sends jobs to the thread. The thread ends when the last handle is dropped.
#[derive(Clone)]
pub(crate) struct RaftFileWriter {
    executor: JobExecutor,
    /// `false` while a failed write is being repeated.
    can_write: watch::Sender<bool>,
}

/// Where jobs are carried out.
#[derive(Clone)]
enum JobExecutor {
    WriterThread(mpsc::Sender<StorageJob>),
    /// In the calling task, immediately.
    CallingTask(Arc<Mutex<RaftFile>>),
}

impl RaftFileWriter {
    pub(super) fn start_thread(file: RaftFile) -> io::Result<Self> {
        let (jobs, queue) = mpsc::channel(MAX_QUEUED_JOBS);
        let can_write = watch::Sender::new(true);
        let thread = RaftWriterThread {
            file,
            queue,
            lazy_changes: Vec::new(),
            can_write: can_write.clone(),
        };
        // Owned by its handles: the thread ends with the last of them, or at `stop`.
        spawn_vital_thread("raft-storage", move || thread.run_jobs())?;
        Ok(Self { executor: JobExecutor::WriterThread(jobs), can_write })
    }

    /// Works without a thread: each call carries out its own job.
    pub(super) fn without_thread(file: Arc<Mutex<RaftFile>>) -> Self {
        Self { executor: JobExecutor::CallingTask(file), can_write: watch::Sender::new(true) }
    }

    /// Whether the disk accepts writes.
    pub(crate) fn can_write(&self) -> bool {
        *self.can_write.borrow()
    }

    pub(crate) fn subscribe_can_write(&self) -> watch::Receiver<bool> {
        self.can_write.subscribe()
    }

    /// Queues entries. `flushed` is called when they are on stable storage.
    pub(super) async fn append_entries(
        &self,
        entries: Vec<(u64, Vec<u8>)>,
        flushed: IOFlushed<TypeConfig>,
    ) -> io::Result<()> {
        self.send_job(StorageJob::WriteDurably(
            StorageChange::Append(entries),
            WriteCallback::Flushed(flushed),
        ))
        .await
    }

    /// Writes a change and waits until it is on stable storage.
    pub(super) async fn write_durably(&self, change: StorageChange) -> io::Result<()> {
        let (done, written) = oneshot::channel();
        self.send_job(StorageJob::WriteDurably(change, WriteCallback::Reply(done))).await?;
        written.await.map_err(|_| thread_ended_error())?
    }

    /// Queues a change that may be lost in a crash.
    pub(super) async fn write_lazily(&self, change: StorageChange) -> io::Result<()> {
        self.send_job(StorageJob::WriteLazily(change)).await
    }

    /// Entries from `start` (inclusive) to `end` (exclusive), after all earlier calls have taken
    /// effect.
    pub(super) async fn read_entries(&self, start: u64, end: u64) -> io::Result<Vec<RaftEntry>> {
        self.run_read_job(move |file| file.read_entries(start, end)).await
    }

    pub(super) async fn read_snapshot(
        &self,
    ) -> io::Result<Option<(RaftSnapshotMeta, SnapshotBytes)>> {
        self.run_read_job(RaftFile::read_snapshot).await
    }

    /// Writes all waiting changes, closes the file and ends the thread.
    pub(crate) async fn stop(&self) {
        let (done, stopped) = oneshot::channel();
        if self.send_job(StorageJob::Stop(done)).await.is_ok() {
            // An error also means that the thread has ended.
            let _ = stopped.await;
        }
    }

    async fn run_read_job<T: Send + 'static>(
        &self,
        read: impl FnOnce(&RaftFile) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let (done, answer) = oneshot::channel();
        let job = StorageJob::Read(Box::new(move |file| {
            // Fails if the caller has given up, which is fine.
            let _ = done.send(read(file));
        }));
        self.send_job(job).await?;
        answer.await.map_err(|_| thread_ended_error())?
    }

    async fn send_job(&self, job: StorageJob) -> io::Result<()> {
        match &self.executor {
            JobExecutor::WriterThread(jobs) => {
                jobs.send(job).await.map_err(|_| thread_ended_error())
            }
            JobExecutor::CallingTask(file) => {
                run_job_now(&mut file.lock(), job);
                Ok(())
            }
        }
    }
}

/// Carries out a job immediately, without combining it with others.
fn run_job_now(file: &mut RaftFile, job: StorageJob) {
    match job {
        StorageJob::Read(read) => read(file),
        StorageJob::WriteLazily(change) => {
            // This change may be lost.
            let _ = file.commit_changes([change].iter());
        }
        StorageJob::WriteDurably(change, callback) => {
            callback.report_write_result(file.commit_changes([change].iter()))
        }
        StorageJob::Stop(stopped) => drop(stopped.send(())),
    }
}

fn thread_ended_error() -> io::Error {
    io::Error::new(io::ErrorKind::BrokenPipe, "the thread that writes the Raft log has ended")
}

struct RaftWriterThread {
    file: RaftFile,
    queue: mpsc::Receiver<StorageJob>,
    /// Changes to write together with the next durable one: the latest of each kind.
    lazy_changes: Vec<StorageChange>,
    can_write: watch::Sender<bool>,
}

impl RaftWriterThread {
    fn run_jobs(mut self) {
        let mut next_job: Option<StorageJob> = None;
        while let Some(job) = next_job.take().or_else(|| self.queue.blocking_recv()) {
            match job {
                StorageJob::Read(read) => read(&self.file),
                StorageJob::WriteLazily(change) => self.keep_latest_lazy_change(change),
                StorageJob::WriteDurably(change, callback) => {
                    let mut batch = vec![(change, callback)];
                    next_job = self.collect_waiting_writes(&mut batch);
                    self.write_batch(batch);
                }
                StorageJob::Stop(stopped) => {
                    self.write_batch(Vec::new());
                    drop(self);
                    let _ = stopped.send(());
                    return;
                }
            }
        }
        self.write_batch(Vec::new());
    }

    /// Adds the writes that wait behind the first one. Returns the next job of another kind.
    fn collect_waiting_writes(
        &mut self,
        batch: &mut Vec<(StorageChange, WriteCallback)>,
    ) -> Option<StorageJob> {
        while batch.len() < MAX_CHANGES_PER_COMMIT {
            match self.queue.try_recv().ok()? {
                StorageJob::WriteDurably(change, callback) => batch.push((change, callback)),
                StorageJob::WriteLazily(change) => self.keep_latest_lazy_change(change),
                other => return Some(other),
            }
        }
        None
    }

    fn keep_latest_lazy_change(&mut self, change: StorageChange) {
        self.lazy_changes.retain(|c| std::mem::discriminant(c) != std::mem::discriminant(&change));
        self.lazy_changes.push(change);
    }

    fn write_batch(&mut self, batch: Vec<(StorageChange, WriteCallback)>) {
        if batch.is_empty() && self.lazy_changes.is_empty() {
            return;
        }

        let started = Instant::now();
        let result = loop {
            let changes = batch.iter().map(|(change, _)| change).chain(&self.lazy_changes);
            match self.file.commit_changes(changes) {
                Err(e) if is_temporary_error(&e) && !self.queue.is_closed() => {
                    metric_catalog::RAFT_DISK_COMMIT_FAILURES.increment(1);
                    if self.can_write.send_replace(false) {
                        tracing::error!(
                            event = "presence.log_write_failed",
                            error = %e,
                            "cannot write the Raft log, not voting until the disk works again"
                        );
                    }
                    std::thread::sleep(WRITE_RETRY_DELAY);
                }
                other => break other,
            }
        };

        if result.is_ok() && !*self.can_write.borrow() {
            self.can_write.send_replace(true);
            tracing::info!(waited = ?started.elapsed(), "the Raft log can be written again");
        }
        self.lazy_changes.clear();
        metric_catalog::RAFT_DISK_COMMIT_SECONDS.record(started.elapsed());
        metric_catalog::RAFT_DISK_COMMIT_ENTRIES.record(batch.len() as f64);
        for (_, callback) in batch {
            callback.report_write_result(result.as_ref().copied().map_err(clone_io_error));
        }
    }
}

fn clone_io_error(error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), error.to_string())
}
