//! The order of waiting conversations, the position of each, and estimates of the waiting time.
//!
//! The conversation with the highest score is served first. The score is the waiting time plus the
//! priority, both in minutes. The priority is that of the queue, plus what rules and
//! supervisors have added. All scores grow equally fast, so the order of two conversations changes
//! only when a priority changes. `OrderKey` therefore contains the time of arrival minus the
//! priority. Every conversation is served in the end. This module must never forget a waiting
//! conversation, nor replace newer data by older data.

mod alarm_schedule;
mod alarms;
#[cfg(test)]
mod alarms_tests;
mod order_statistic_set;
mod queue_limits;
#[cfg(test)]
mod queue_limits_tests;
mod shared_capacity;
#[cfg(test)]
mod shared_capacity_tests;
mod site_queues;
#[cfg(test)]
mod tests;
mod wait_estimate;
mod waiting_conversation;
mod waiting_queue;

pub use alarm_schedule::{AlarmSchedule, SNOOZED_TIMER_HORIZON};
pub use alarms::{AlarmAssessment, DueAction, ObservedConversation, QueueAlarmSettings};
pub use queue_limits::{QueueLimits, UnservedConversations, UnservedPolicy};
pub use shared_capacity::{OnlineAgentCounts, SharedCapacity};
pub use site_queues::{MAX_TOMBSTONES, SiteQueues, SiteQueuesChange};
pub use wait_estimate::{HandlingTimes, QueueChatSlots, WaitEstimate};
pub use waiting_conversation::{OrderKey, PriorityAndWeight, WaitingConversation};
pub use waiting_queue::{OfferState, QueueCounts, QueuedConversation};
