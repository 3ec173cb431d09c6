//! The stable storage of one voter: log, vote and snapshots in one SQLite file, which a single
//! thread writes. The applied state is in memory and is rebuilt from the file.

mod election_pause;
mod file_writer;
mod log_store;
mod sqlite_file;
mod state_machine;
#[cfg(test)]
mod tests;

pub(crate) use election_pause::ElectionPause;
pub(crate) use file_writer::RaftFileWriter;
pub(crate) use log_store::LogStore;
pub(crate) use state_machine::StateMachine;

use super::types::SnapshotBytes;
use crate::raft::applied_state::AppliedState;
use frontdesk_runtime::WithPath as _;
use parking_lot::Mutex;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The file name in a voter's folder.
const RAFT_FILE_NAME: &str = "raft.sqlite";

/// Whether this folder contains the log of a voter.
pub fn has_raft_log(folder: &Path) -> bool {
    folder.join(RAFT_FILE_NAME).exists()
}

/// The result of `open_storage`.
pub(crate) struct VoterStorage {
    pub(crate) log_store: LogStore,
    pub(crate) state_machine: StateMachine,
    pub(crate) applied_state: Arc<AppliedState>,
    pub(crate) writer: RaftFileWriter,
}

/// The location of a voter's file.
#[derive(Clone)]
pub enum VoterDisk {
    Folder(PathBuf),
    /// In memory, without a writer thread. Simulated voters keep it across a crash.
    Memory(MemoryDisk),
}

/// A voter's file in memory. Clones share it.
#[derive(Clone)]
pub struct MemoryDisk(Arc<Mutex<sqlite_file::RaftFile>>);

impl MemoryDisk {
    pub fn new() -> io::Result<Self> {
        sqlite_file::RaftFile::open(std::path::Path::new(":memory:"))
            .map(|file| Self(Arc::new(Mutex::new(file))))
    }
}

/// Opens or creates a voter's storage. This blocks, so it runs outside the async runtime.
pub(crate) async fn open_storage(disk: VoterDisk) -> io::Result<VoterStorage> {
    match disk {
        VoterDisk::Folder(folder) => {
            tokio::task::spawn_blocking(move || open_storage_in_folder(&folder).with_path(&folder))
                .await
                .map_err(io::Error::other)?
        }
        VoterDisk::Memory(MemoryDisk(file)) => {
            let (cached_log, snapshot) = {
                let mut file = file.lock();
                (file.load_cached_log()?, file.read_snapshot()?)
            };
            restore_storage(cached_log, snapshot, RaftFileWriter::without_thread(file))
        }
    }
}

fn open_storage_in_folder(folder: &Path) -> io::Result<VoterStorage> {
    std::fs::create_dir_all(folder)?;
    let mut file = sqlite_file::RaftFile::open(&folder.join(RAFT_FILE_NAME))?;
    let cached_log = file.load_cached_log()?;
    let snapshot = file.read_snapshot()?;
    restore_storage(cached_log, snapshot, RaftFileWriter::start_thread(file)?)
}

fn restore_storage(
    cached_log: sqlite_file::CachedLog,
    snapshot: Option<(crate::raft::types::RaftSnapshotMeta, SnapshotBytes)>,
    writer: RaftFileWriter,
) -> io::Result<VoterStorage> {
    let (state_machine, applied_state) = StateMachine::from_snapshot(snapshot, writer.clone())?;
    Ok(VoterStorage {
        log_store: LogStore::new(cached_log, writer.clone()),
        state_machine,
        applied_state,
        writer,
    })
}
