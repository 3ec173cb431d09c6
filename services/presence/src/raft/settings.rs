//! The settings of the Raft group.

use super::GroupError;
use openraft::{Config, SnapshotPolicy};
use std::time::Duration;

/// Settings of one voter. All voters of a group should use the same values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupSettings {
    /// Interval of the leader's heartbeats.
    pub heartbeat_interval: Duration,
    /// A follower that receives nothing starts an election after a random time between
    /// `min_election_timeout` and `max_election_timeout`.
    pub min_election_timeout: Duration,
    /// See `min_election_timeout`.
    pub max_election_timeout: Duration,
    /// Number of log entries after which a snapshot is created. At 500 bytes each, 50,000 entries
    /// take 25 MB and about half a second to replay.
    pub snapshot_interval_entries: u64,
    /// Entries kept after a snapshot, for followers that are slightly behind.
    pub entries_kept_after_snapshot: u64,
    /// Limit for a proposal or a linearizable read, including retries.
    pub request_timeout: Duration,
    /// Limit of concurrent proposals. A busy second has 10,000/s × 100 ms = 1,000. Beyond four
    /// times that, callers must try again later.
    pub max_concurrent_proposals: usize,
}

impl Default for GroupSettings {
    fn default() -> Self {
        Self {
            heartbeat_interval: Duration::from_millis(200),
            min_election_timeout: Duration::from_millis(600),
            max_election_timeout: Duration::from_millis(1_200),
            snapshot_interval_entries: 50_000,
            entries_kept_after_snapshot: 1_000,
            request_timeout: Duration::from_secs(3),
            max_concurrent_proposals: 4_096,
        }
    }
}

impl GroupSettings {
    pub(crate) fn to_raft_config(&self) -> Result<Config, GroupError> {
        if self.max_concurrent_proposals == 0 || self.request_timeout.is_zero() {
            return Err(GroupError::Settings(
                "max_concurrent_proposals and request_timeout must not be 0".into(),
            ));
        }

        let config = Config {
            cluster_name: "frontdesk-presence".into(),
            heartbeat_interval: duration_to_millis(self.heartbeat_interval),
            heartbeat_min_interval: Some(duration_to_millis(self.heartbeat_suppression_time())),
            election_timeout_min: duration_to_millis(self.min_election_timeout),
            election_timeout_max: duration_to_millis(self.max_election_timeout),
            // A snapshot of 100,000 agents takes seconds over a slow connection.
            install_snapshot_timeout: 30_000,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.snapshot_interval_entries),
            max_in_snapshot_log_to_keep: self.entries_kept_after_snapshot,
            enable_pre_vote: Some(true),
            ..Config::default()
        };
        config.validate().map_err(|e| GroupError::Settings(e.to_string()))
    }

    /// An append tells a follower that its leader lives, so the leader leaves out a heartbeat that
    /// would follow one within this time. It is shorter than the interval, so an idle group keeps
    /// all its heartbeats, and it leaves the longest silence well below the election timeout.
    fn heartbeat_suppression_time(&self) -> Duration {
        let spare_time = self.min_election_timeout.saturating_sub(self.heartbeat_interval);
        (self.heartbeat_interval * 3 / 4).min(spare_time / 2)
    }
}

fn duration_to_millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn appends_replace_heartbeats_within_the_election_timeout() {
        for (interval_ms, suppression_ms) in [(200, 150), (550, 25)] {
            let heartbeat_interval = Duration::from_millis(interval_ms);
            let settings = GroupSettings { heartbeat_interval, ..GroupSettings::default() };

            let config = settings.to_raft_config().unwrap();

            assert_eq!(config.heartbeat_min_interval, Some(suppression_ms));
        }
    }

    #[test]
    fn contradictory_timeouts_are_rejected() {
        assert!(GroupSettings::default().to_raft_config().is_ok());
        let slow = GroupSettings {
            heartbeat_interval: Duration::from_secs(2),
            ..GroupSettings::default()
        };
        assert!(matches!(slow.to_raft_config(), Err(GroupError::Settings(_))));
    }
}
