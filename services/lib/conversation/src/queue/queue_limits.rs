//! Finds conversations that their queue does not serve: they arrived outside the opening hours or
//! when the queue was full, or have waited for too long. The configuration decides what happens to
//! them. A conversation that had an agent never leaves because of its time of arrival.

use super::site_queues::SiteQueues;
use super::waiting_conversation::WaitingConversation;
use super::waiting_queue::OfferState;
use crate::opening_hours::{OpeningHours, OpeningState, open_time_since};
use crate::{ContactStatus, QueuedReason, UnservedAction, UnservedReason};
use frontdesk_core::ids::{ConversationId, QueueId};
use frontdesk_core::setting_schema::{DurationOrNever, OptionalDuration};
use frontdesk_core::silence::{Reachability, SilenceTimer};
use frontdesk_core::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::HashSet;

/// The configured treatment of a conversation that is not served.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(title = "Unserved policy")]
pub enum UnservedPolicy {
    /// It waits anyway.
    Wait,
    /// It waits in another queue.
    Queue(QueueId),
    /// It moves to the inbox, and the visitor is asked for contact details.
    #[default]
    Form,
    /// It keeps its place, and the visitor is asked for contact details.
    Callback,
}

/// How many conversations may wait in a queue and how long, and what happens to the others.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct QueueLimits {
    /// For a conversation that arrives outside the opening hours.
    pub when_closed: UnservedPolicy,
    /// The queue is full when so many conversations are waiting.
    #[schemars(range(min = 1, max = 100_000))]
    pub max_waiting: Option<u32>,
    /// For a conversation that arrives when the queue is full. `wait` is not possible.
    pub when_full: UnservedPolicy,
    /// The longest wait in this queue. Only opening hours count.
    #[serde(with = "OptionalDuration")]
    #[schemars(extend("x-range" = WAIT_RANGE))]
    pub max_wait: Option<Millis>,
    /// For a conversation that has waited for `max_wait`. `wait` is not possible.
    pub when_max_wait_reached: UnservedPolicy,
    /// After this wait the visitor is asked for contact details, and keeps the place in the queue.
    /// `0s`: never.
    #[serde(with = "DurationOrNever")]
    #[schemars(extend("x-range" = WAIT_RANGE))]
    pub ask_for_contact_after: Option<Millis>,
}

/// An agent must have time to get an offer.
const WAIT_RANGE: [&str; 2] = ["30s", "7days"];

impl Default for QueueLimits {
    fn default() -> Self {
        Self { ask_for_contact_after: Some(Millis::from_mins(3)), ..Self::NONE }
    }
}

/// The conversations that a queue does not serve at a moment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UnservedConversations {
    /// Each with the reason, and what happens to it.
    pub entries: Vec<(ConversationId, UnservedReason, UnservedAction)>,
    /// When the queue opens again. Set only outside the opening hours, if known.
    pub opens_at: Option<Timestamp>,
    /// When there may be more such conversations although nothing else happens.
    pub next_check_at: Option<Timestamp>,
}

impl QueueLimits {
    pub const NONE: Self = Self {
        when_closed: UnservedPolicy::Form,
        max_waiting: None,
        when_full: UnservedPolicy::Form,
        max_wait: None,
        when_max_wait_reached: UnservedPolicy::Form,
        ask_for_contact_after: None,
    };

    fn policy_for_reason(&self, reason: UnservedReason) -> &UnservedPolicy {
        match reason {
            UnservedReason::OutOfHours => &self.when_closed,
            UnservedReason::QueueFull => &self.when_full,
            UnservedReason::WaitedTooLong => &self.when_max_wait_reached,
        }
    }

    /// Whether there is no limit besides the opening hours.
    pub fn is_unlimited(&self) -> bool {
        self.max_waiting.is_none() && self.max_wait.is_none()
    }

