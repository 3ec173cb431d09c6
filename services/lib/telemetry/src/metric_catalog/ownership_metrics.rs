//! Metrics of conversation ownership: shards, mailboxes, placement and the presence group.

declare_metrics! {
    /// Requests to conversations, by result. sent: a new message. unavailable: failed, the client
    /// retries.
    SESSIONS_COMMANDS: Counter = "frontdesk_sessions_commands_total", labels [COMMAND_OUTCOME];
    /// Requests that a conversation rejected as not allowed or invalid, by reason.
    SESSIONS_REJECTIONS: Counter = "frontdesk_sessions_rejections_total", labels [REJECTION_REASON];
    /// Requests rejected because a shard's request queue was full. Any increase means overload.
    SESSIONS_MAILBOX_REJECTED: Counter = "frontdesk_sessions_mailbox_rejected_total";
    /// Requests waiting in the queues of this process's shards.
    SESSIONS_MAILBOX_DEPTH: Gauge = "frontdesk_sessions_mailbox_depth";
    /// Maximum number of requests that the queues of this process's shards can hold.
    SESSIONS_MAILBOX_LIMIT: Gauge = "frontdesk_sessions_mailbox_limit";
    /// Conversations held in memory.
    SESSIONS_CONVERSATIONS_IN_MEMORY: Gauge = "frontdesk_sessions_conversations_in_memory";
    /// Conversations loaded into memory.
    SESSIONS_LOADS: Counter = "frontdesk_sessions_loads_total";
    /// Conversations removed from memory, usually because they were idle.
    SESSIONS_EVICTIONS: Counter = "frontdesk_sessions_evictions_total";
    /// Conversations reloaded from the journal because a write had failed.
    SESSIONS_RELOADS: Counter = "frontdesk_sessions_reloads_total";
    /// Acknowledged events that the database no longer has, as after a failover to a replica that
    /// was behind. Counts only losses that the owner has noticed.
    SESSIONS_EVENTS_LOST: Counter = "frontdesk_sessions_events_lost_total";
    /// Readers who had received events that the database has lost, and must read again.
    GATEWAY_READERS_RESTARTED: Counter = "frontdesk_gateway_readers_restarted_total";
    /// Writes rejected because the journal already held these or newer events.
    SESSIONS_CONFLICTS: Counter = "frontdesk_sessions_conflicts_total";
    /// Shards that this process still served after another process had taken them over.
    SESSIONS_SHARDS_FENCED: Counter = "frontdesk_sessions_shards_fenced_total";
    /// Batches of events that could not be sent to a gateway.
    SESSIONS_PUBLISHES_LOST: Counter = "frontdesk_sessions_publishes_lost_total";
    /// Conversation updates for queueing and routing that were dropped because too many were
    /// waiting. These roles are asked to read the open conversations again.
    SESSIONS_NOTIFICATIONS_DROPPED: Counter = "frontdesk_sessions_notifications_dropped_total";
    /// Time until the journal confirms a write, including the wait for its turn.
    SESSIONS_COMMIT_SECONDS: Histogram = "frontdesk_sessions_commit_seconds";
    /// Requests rejected on the way to a shard's owner. owner_queue_full: too many wait for this
    /// owner. no_owner: too many wait because the shard has no owner.
    COMMANDS_REJECTED: Counter = "frontdesk_commands_rejected_total", labels [COMMAND_REJECTION_REASON];
    /// Shards that this process owns, by role.
    PLACEMENT_OWNED_SHARDS: Gauge = "frontdesk_placement_owned_shards", labels [SHARD_ROLE];
    /// Shards that this process acquired or released, by role and step. release_reported: the next
    /// owner may take over. acquire_failed: it is retried.
    PLACEMENT_MOVES: Counter =
        "frontdesk_placement_moves_total", labels [SHARD_ROLE, SHARD_MOVE_STEP];
    /// Commands to the presence group, by command and result.
    PRESENCE_COMMANDS: Counter =
        "frontdesk_presence_commands_total", labels [PRESENCE_COMMAND, PRESENCE_COMMAND_OUTCOME];
    /// 1 if this voter is the Raft leader, otherwise 0.
    RAFT_IS_LEADER: Gauge = "frontdesk_raft_is_leader";
    /// 1 if this voter knows a Raft leader, otherwise 0. Without a leader, waiting visitors get no
    /// agent.
    RAFT_HAS_LEADER: Gauge = "frontdesk_raft_has_leader";
    /// Current Raft term of this voter. It rises with each election.
    RAFT_TERM: Gauge = "frontdesk_raft_term";
    /// Index of the last entry in this voter's Raft log.
    RAFT_LAST_LOG_INDEX: Gauge = "frontdesk_raft_last_log_index";
    /// Index of the last Raft log entry that this voter has applied. It lags on a slow voter.
    RAFT_APPLIED_INDEX: Gauge = "frontdesk_raft_applied_index";
    /// Index of the last Raft log entry in this voter's snapshot.
    RAFT_SNAPSHOT_INDEX: Gauge = "frontdesk_raft_snapshot_index";
    /// Time from proposing a command to the Raft group until it is applied.
    RAFT_PROPOSE_SECONDS: Histogram = "frontdesk_raft_propose_seconds";
    /// Commands that the Raft group did not confirm, for example without a leader or in overload.
    RAFT_PROPOSALS_FAILED: Counter = "frontdesk_raft_proposals_failed_total";
    /// Time to write to the Raft log on disk, including fsync and retries.
    RAFT_DISK_COMMIT_SECONDS: Histogram = "frontdesk_raft_disk_commit_seconds";
    /// Changes written to the Raft log on disk at once.
    RAFT_DISK_COMMIT_ENTRIES: Histogram = "frontdesk_raft_disk_commit_entries";
    /// Failed writes to the Raft log on disk. The voter does not vote until a retry succeeds.
    RAFT_DISK_COMMIT_FAILURES: Counter = "frontdesk_raft_disk_commit_failures_total";
}
