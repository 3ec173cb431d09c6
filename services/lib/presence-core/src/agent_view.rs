//! Agents as the other roles see them. This module holds data only; `agent_presence` contains the
//! rules for changes.

use super::agent_queue_limit::AgentQueueLimit;
use crate::skills::Skills;
use frontdesk_core::ids::{AgentId, ConversationId, NodeId, QueueId, SiteId};
use frontdesk_core::language::Language;
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Whether an agent is available. The most available status sorts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AgentStatus {
    /// Gets new chats.
    Online,
    /// At work, but gets no new chats.
    Busy,
    /// Not at the desk.
    Away,
    /// Not signed in.
    Offline,
}

/// The settings of an agent, from `desk`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AgentProfile {
    /// Display name, at most 80 characters.
    pub name: Arc<str>,
    /// Slots, 1–100.
    pub capacity: u32,
    /// Queues that the agent serves, preferred ones first. Empty: all queues of the site.
    pub queues: Vec<QueueId>,
    pub supervisor: bool,
    /// The agent is a bot. Its work does not count as the staff's in statistics.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bot: bool,
    #[serde(default, skip_serializing_if = "Skills::is_empty")]
    pub skills: Skills,
    /// For queues that require the visitor's language.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub languages: Vec<Language>,
    /// How many conversations of a queue the agent may have at once. Queues without an entry have
    /// no such limit.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub queue_limits: BTreeMap<QueueId, u32>,
}

/// Why slots of an agent are taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReservationState {
    /// By an offer until this time.
    Reserved(Timestamp),
    /// By a chat, until it is released.
    Active,
    /// By the wrap-up after a chat until this time.
    WrapUp(Timestamp),
}

/// The slots that one conversation takes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Reservation {
    pub conversation: ConversationId,
    /// In slots.
    pub weight: u32,
    pub state: ReservationState,
    /// Set if the queue limits its conversations for each agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub queue_limit: Option<AgentQueueLimit>,
}

/// An agent as the other roles see it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AgentView {
    pub site: SiteId,
    pub id: AgentId,
    /// From `desk`.
    pub profile: AgentProfile,
    /// `Offline` if there is no connection and the grace period is over.
    pub status: AgentStatus,
    pub status_reason: Arc<str>,
    /// When the status last changed.
    pub status_since: Timestamp,
    /// Taken slots.
    pub used_slots: u32,
    pub reservations: Vec<Reservation>,
    /// The chats that `without_plain_chats` has left out.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub omitted_chats: u32,
    /// Since when the agent has been idle; for the longest-idle policy.
    pub idle_since: Timestamp,
    /// When the agent last got a conversation; for round-robin.
    pub last_assigned_at: Timestamp,
    /// Missed offers in a row, if they are counted.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub missed_offers: u32,
    /// Pushes reach the agent, who therefore gets offers during a longer grace period.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub on_call: bool,
    /// Gateways to which the agent is connected, with the number of connections.
    pub gateways: Vec<(NodeId, u32)>,
    /// Rises with every change of this agent.
    pub revision: u64,
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

impl AgentView {
    pub fn new_offline(site: SiteId, id: AgentId, profile: AgentProfile, now: Timestamp) -> Self {
        Self {
            site,
            id,
            profile,
            status: AgentStatus::Offline,
            status_reason: Arc::from(""),
            status_since: now,
            used_slots: 0,
            reservations: Vec::new(),
            idle_since: now,
            last_assigned_at: Timestamp::ZERO,
            missed_offers: 0,
            omitted_chats: 0,
            on_call: false,
            gateways: Vec::new(),
            revision: 0,
        }
    }

    /// Only counts the active reservations to which no limit of a queue applies.
    pub fn without_plain_chats(&self) -> Self {
        let mut view = self.clone();
        view.reservations
            .retain(|r| r.state != ReservationState::Active || r.queue_limit.is_some());
        view.omitted_chats += (self.reservations.len() - view.reservations.len()) as u32;
        view
    }

    pub fn count_active_chats(&self) -> u32 {
        let listed = self.reservations.iter().filter(|r| r.state == ReservationState::Active);
        listed.count() as u32 + self.omitted_chats
    }

    /// Whether an offer can reach the agent.
    pub fn is_reachable(&self) -> bool {
        self.on_call || !self.gateways.is_empty()
    }

    pub fn is_online(&self) -> bool {
        self.status == AgentStatus::Online && self.is_reachable()
    }

    /// Slots free for new chats; 0 unless the agent is online.
    pub fn free_slots(&self) -> u32 {
        if self.is_online() { self.profile.capacity.saturating_sub(self.used_slots) } else { 0 }
    }

    pub fn serves_queue(&self, queue: &QueueId) -> bool {
        self.queue_preference_rank(queue).is_some()
    }

    /// The position of the queue in the agent's list, from 0; `None` if the agent does not serve
    /// it.
    pub fn queue_preference_rank(&self, queue: &QueueId) -> Option<usize> {
        match self.profile.queues.as_slice() {
            [] => Some(0),
            queues => queues.iter().position(|served| served == queue),
        }
    }

    pub fn speaks_language(&self, language: &Language) -> bool {
        self.profile.languages.contains(language)
    }

    /// How many conversations of the queue the agent may have at once, if the queue allows each
    /// agent `max`.
    pub fn queue_limit(&self, queue: &QueueId, max: Option<u32>) -> Option<u32> {
        self.profile.queue_limits.get(queue).copied().into_iter().chain(max).min()
    }

    /// How many conversations of a queue the agent could take now, if each takes `weight` slots and
    /// the queue allows each agent `max`.
    pub fn max_new_conversations(&self, queue: &QueueId, weight: u32, max: Option<u32>) -> u32 {
        if !self.serves_queue(queue) {
            return 0;
        }
        let free_by_slots = self.free_slots() / weight.max(1);
        let Some(limit) = self.queue_limit(queue, max) else { return free_by_slots };
        let current =
            u32::try_from(self.reservations_counted_for_limit(queue).count()).unwrap_or(u32::MAX);
        free_by_slots.min(limit.saturating_sub(current))
    }

    /// Reservations that count for a queue, including those in wrap-up.
    pub fn reservations_counted_for_limit<'v>(
        &'v self,
        queue: &'v QueueId,
    ) -> impl Iterator<Item = &'v Reservation> {
        let counts = |r: &&Reservation| r.queue_limit.as_ref().is_some_and(|c| c.queue == *queue);
        self.reservations.iter().filter(counts)
    }
}

impl AgentProfile {
    /// An agent, supervisor or bot, according to the profile.
    pub fn to_participant(&self, id: AgentId) -> Participant {
        let kind = match (self.supervisor, self.bot) {
            (true, _) => ParticipantKind::Supervisor,
            (false, true) => ParticipantKind::Bot,
            (false, false) => ParticipantKind::Agent,
        };
        Participant { kind, id: id.as_uuid(), name: self.name.clone() }
    }
}
