//! The metrics of this role.

use frontdesk_core::conversation::{CommandError, CommandOutcome};
use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};

#[derive(Clone)]
pub(crate) struct SessionsMetrics {
    commands_done: Counter,
    messages_sent: Counter,
    duplicate_messages: Counter,
    commands_rejected: Counter,
    rejections_by_reason: [Counter; 5],
    pub(crate) commands_unavailable: Counter,
    pub(crate) requests_refused_by_full_mailbox: Counter,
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
        let commands = |name| counter!("frontdesk_sessions_commands_total", "outcome" => name);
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
            .map(|reason| counter!("frontdesk_sessions_rejections_total", "reason" => reason)),
            commands_unavailable: commands("unavailable"),
            requests_refused_by_full_mailbox: counter!("frontdesk_sessions_mailbox_refused_total"),
            conversations_loaded: counter!("frontdesk_sessions_loads_total"),
            conversations_evicted: counter!("frontdesk_sessions_evictions_total"),
            conversations_reloaded: counter!("frontdesk_sessions_reloads_total"),
            append_conflicts: counter!("frontdesk_sessions_conflicts_total"),
            lost_events: counter!("frontdesk_sessions_events_lost_total"),
            shards_fenced: counter!("frontdesk_sessions_shards_fenced_total"),
            lost_publishes: counter!("frontdesk_sessions_publishes_lost_total"),
            dropped_notifications: counter!("frontdesk_sessions_notifications_dropped_total"),
            conversations_in_memory: gauge!("frontdesk_sessions_conversations_in_memory"),
            mailbox_depth: gauge!("frontdesk_sessions_mailbox_depth"),
            mailbox_limit: gauge!("frontdesk_sessions_mailbox_limit"),
            commit_seconds: histogram!("frontdesk_sessions_commit_seconds"),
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
                    CommandError::Invalid(_) => 2,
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
