//! Checks the logs of servers. An unexpected warning or error fails the test. This file lists those
//! that are allowed, each with the reason.

use std::path::Path;

/// The name of an event, or a part of a library's log line, and the reason why it is allowed.
type AllowedWarning = (&'static str, &'static str);

/// Warnings that a healthy server may log.
const HARMLESS_WARNINGS: &[AllowedWarning] = &[
    (
        "bus.deliveries_lost",
        "a burst may overflow a gateway's inbox, or a batch may overtake another; the gateway reads the journal instead",
    ),
    ("gateway.overloaded", "many visitors at once overload a busy machine; they try again"),
    ("message.slow_step", "on a busy machine any step may take over a second"),
];

/// Warnings of a cluster's processes while they start, stop or are replaced. On a busy machine this
/// may happen in any order.
const WARNINGS_DURING_RESTARTS: &[AllowedWarning] = &[
    ("cluster.node_declared_dead", "a busy machine may delay heartbeats for 3 s"),
    ("gateway.declared_dead", "its heartbeats were delayed for 3 s"),
    ("cluster.join_failed", "no voter runs yet, or there is no leader yet"),
    ("cluster.postgres_unreachable", "PostgreSQL starts at the same time, or restarts"),
    ("cluster.heartbeat_failed", "no voter runs, or there is no leader for a moment"),
    ("presence.voter_id_unavailable", "no voter runs, or there is no leader for a moment"),
    ("cluster.voter_unavailable", "no voter runs yet, or the last one has stopped"),
    ("cluster.drain_failed", "when all processes stop, no other process can take the shards"),
    ("cluster.leave_failed", "the leader stops at the same time"),
    ("presence.leadership_transfer_failed", "the last voter has no other voter to transfer it to"),
    ("gateway.drain_timed_out", "the clients of a test may stay connected until the end"),
    ("routing.stop_timed_out", "chats continue meanwhile; the next start finishes the steps"),
    ("due to statement timeout", "on a busy machine a commit may take over 3 s; clients retry"),
    ("changes.not_applied", "desk starts later or restarts; the last known settings apply"),
    ("changes.poll_failed", "desk starts later or restarts; the last known settings apply"),
    ("email.notice_not_queued", "the courier starts later or restarts; the audit log has the call"),
    (
        "event=\"cluster.owner_check_failed\" error=the presence group does not answer",
        "there is no leader for a moment, or the roles of this node are still starting",
    ),
    ("placement.acquire_failed", "the presence group has no leader for a moment"),
    (
        "event=\"cluster.handshake_failed\" error=timed out",
        "on a busy machine it may take longer than 5 s; the peer connects again",
    ),
    (
        "event=\"cluster.handshake_failed\" error=tls handshake eof",
        "on a busy machine the peer may give up the handshake; it connects again",
    ),
];

