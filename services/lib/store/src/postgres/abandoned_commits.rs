//! Remembers commits that got no answer, until the server has finished them.
//!
//! While its synchronous standby is away, PostgreSQL lets each commit wait. Neither a timeout nor
//! closing the connection ends that wait, and the session still counts towards `max_connections`. A
//! pool that replaced such connections would soon have used up all of them. Cancelling the commit
//! is no way out, because PostgreSQL would then show data that a failover can lose.
//!
//! A connection without an answer is closed all the same, because the server or the network may be
//! dead. Its session is recorded here, and keeps its slot of the pool. Each login asks the primary
//! which sessions are still busy, and frees the slots of all others. After a failover, the first
//! login thus frees them all.
//!
//! While the server reports that commits are stuck, the process sends no more writes. They would
//! only take the remaining slots, or wait for the locks of the stuck commits. A process that has
//! just started learns this from its first login, so restarts add no sessions either.
//!
//! This module does no I/O, and callers pass the time in.

use std::time::Duration;
use tokio::time::Instant;

/// Writes continue at most this long after the server has finished the stuck commits.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Shorter, because the server may have failed, and the check is then the search for its successor.
const FAILED_CHECK_PAUSE: Duration = Duration::from_millis(250);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ServerSessionId {
    pub(super) server_start_time: String,
    pub(super) process_id: i32,
}

/// A session of Frontdesk, from any process, that does not wait for its client.
#[derive(Debug, Clone)]
pub(super) struct BusySession {
    pub(super) id: ServerSessionId,
    pub(super) wait: SessionWait,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SessionWait {
    /// It waits for a standby, and its statement is too old to have a caller.
    OverdueStandby,
    /// It waits for a standby or for the disk, as every commit does for a moment.
    Commit,
    Other,
}

#[derive(Debug, Default)]
pub(super) struct AbandonedCommits {
    /// Each with the time when its connection was closed.
    sessions: Vec<(ServerSessionId, Instant)>,
    blocks_writes: bool,
    last_report_asked_at: Option<Instant>,
    /// `None`: at once.
    next_check_at: Option<Instant>,
}

impl AbandonedCommits {
    /// The commit counts as stuck until the server says otherwise.
    pub(super) fn add_session(&mut self, session: ServerSessionId, now: Instant) {
        self.sessions.push((session, now));
        self.blocks_writes = true;
        self.next_check_at = None;
    }

    pub(super) fn contains_session(&self, session: &ServerSessionId) -> bool {
        self.sessions.iter().any(|(abandoned, _)| abandoned == session)
    }

    pub(super) fn blocks_writes(&self) -> bool {
        self.blocks_writes
    }

    pub(super) fn is_check_due(&self, now: Instant) -> bool {
        let has_question = self.blocks_writes || !self.sessions.is_empty();
        has_question && self.next_check_at.is_none_or(|due_at| now >= due_at)
    }

    pub(super) fn record_failed_check(&mut self, now: Instant) {
        self.next_check_at = Some(now + FAILED_CHECK_PAUSE);
    }

    /// Applies what the primary has answered to a question that was sent at `asked_at`.
    pub(super) fn record_report(&mut self, busy: &[BusySession], asked_at: Instant, now: Instant) {
        if self.last_report_asked_at.is_some_and(|last| last > asked_at) {
            return;
        }
        self.last_report_asked_at = Some(asked_at);
        self.next_check_at = Some(now + CHECK_INTERVAL);
        self.blocks_writes = busy.iter().any(|session| session.wait == SessionWait::OverdueStandby);

        for (id, closed_at) in std::mem::take(&mut self.sessions) {
            if closed_at > asked_at {
                // The report may be older than the commit.
                self.add_session(id, closed_at);
            } else if let Some(session) = busy.iter().find(|session| session.id == id) {
                self.blocks_writes |= session.wait != SessionWait::Other;
                self.sessions.push((id, closed_at));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn session_on(server: &str) -> ServerSessionId {
        ServerSessionId { server_start_time: server.into(), process_id: 7 }
    }

    #[test]
    fn report_decides_about_slot_and_writes() {
        let now = Instant::now();
        for (server, wait, keeps_slot, blocks_writes) in [
            ("old", SessionWait::OverdueStandby, true, true),
            ("old", SessionWait::Commit, true, true),
            ("old", SessionWait::Other, true, false),
            ("new", SessionWait::Commit, false, false),
            ("new", SessionWait::OverdueStandby, false, true),
        ] {
            let mut commits = AbandonedCommits::default();
            commits.add_session(session_on("old"), now);
            assert!(commits.blocks_writes() && commits.is_check_due(now));

            commits.record_report(&[BusySession { id: session_on(server), wait }], now, now);

            let state = (commits.contains_session(&session_on("old")), commits.blocks_writes());
            assert_eq!(state, (keeps_slot, blocks_writes), "{server} {wait:?}");
            assert!(!commits.is_check_due(now));
            assert_eq!(commits.is_check_due(now + CHECK_INTERVAL), keeps_slot || blocks_writes);
        }
    }

    #[test]
    fn earlier_report_and_failed_check_free_no_slot() {
        let asked_at = Instant::now();
        let now = asked_at + Duration::from_secs(1);
        let mut commits = AbandonedCommits::default();
        commits.add_session(session_on("old"), now);

        commits.record_report(&[], asked_at, now);
        assert!(commits.is_check_due(now));
        commits.record_failed_check(now);

        assert!(commits.contains_session(&session_on("old")) && commits.blocks_writes());
        assert!(!commits.is_check_due(now) && commits.is_check_due(now + FAILED_CHECK_PAUSE));
    }
}
