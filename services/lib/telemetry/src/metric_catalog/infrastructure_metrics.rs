//! Metrics of the infrastructure: journal, files, bus, certificates and the process itself.

declare_metrics! {
    /// Records committed to the journal, which stores all conversations.
    JOURNAL_RECORDS: Counter = "frontdesk_journal_records_total";
    /// Records per journal transaction.
    JOURNAL_GROUP_RECORDS: Histogram = "frontdesk_journal_group_records";
    /// Time to commit a journal transaction. Messages are acknowledged only afterwards.
    JOURNAL_COMMIT_SECONDS: Histogram = "frontdesk_journal_commit_seconds";
    /// Journal transactions that failed. Clients must send their messages again.
    JOURNAL_GROUP_FAILURES: Counter = "frontdesk_journal_group_failures_total";
    /// Writes of conversation events to the journal, by result. SQLite only.
    JOURNAL_APPENDS: Counter = "frontdesk_journal_appends_total", labels [APPEND_OUTCOME];
    /// Writes waiting for the journal, measured at the start of each transaction. SQLite only.
    JOURNAL_QUEUE_DEPTH: Gauge = "frontdesk_journal_queue_depth";
    /// Maximum number of writes that may wait for the journal. SQLite only.
    JOURNAL_QUEUE_LIMIT: Gauge = "frontdesk_journal_queue_limit";
    /// Failed checkpoints of the journal. Its write-ahead log grows until one succeeds. SQLite
    /// only.
    JOURNAL_CHECKPOINT_FAILURES: Counter = "frontdesk_journal_checkpoint_failures_total";
    /// When the newest scheduled backup began, as Unix time; 0 if there is none. One machine only.
    BACKUP_LAST_SUCCESS_TIMESTAMP_SECONDS: Gauge =
        "frontdesk_backup_last_success_timestamp_seconds";
    /// 1 if no scheduled backup is younger than one and a half intervals, otherwise 0.
    BACKUP_OVERDUE: Gauge = "frontdesk_backup_overdue";
    /// Duration of file operations, including failed ones. `put` includes the wait for the client.
    FILE_OPERATION_SECONDS: Histogram = "frontdesk_file_operation_seconds", labels [FILE_OPERATION];
    /// Failed operations on the file storage.
    FILE_OPERATION_FAILURES: Counter =
        "frontdesk_file_operation_failures_total", labels [FILE_OPERATION];
    /// Batches of events and notices for gateways, by transport and result.
    BUS_PUBLISHES: Counter = "frontdesk_bus_publishes_total", labels [BUS_MODE, PUBLISH_OUTCOME];
    /// Batches for gateways that were queued for Redis but dropped later.
    BUS_BATCHES_DROPPED: Counter = "frontdesk_bus_batches_dropped_total";
    /// Messages from Redis that could not be decoded.
    BUS_MESSAGES_UNREADABLE: Counter = "frontdesk_bus_messages_unreadable_total";
    /// Messages from Redis that were dropped because their MAC was wrong. Any increase means that
    /// somebody else publishes on Frontdesk's channels.
    BUS_MESSAGES_FORGED: Counter = "frontdesk_bus_messages_forged_total";
    /// Steps of acknowledgements and deliveries that took over a second.
    SLOW_STEPS: Counter = "frontdesk_slow_steps_total", labels [MESSAGE_STEP];
    /// How far this machine's clock is ahead of the time that Frontdesk uses. Negative if it is
    /// behind.
    CLOCK_OFFSET_SECONDS: Gauge = "frontdesk_clock_offset_seconds";
    /// 1 while this gateway receives messages through Redis, otherwise 0.
    BUS_CONNECTED: Gauge = "frontdesk_bus_connected";
    /// Round-trip time of a test message through Redis.
    BUS_PROBE_SECONDS: Histogram = "frontdesk_bus_probe_seconds";
    /// Time since the last test message that came back from Redis was sent. It grows while Redis
    /// fails.
    BUS_PROBE_AGE_SECONDS: Gauge = "frontdesk_bus_probe_age_seconds";
    /// Attempts to reconnect to Redis, as publisher or subscriber.
    BUS_RECONNECTS: Counter = "frontdesk_bus_reconnects_total", labels [REDIS_CONNECTION_SIDE];
    /// Times a gateway noticed lost deliveries. It then checks the conversations of their sender.
    GATEWAY_BUS_LOSSES: Counter = "frontdesk_gateway_bus_losses_total";
    /// Clients that had missed an event, found by the check after a loss. They receive it afterwards.
    GATEWAY_GAPS_DETECTED: Counter = "frontdesk_gateway_gaps_detected_total";
    /// Pages of history read for clients that had missed events.
    GATEWAY_HISTORY_PAGES: Counter = "frontdesk_gateway_history_pages_total";
    /// Events and notices from the bus that could not be decoded and were skipped.
    GATEWAY_UNREADABLE_DELIVERIES: Counter = "frontdesk_gateway_unreadable_deliveries_total";
    /// Panics in tasks and threads. Each one is a bug; the log names the location in the code.
    TASKS_PANICS: Counter = "frontdesk_tasks_panics_total";
    /// Failed tasks that the supervisor starts again. The log names each one.
    TASKS_RESTARTS: Counter = "frontdesk_tasks_restarts_total";
    /// When a certificate in use expires, as Unix time. gateway: the one that clients see; 0 until
    /// ACME has delivered one. cluster: the one between processes. authority: its newest CA.
    TLS_EXPIRY_TIMESTAMP_SECONDS: Gauge =
        "frontdesk_tls_expiry_timestamp_seconds", labels [CERTIFICATE];
    /// Reloads of changed TLS certificates, by result. failed: the old certificate stays in use, and
    /// the process tries again every 5 seconds.
    TLS_RELOADS: Counter = "frontdesk_tls_reloads_total", labels [RELOAD_OUTCOME];
    /// Trace spans exported to the collector, by result. failed: the spans are lost.
    TRACES_EXPORTED_SPANS: Counter =
        "frontdesk_traces_exported_spans_total", labels [EXPORT_OUTCOME];
    /// Trace spans dropped before export because a limit was reached, by reason.
    TRACES_DROPPED_SPANS: Counter =
        "frontdesk_traces_dropped_spans_total", labels [SPAN_DROP_REASON];
    /// CPU time used by the process, in user and system mode.
    PROCESS_CPU_SECONDS: Counter = "process_cpu_seconds_total";
    /// Physical memory (RAM) used by the process.
    PROCESS_RESIDENT_MEMORY_BYTES: Gauge = "process_resident_memory_bytes";
    /// Open file descriptors of the process, including network connections.
    PROCESS_OPEN_FDS: Gauge = "process_open_fds";
}