/// Warnings while a test kills, freezes or disconnects parts of the cluster. Each names the missing
/// part, and the process retries. Lost messages and panics are never listed.
const WARNINGS_DURING_FAULTS: &[AllowedWarning] = &[
    // Redis is unavailable.
    ("bus.publisher_disconnected", "Redis is unavailable; events go directly to the gateways"),
    ("bus.subscribe_failed", "Redis is unavailable; events go directly to the gateways"),
    ("bus.subscriber_disconnected", "Redis is unavailable; events go directly to the gateways"),
    ("bus.probe_timed_out", "Redis is frozen; events go directly to the gateways"),
    // PostgreSQL is unavailable.
    ("journal.commit_failed", "PostgreSQL is unavailable; nothing is acknowledged meanwhile"),
    ("journal.append_timed_out", "PostgreSQL is unavailable; nothing is acknowledged meanwhile"),
    ("desk.statement_failed", "PostgreSQL is unavailable; clients and jobs retry"),
    ("sessions.load_failed", "PostgreSQL is unavailable; clients retry"),
    ("sessions.snapshot_save_failed", "PostgreSQL is unavailable; the next load reads more events"),
    ("sessions.cursor_save_failed", "PostgreSQL is unavailable; they are saved soon"),
    ("journal.close_timed_out", "PostgreSQL is unavailable; these appends were not acknowledged"),
    (
        "gateway.board_load_failed",
        "a shard's owner or PostgreSQL is unavailable; it is loaded again soon",
    ),
    ("gateway.lists_load_failed", "a role or PostgreSQL is unavailable; the pushes follow later"),
    // The owner of a shard was frozen or disconnected.
    ("sessions.shard_fenced", "an owner that has lost its shard stops this way"),
    ("gateway.reattach_failed", "the owner is unavailable; the gateway retries"),
    ("sessions.observer_failed", "queueing or routing is unavailable; it reconciles later"),
    (
        "gateway.agent_conversations_failed",
        "a shard's owner is unavailable; they are listed again later",
    ),
    ("queueing.reconcile_failed", "a shard's owner is unavailable; it is retried soon"),
    ("queueing.snoozed_list_failed", "a shard's owner is unavailable; they are listed again soon"),
    ("courier.following_failed", "a shard's owner or PostgreSQL is unavailable; it is retried"),
    ("routing.reconcile_failed", "a shard's owner is unavailable; it is retried soon"),
    (
        "remotely-reset pending-accept streams reached limit",
        "callers gave up their requests to a frozen process; they connect again",
    ),
    // The presence group has no majority, or has lost its leader.
    ("queueing.agent_list_failed", "no majority; the next reconciliation lists the agents"),
    ("gateway.agent_reconnect_failed", "no majority; the gateway retries"),
    ("gateway.agent_state_failed", "no majority; the next change loads the state again"),
    ("gateway.agent_connect_failed", "no majority; the gateway retries"),
    ("gateway.agent_disconnect_failed", "no majority; the gateway retries"),
    ("presence.expiry_failed", "no majority; it is retried"),
    ("placement.change_rejected", "the leader has changed, or the node has left; it plans again"),
    ("placement.change_failed", "the leader has changed, or the node has left; it plans again"),
    ("placement.release_rejected", "the leader has changed; it is retried, or forced after 10 s"),
    ("placement.release_failed", "the leader has changed; it is retried, or forced after 10 s"),
    // A founder has lost its data folder.
    ("presence.group_already_founded", "the process waits until it is added as a voter"),
    ("presence.voter_data_lost", "the log line says how to replace the voter"),
    // Connections can break at any time.
    ("cluster.handshake_failed", "the peer was killed or disconnected during the handshake"),
];

/// Whether a log line is a warning, an error or a panic.
pub fn is_warning_or_error(line: &str) -> bool {
    let level = line.split_whitespace().nth(1).unwrap_or_default();
    let is_json = line.starts_with('{');
    let has_json_level =
        || ["WARN", "ERROR"].iter().any(|l| line.contains(&format!("\"level\":\"{l}\"")));
    (is_json && has_json_level())
        || ["WARN", "ERROR"].contains(&level)
        || line.contains(" panicked at ")
}

/// Returns the lines that are neither harmless nor expected by the test.
pub fn unexpected_warnings(warnings: Vec<String>, expected: &[String]) -> Vec<String> {
    let is_listed = |line: &String| {
        is_allowed_by(line, HARMLESS_WARNINGS)
            || expected.iter().any(|text| line.contains(text.as_str()))
    };
    warnings.into_iter().filter(|line| !is_listed(line)).collect()
}

/// The same for a process of a cluster. `allow_fault_warnings` is set when the test makes other
/// processes fail.
pub fn unexpected_cluster_warnings(
    warnings: Vec<String>,
    allow_fault_warnings: bool,
    expected: &[String],
) -> Vec<String> {
    let is_listed = |line: &str| {
        is_allowed_by(line, WARNINGS_DURING_RESTARTS)
            || allow_fault_warnings && is_allowed_by(line, WARNINGS_DURING_FAULTS)
    };
    unexpected_warnings(warnings, expected).into_iter().filter(|line| !is_listed(line)).collect()
}

/// The same for a log file.
pub fn unexpected_warnings_in_file(
    log_path: &Path,
    allow_fault_warnings: bool,
    expected: &[String],
) -> Vec<String> {
    let bytes = std::fs::read(log_path).unwrap_or_else(|e| panic!("{}: {e}", log_path.display()));
    let text = String::from_utf8_lossy(&bytes);
    let warnings =
        text.lines().filter(|line| is_warning_or_error(line)).map(str::to_owned).collect();
    unexpected_cluster_warnings(warnings, allow_fault_warnings, expected)
}

#[track_caller]
pub(crate) fn assert_no_warnings(unexpected: &[String]) {
    assert!(
        unexpected.is_empty(),
        "unexpected warnings in the log:\n  {}",
        unexpected.join("\n  ")
    );
}

fn is_allowed_by(line: &str, allowed_warnings: &[AllowedWarning]) -> bool {
    allowed_warnings.iter().any(|(text, _reason)| line.contains(text))
}