    /// Queues to which rejected conversations may move.
    pub fn fallback_queues(&self) -> impl Iterator<Item = &QueueId> {
        let policies = [&self.when_closed, &self.when_full, &self.when_max_wait_reached];
        policies.into_iter().filter_map(|policy| match policy {
            UnservedPolicy::Queue(queue) => Some(queue),
            UnservedPolicy::Wait | UnservedPolicy::Form | UnservedPolicy::Callback => None,
        })
    }

    fn choose_unserved_action(
        &self,
        entry: &WaitingConversation,
        reason: UnservedReason,
    ) -> Option<UnservedAction> {
        let is_new_arrival = match entry.arrival.reason {
            QueuedReason::Started
            | QueuedReason::Reopened
            | QueuedReason::Unserved(_)
            | QueuedReason::Rule
            | QueuedReason::QuickReplies => true,
            QueuedReason::Transferred
            | QueuedReason::AgentLost
            | QueuedReason::ContactProvided
            | QueuedReason::Released
            | QueuedReason::VisitorLeft
            | QueuedReason::Moved
            | QueuedReason::Woken(_)
            | QueuedReason::TransferReturned => false,
        };

        let concerns_arrival = reason != UnservedReason::WaitedTooLong;
        let was_transferred = entry.arrival.reason == QueuedReason::Transferred;
        let was_snoozed = matches!(entry.arrival.reason, QueuedReason::Woken(_));
        match self.policy_for_reason(reason) {
            UnservedPolicy::Wait => None,
            _ if entry.contact_status == ContactStatus::Provided => None,
            UnservedPolicy::Queue(queue)
                if !concerns_arrival || is_new_arrival || was_transferred =>
            {
                Some(UnservedAction::MoveToQueue(queue.clone()))
            }
            // A visitor who was rejected does not get past the limit by writing again.
            UnservedPolicy::Form if was_snoozed => (entry.contact_status
                == ContactStatus::Requested)
                .then_some(UnservedAction::MoveToInbox),
            UnservedPolicy::Form if !concerns_arrival || is_new_arrival => {
                Some(UnservedAction::MoveToInbox)
            }
            UnservedPolicy::Callback if entry.contact_status == ContactStatus::NotRequested => {
                Some(UnservedAction::OfferCallback)
            }
            UnservedPolicy::Queue(_) | UnservedPolicy::Form | UnservedPolicy::Callback => None,
        }
    }
}

impl SiteQueues {
    /// Finds the conversations that the queue does not serve. A conversation with an open offer is
    /// never moved, but its visitor may be asked for contact details.
    pub fn find_unserved(
        &self,
        queue: &QueueId,
        limits: &QueueLimits,
        hours: Option<&OpeningHours>,
        reachability: Reachability,
        now: Timestamp,
    ) -> UnservedConversations {
        let conversations: Vec<_> =
            self.queued_conversations(queue).map(|p| (&p.entry, p.offer_state)).collect();
        let mut unserved = limits.select_unserved(&conversations, hours, reachability, now);
        limits.add_contact_requests(&mut unserved, &conversations, hours, now);
        unserved
    }
}

