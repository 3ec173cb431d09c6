//! The metrics of this role.

use frontdesk_conversation::{CommandError, CommandOutcome};
use frontdesk_telemetry::metric_catalog::{self, Counter, Gauge, Histogram};

#[derive(Clone)]
pub(crate) struct SessionsMetrics {
    commands_done: Counter,
    messages_sent: Counter,
    duplicate_messages: Counter,
    commands_rejected: Counter,
    rejections_by_reason: [Counter; 5],
    pub(crate) commands_unavailable: Counter,
    pub(crate) requests_rejected_by_full_mailbox: Counter,
    pub(crate) conversations_loaded: Counter,
    pub(crate) conversations_evicted: Counter,
    pub(crate) conversations_reloaded: Counter,
    pub(crate) append_conflicts: Counter,
    pub(crate) lost_events: Counter,
    pub(crate) shards_fenced: Counter,
    pub(crate) lost_publishes: Counter,
    pub(crate) dropped_notifications: Counter,
    pub(crate) conversations_in_memory: Gauge,
    pub(crate) mailbox_depth: Gauge,
    pub(crate) mailbox_limit: Gauge,
    pub(crate) commit_seconds: Histogram,
}

impl SessionsMetrics {
    pub(crate) fn new() -> Self {
        let commands = |name| metric_catalog::SESSIONS_COMMANDS.with_labels([name]);
        Self {
            commands_done: commands("done"),
            messages_sent: commands("sent"),
            duplicate_messages: commands("duplicate"),
            commands_rejected: commands("rejected"),
            rejections_by_reason: [
                "not_found",
                "forbidden",
                "invalid",
                "wrong_state",
                "missing_predecessor",
            ]
            .map(|reason| metric_catalog::SESSIONS_REJECTIONS.with_labels([reason])),
            commands_unavailable: commands("unavailable"),
            requests_rejected_by_full_mailbox: metric_catalog::SESSIONS_MAILBOX_REJECTED.handle(),
            conversations_loaded: metric_catalog::SESSIONS_LOADS.handle(),
            conversations_evicted: metric_catalog::SESSIONS_EVICTIONS.handle(),
            conversations_reloaded: metric_catalog::SESSIONS_RELOADS.handle(),
            append_conflicts: metric_catalog::SESSIONS_CONFLICTS.handle(),
            lost_events: metric_catalog::SESSIONS_EVENTS_LOST.handle(),
            shards_fenced: metric_catalog::SESSIONS_SHARDS_FENCED.handle(),
            lost_publishes: metric_catalog::SESSIONS_PUBLISHES_LOST.handle(),
            dropped_notifications: metric_catalog::SESSIONS_NOTIFICATIONS_DROPPED.handle(),
            conversations_in_memory: metric_catalog::SESSIONS_CONVERSATIONS_IN_MEMORY.handle(),
            mailbox_depth: metric_catalog::SESSIONS_MAILBOX_DEPTH.handle(),
            mailbox_limit: metric_catalog::SESSIONS_MAILBOX_LIMIT.handle(),
            commit_seconds: metric_catalog::SESSIONS_COMMIT_SECONDS.handle(),
        }
    }

    /// Counts an answered command.
    pub(crate) fn count_answered_command(&self, result: &Result<CommandOutcome, CommandError>) {
        let counter = match result {
            Ok(CommandOutcome::Done) => &self.commands_done,
            Ok(CommandOutcome::Sent { duplicate: false, .. }) => &self.messages_sent,
            Ok(CommandOutcome::Sent { duplicate: true, .. }) => &self.duplicate_messages,
            Err(reject) => {
                let reason = match reject {
                    CommandError::NotFound => 0,
                    CommandError::Forbidden(_) => 1,
                    CommandError::Invalid(_) | CommandError::TooLarge(_) => 2,
                    CommandError::InvalidState(_) => 3,
                    CommandError::OutOfOrder(_) => 4,
                };
                self.rejections_by_reason[reason].increment(1);
                &self.commands_rejected
            }
        };
        counter.increment(1);
    }
}
