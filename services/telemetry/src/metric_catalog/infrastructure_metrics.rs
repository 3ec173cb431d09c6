//! Metrics of the infrastructure: journal, files, bus, certificates and the process itself.

use super::labels::{
    APPEND_OUTCOME, BUS_MODE, EXPORT_OUTCOME, FILE_OPERATION, MESSAGE_STEP, PUBLISH_OUTCOME,
    REDIS_CONNECTION_SIDE, RELOAD_OUTCOME, SPAN_DROP_REASON,
};
use super::{Metric, define_counter, define_gauge, define_histogram};

pub(super) const METRICS: &[Metric] = &[
    define_counter(
        "frontdesk_journal_groups_total",
        "Transactions committed to the journal, which stores all conversations.",
    ),
    define_counter("frontdesk_journal_records_total", "Records committed to the journal."),
    define_histogram("frontdesk_journal_group_records", "Records per journal transaction."),
    define_histogram(
        "frontdesk_journal_commit_seconds",
        "Time to commit a journal transaction. Messages are acknowledged only afterwards.",
    ),
    define_counter(
        "frontdesk_journal_group_failures_total",
        "Journal transactions that failed. Clients must send their messages again.",
    ),
    define_counter(
        "frontdesk_journal_appends_total",
        "Writes of conversation events to the journal, by result. SQLite only.",
    )
    .with_labels(&[APPEND_OUTCOME]),
    define_gauge(
        "frontdesk_journal_queue_depth",
        "Writes waiting for the journal, measured at the start of each transaction. SQLite only.",
    ),
    define_gauge(
        "frontdesk_journal_queue_limit",
        "Maximum number of writes that may wait for the journal. SQLite only.",
    ),
    define_counter(
        "frontdesk_journal_checkpoint_failures_total",
        "Failed checkpoints of the journal. Its write-ahead log grows until one succeeds. SQLite \
         only.",
    ),
    define_histogram(
        "frontdesk_file_operation_seconds",
        "Duration of file operations, including failed ones. `put` includes the wait for the client.",
    )
    .with_labels(&[FILE_OPERATION]),
    define_counter(
        "frontdesk_file_operation_failures_total",
        "Failed operations on the file storage.",
    )
    .with_labels(&[FILE_OPERATION]),
    define_counter(
        "frontdesk_bus_publishes_total",
        "Batches of events and notices for gateways, by transport and result.",
    )
    .with_labels(&[BUS_MODE, PUBLISH_OUTCOME]),
    define_counter(
        "frontdesk_bus_batches_dropped_total",
        "Batches for gateways that were queued for Redis but dropped later.",
    ),
    define_counter(
        "frontdesk_bus_messages_unreadable_total",
        "Messages from Redis that could not be decoded.",
    ),
    define_counter(
        "frontdesk_bus_messages_forged_total",
        "Messages from Redis that were dropped because their MAC was wrong. Any increase means \
         that somebody else publishes on Frontdesk's channels.",
    ),
    define_counter(
        "frontdesk_slow_steps_total",
        "Steps of acknowledgements and deliveries that took over a second.",
    )
    .with_labels(&[MESSAGE_STEP]),
    define_gauge(
        "frontdesk_clock_offset_seconds",
        "How far this machine's clock is ahead of the time that Frontdesk uses. Negative if it is \
         behind.",
    ),
    define_gauge(
        "frontdesk_bus_connected",
        "1 while this gateway receives messages through Redis, otherwise 0.",
    ),
    define_histogram(
        "frontdesk_bus_probe_seconds",
        "Round-trip time of a test message through Redis.",
    ),
    define_gauge(
        "frontdesk_bus_probe_age_seconds",
        "Time since the last test message that came back from Redis was sent. It grows while \
         Redis fails.",
    ),
    define_counter(
        "frontdesk_bus_reconnects_total",
        "Attempts to reconnect to Redis, as publisher or subscriber.",
    )
    .with_labels(&[REDIS_CONNECTION_SIDE]),
    define_counter(
        "frontdesk_gateway_bus_losses_total",
        "Times the bus reported lost events. The gateway then checks all its conversations.",
    ),
    define_counter(
        "frontdesk_gateway_gaps_detected_total",
        "Clients that had missed an event, found by a regular check. They receive it afterwards.",
    ),
    define_counter(
        "frontdesk_gateway_history_pages_total",
        "Pages of history read for clients that had missed events.",
    ),
    define_counter(
        "frontdesk_gateway_unreadable_deliveries_total",
        "Events and notices from the bus that could not be decoded and were skipped.",
    ),
    define_counter(
        "frontdesk_tasks_panics_total",
        "Panics in tasks and threads. Each one is a bug; the log names the location in the code.",
    ),
    define_counter(
        "frontdesk_tls_reloads_total",
        "Reloads of changed TLS certificates, by result. failed: the old certificate stays in use.",
    )
    .with_labels(&[RELOAD_OUTCOME]),
    define_counter(
        "frontdesk_traces_exported_spans_total",
        "Trace spans exported to the collector, by result. failed: the spans are lost.",
    )
    .with_labels(&[EXPORT_OUTCOME]),
    define_counter(
        "frontdesk_traces_dropped_spans_total",
        "Trace spans dropped before export because a limit was reached, by reason.",
    )
    .with_labels(&[SPAN_DROP_REASON]),
    define_counter(
        "process_cpu_seconds_total",
        "CPU time used by the process, in user and system mode.",
    ),
    define_gauge("process_resident_memory_bytes", "Physical memory (RAM) used by the process."),
    define_gauge(
        "process_open_fds",
        "Open file descriptors of the process, including network connections.",
    ),
];