impl QueueLimits {
    /// Checks all conversations of a queue with these limits.
    pub fn select_unserved(
        &self,
        conversations: &[(&WaitingConversation, OfferState)],
        hours: Option<&OpeningHours>,
        reachability: Reachability,
        now: Timestamp,
    ) -> UnservedConversations {
        let over_limit = self.find_over_waiting_limit(conversations);
        let opening = hours.map(|hours| hours.opening_state(now));
        let is_closed_now = matches!(opening, Some(OpeningState::Closed { .. }));
        let opens_at = match opening {
            Some(OpeningState::Closed { until }) => until,
            None | Some(OpeningState::Open { .. }) => None,
        };
        let mut unserved = UnservedConversations { opens_at, ..UnservedConversations::default() };
        for (entry, _) in
            conversations.iter().filter(|(_, offer_state)| *offer_state == OfferState::NotOffered)
        {
            let arrived_at = entry.arrival.at;
            let remaining = self.max_wait.map(|max| {
                let remaining = max.saturating_sub(open_time_since(hours, arrived_at, now));
                if remaining > Millis::ZERO {
                    return remaining;
                }
                // After an outage, the agents must first have had a chance to take the chat.
                SilenceTimer::QueueWait.start(arrived_at, max).earliest_end(reachability).since(now)
            });
            let reasons = [
                (is_closed_now && hours.is_some_and(|hours| !hours.is_open(arrived_at)))
                    .then_some(UnservedReason::OutOfHours),
                over_limit.contains(&entry.conversation).then_some(UnservedReason::QueueFull),
                (remaining == Some(Millis::ZERO)).then_some(UnservedReason::WaitedTooLong),
            ];
            let mut reasons = reasons.into_iter().flatten();
            let unserved_action = reasons
                .find_map(|reason| Some((reason, self.choose_unserved_action(entry, reason)?)));
            match (unserved_action, remaining) {
                (Some((reason, action)), _) => {
                    unserved.entries.push((entry.conversation, reason, action));
                }
                (None, Some(remaining)) if remaining > Millis::ZERO => {
                    let next_check_at = match opening {
                        None | Some(OpeningState::Open { .. }) => Some(now + remaining),
                        // If the queue closes before that, the real time is later. It is then
                        // checked again.
                        Some(OpeningState::Closed { until }) => {
                            until.map(|until| until + remaining)
                        }
                    };
                    unserved.next_check_at =
                        unserved.next_check_at.into_iter().chain(next_check_at).min();
                }
                (None, _) => {}
            }
        }
        unserved
    }

    /// Asks visitors for contact details after a long wait, also while offers keep expiring.
    fn add_contact_requests(
        &self,
        unserved: &mut UnservedConversations,
        conversations: &[(&WaitingConversation, OfferState)],
        hours: Option<&OpeningHours>,
        now: Timestamp,
    ) {
        let ends_with_request =
            matches!(self.when_max_wait_reached, UnservedPolicy::Form | UnservedPolicy::Callback);
        let max_wait = self.max_wait.filter(|_| ends_with_request);
        let Some(ask_after) = self.ask_for_contact_after.into_iter().chain(max_wait).min() else {
            return;
        };

        let handled: HashSet<_> = unserved.entries.iter().map(|(id, ..)| *id).collect();
        let wait_counts_from = match hours.map(|hours| hours.opening_state(now)) {
            None | Some(OpeningState::Open { .. }) => Some(now),
            Some(OpeningState::Closed { until }) => until,
        };
        for (entry, _) in conversations {
            if entry.contact_status != ContactStatus::NotRequested
                || handled.contains(&entry.conversation)
            {
                continue;
            }
            let remaining = ask_after.saturating_sub(open_time_since(hours, entry.arrival.at, now));
            if remaining == Millis::ZERO {
                let reason = UnservedReason::WaitedTooLong;
                let action = UnservedAction::OfferCallback;
                unserved.entries.push((entry.conversation, reason, action));
            } else {
                let due_at = wait_counts_from.map(|from| from + remaining);
                unserved.next_check_at = unserved.next_check_at.into_iter().chain(due_at).min();
            }
        }
    }

    /// Conversations that arrived when the queue was full.
    fn find_over_waiting_limit(
        &self,
        conversations: &[(&WaitingConversation, OfferState)],
    ) -> HashSet<ConversationId> {
        let Some(max) = self.max_waiting.and_then(|max| usize::try_from(max).ok()) else {
            return HashSet::new();
        };
        let mut by_arrival: Vec<_> =
            conversations.iter().map(|(entry, _)| (entry.arrival.at, entry.conversation)).collect();
        by_arrival.sort_unstable();
        by_arrival.into_iter().skip(max).map(|(_, conversation)| conversation).collect()
    }
}
