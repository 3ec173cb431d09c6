//! Keeps a file with the ids and addresses of the cluster's processes, for people, tests and
//! `frontdesk cluster signal`.

use super::cluster_files::replace_private_file;
use super::error::LocalClusterError;
use super::namespaces::NetworkNamespace;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// The file name in the cluster's folder.
const PROCESS_LIST_FILE: &str = "processes.json";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ProcessListEntry {
    pub(super) name: String,
    pub(super) kind: String,
    /// `None` while the process does not run.
    pub(super) pid: Option<i32>,
    /// The address for other processes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) internal: Option<String>,
    /// The address for health checks and metrics.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) health: Option<String>,
    /// The address for clients.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) public: Option<String>,
    pub(super) log: PathBuf,
    /// Set if the process has its own network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) namespace: Option<NetworkNamespace>,
}

/// All processes. Every change is written to the file.
pub(super) struct ProcessList {
    pub(super) path: PathBuf,
    processes: Mutex<BTreeMap<String, ProcessListEntry>>,
    has_lost_process: AtomicBool,
}

impl ProcessList {
    pub(super) fn new(folder: &Path) -> Self {
        let path = folder.join(PROCESS_LIST_FILE);
        Self { path, processes: Mutex::default(), has_lost_process: AtomicBool::new(false) }
    }

    /// Whether any process has ended so far.
    pub(super) fn has_lost_process(&self) -> bool {
        self.has_lost_process.load(Ordering::Relaxed)
    }

    /// Records that a process has started or ended. If the file cannot be written, this only prints
    /// an error, because the cluster can run without it.
    pub(super) fn record_process_state(&self, process: ProcessListEntry) {
        self.has_lost_process.fetch_or(process.pid.is_none(), Ordering::Relaxed);
        let mut processes = self.processes.lock();
        processes.insert(process.name.clone(), process);
        let all: Vec<&ProcessListEntry> = processes.values().collect();
        let written = serde_json::to_string_pretty(&all)
            .map_err(std::io::Error::from)
            .and_then(|text| replace_private_file(&self.path, &text));
        if let Err(error) = written {
            eprintln!("frontdesk: cannot write {}: {error}", self.path.display());
        }
    }
}

/// Reads the processes of the cluster in a folder.
pub(super) fn read_process_list(folder: &Path) -> Result<Vec<ProcessListEntry>, LocalClusterError> {
    let path = folder.join(PROCESS_LIST_FILE);
    let text = std::fs::read_to_string(&path).map_err(|e| {
        LocalClusterError::Settings(format!(
            "cannot read {}: {e}; is a cluster running there?",
            path.display()
        ))
    })?;
    Ok(serde_json::from_str(&text)?)
}
