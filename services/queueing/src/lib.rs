//! The role that keeps the order in which conversations wait, and tells visitors their position and
//! estimated wait.
//!
//! All state is derived from the conversations and can be rebuilt. This role must never be the only
//! place that knows about a waiting conversation. One group, which is a single task, owns all
//! queues of a site. A transfer between queues therefore stays within one task, and no two tasks
//! handle the same conversation.
//!
//! `sessions` pushes every changed conversation, so this role reads the open ones only after a
//! takeover or a lost push, and in a slow audit (`reconciler`). `routing` gets the same pushes and
//! sorts them by the same rule, so it asks nothing here, and assigns chats while this role is away.
//!
//! This role also wakes conversations, because a conversation has no task or clock of its own. When
//! an alarm or another timer is due, it sends `CheckTimers`, and the conversation decides what
//! follows. For a conversation that is snoozed or in the inbox, the journal stores the timer, and
//! this role loads it only in its last minute. Its memory therefore does not grow with the backlog.

mod alarm_checks;
mod check_intervals;
mod deps;
mod due_actions;
mod error;
mod finished_chats;
mod group_loop;
mod mailboxes;
mod metrics;
mod overflow;
mod position_updates;
mod reconciler;
mod service;
mod settings;
mod site_configs;
mod site_group;
mod site_state;
#[cfg(test)]
mod tests;

pub use deps::QueueingDeps;
pub use service::{QueueingService, SiteGroupStatus, start_queueing};
pub use settings::QueueingSettings;
