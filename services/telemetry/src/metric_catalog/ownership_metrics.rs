//! Metrics of conversation ownership: shards, mailboxes, placement and the presence group.

use super::labels::{
    COMMAND_OUTCOME, COMMAND_REFUSAL_REASON, PRESENCE_COMMAND, PRESENCE_COMMAND_OUTCOME,
    REJECTION_REASON, SHARD_MOVE_STEP, SHARD_ROLE,
};
use super::{Metric, define_counter, define_gauge, define_histogram};

pub(super) const METRICS: &[Metric] = &[
    define_counter(
        "frontdesk_sessions_commands_total",
        "Requests to conversations, by result. sent: a new message. unavailable: failed, the \
         client retries.",
    )
    .with_labels(&[COMMAND_OUTCOME]),
    define_counter(
        "frontdesk_sessions_rejections_total",
        "Requests that a conversation rejected as not allowed or invalid, by reason.",
    )
    .with_labels(&[REJECTION_REASON]),
    define_counter(
        "frontdesk_sessions_mailbox_refused_total",
        "Requests refused because a shard's request queue was full. Any increase means overload.",
    ),
    define_gauge(
        "frontdesk_sessions_mailbox_depth",
        "Requests waiting in the queues of this process's shards.",
    ),
    define_gauge(
        "frontdesk_sessions_mailbox_limit",
        "Maximum number of requests that the queues of this process's shards can hold.",
    ),
    define_gauge("frontdesk_sessions_conversations_in_memory", "Conversations held in memory."),
    define_counter("frontdesk_sessions_loads_total", "Conversations loaded into memory."),
    define_counter(
        "frontdesk_sessions_evictions_total",
        "Conversations removed from memory, usually because they were idle.",
    ),
    define_counter(
        "frontdesk_sessions_reloads_total",
        "Conversations reloaded from the journal because a write had failed.",
    ),
    define_counter(
        "frontdesk_sessions_events_lost_total",
        "Acknowledged events that the database no longer has, as after a failover to a replica \
         that was behind. Counts only losses that the owner has noticed.",
    ),
    define_counter(
        "frontdesk_gateway_readers_restarted_total",
        "Readers who had received events that the database has lost, and must read again.",
    ),
    define_counter(
        "frontdesk_sessions_conflicts_total",
        "Writes refused because the journal already held these or newer events.",
    ),
    define_counter(
        "frontdesk_sessions_shards_fenced_total",
        "Shards that this process still served after another process had taken them over.",
    ),
    define_counter(
        "frontdesk_sessions_publishes_lost_total",
        "Batches of events that could not be sent to a gateway.",
    ),
    define_counter(
        "frontdesk_sessions_notifications_dropped_total",
        "Conversation updates for queueing and routing that were dropped because too many were \
         waiting. These roles find the changes later.",
    ),
    define_histogram(
        "frontdesk_sessions_commit_seconds",
        "Time until the journal confirms a write, including the wait for its turn.",
    ),
    define_counter(
        "frontdesk_commands_refused_total",
        "Requests refused on the way to a shard's owner. owner_queue_full: too many wait for this \
         owner. no_owner: too many wait because the shard has no owner.",
    )
    .with_labels(&[COMMAND_REFUSAL_REASON]),
    define_gauge("frontdesk_placement_owned_shards", "Shards that this process owns, by role.")
        .with_labels(&[SHARD_ROLE]),
    define_counter(
        "frontdesk_placement_moves_total",
        "Shards that this process acquired or released, by role and step. release_reported: the \
         next owner may take over. acquire_failed: it is retried.",
    )
    .with_labels(&[SHARD_ROLE, SHARD_MOVE_STEP]),
    define_counter(
        "frontdesk_presence_commands_total",
        "Commands to the presence group, by command and result.",
    )
    .with_labels(&[PRESENCE_COMMAND, PRESENCE_COMMAND_OUTCOME]),
    define_histogram(
        "frontdesk_presence_command_seconds",
        "Time until the presence group answers a command, including failures.",
    )
    .with_labels(&[PRESENCE_COMMAND]),
    define_gauge("frontdesk_raft_is_leader", "1 if this voter is the Raft leader, otherwise 0."),
    define_gauge(
        "frontdesk_raft_has_leader",
        "1 if this voter knows a Raft leader, otherwise 0. Without a leader, waiting visitors \
         get no agent.",
    ),
    define_gauge(
        "frontdesk_raft_term",
        "Current Raft term of this voter. It rises with each election.",
    ),
    define_gauge(
        "frontdesk_raft_last_log_index",
        "Index of the last entry in this voter's Raft log.",
    ),
    define_gauge(
        "frontdesk_raft_applied_index",
        "Index of the last Raft log entry that this voter has applied. It lags on a slow voter.",
    ),
    define_gauge(
        "frontdesk_raft_snapshot_index",
        "Index of the last Raft log entry in this voter's snapshot.",
    ),
    define_histogram(
        "frontdesk_raft_propose_seconds",
        "Time from proposing a command to the Raft group until it is applied.",
    ),
    define_counter(
        "frontdesk_raft_proposals_failed_total",
        "Commands that the Raft group did not confirm, for example without a leader or in \
         overload.",
    ),
    define_histogram(
        "frontdesk_raft_disk_commit_seconds",
        "Time to write to the Raft log on disk, including fsync and retries.",
    ),
    define_histogram(
        "frontdesk_raft_disk_commit_entries",
        "Changes written to the Raft log on disk at once.",
    ),
    define_counter(
        "frontdesk_raft_disk_commit_failures_total",
        "Failed writes to the Raft log on disk. The voter does not vote until a retry succeeds.",
    ),
];
