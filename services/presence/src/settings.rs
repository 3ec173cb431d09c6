//! The settings of the presence role.

use crate::{GroupSettings, VoterAddress};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::time::Duration;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FounderSettings {
    /// Must never be reused for another voter.
    pub id: u64,
    /// The address at which other voters reach it. May be empty in a group of one.
    pub address: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PresenceSettings {
    /// The folder of the Raft log and snapshots. No other process may use it.
    pub folder: PathBuf,
    pub voter_id: u64,
    /// The founders of the group, identical on all of them. Empty for a voter that joins later.
    pub founders: Vec<FounderSettings>,
    /// Limit for the wait for a leader at the start, in seconds; 1–600.
    pub ready_timeout_secs: u64,
    /// A node without heartbeats for this many seconds counts as dead. 0 if all roles are in this
    /// process.
    pub node_ttl_secs: u64,
}

impl PresenceSettings {
    /// Settings for a group of one voter with its files in `folder`.
    pub fn for_single_voter(folder: impl Into<PathBuf>) -> Self {
        Self {
            folder: folder.into(),
            voter_id: 1,
            founders: vec![FounderSettings { id: 1, address: String::new() }],
            ready_timeout_secs: 30,
            node_ttl_secs: 0,
        }
    }

    pub(crate) fn founder_addresses(&self) -> Vec<VoterAddress> {
        self.founders
            .iter()
            .map(|m| VoterAddress { id: m.id, address: m.address.clone() })
            .collect()
    }

    /// The consensus library wakes up five times per heartbeat. The only voter of a single process
    /// has no followers, so it gets the longest interval that the election timeout allows.
    pub(crate) fn group_settings(&self) -> GroupSettings {
        let mut settings = GroupSettings::default();
        if self.founders.len() == 1 && self.node_ttl().is_none() {
            settings.heartbeat_interval = Duration::from_millis(550);
        }
        settings
    }

    /// `None` if nodes are not monitored.
    pub(crate) fn node_ttl(&self) -> Option<Duration> {
        (self.node_ttl_secs > 0).then(|| Duration::from_secs(self.node_ttl_secs))
    }

    pub(crate) fn ready_timeout(&self) -> Duration {
        Duration::from_secs(self.ready_timeout_secs.clamp(1, 600))
    }
}
