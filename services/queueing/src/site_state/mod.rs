//! One site within its group: its queues, the agents who serve them, and the conversations that the
//! queues do not serve.

mod queue_positions;
mod wait_estimates;

use crate::overflow::UnservedConversation;
use crate::position_updates::{self, PositionUpdateFilter};
use frontdesk_conversation::automation::rules::AlarmTime;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::opening_hours::{OpeningHours, OpeningState};
use frontdesk_conversation::queue::{
    AlarmSchedule, OnlineAgentCounts, OrderKey, SharedCapacity, SiteQueues,
};
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation_rpc::api::queueing::{QueueKey, QueueView};
use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentView;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

#[derive(Default)]
pub(crate) struct SiteState {
    pub(crate) queues: SiteQueues,
    /// Conversations for which an alarm may become due.
    pub(crate) alarm_schedule: AlarmSchedule,
    agents: HashMap<AgentId, Arc<AgentView>>,
    /// The total capacity of `agents`.
    agent_counts: OnlineAgentCounts,
    pub(crate) config: Option<Arc<EngineConfig>>,
    /// By queue, and by the target for the first answer that the queue or a priority sets.
    pub(crate) alarm_times: HashMap<QueueId, BTreeMap<Option<Millis>, Vec<AlarmTime>>>,
    pub(crate) position_updates: PositionUpdateFilter,
    /// No position updates are sent before this time.
    pub(crate) next_position_update: Option<Instant>,
    /// The next check for conversations that the queues do not serve.
    pub(crate) next_unserved_check: Option<Instant>,
    /// The next check for due alarms.
    pub(crate) next_alarm_check: Option<Instant>,
    /// Shortest time between two checks for unserved conversations. It grows with the duration of a
    /// check.
    pub(crate) min_unserved_check_interval: Duration,
}

/// The conversations that the queues of a site do not serve.
#[derive(Default)]
pub(crate) struct UnservedCheckResult {
    pub(crate) conversations: Vec<(QueueId, UnservedConversation)>,
    /// The next time at which the result may change without any event, or at which a queue with
    /// waiting conversations opens or closes.
    pub(crate) next_check_at: Option<Timestamp>,
}

impl SiteState {
    pub(crate) fn set_config(&mut self, config: Arc<EngineConfig>) {
        if self.config.as_ref().is_some_and(|known| Arc::ptr_eq(known, &config)) {
            return;
        }
        let with_times = |queue: &QueueConfig| {
            let of_priorities = config.tickets.priorities.iter().map(|one| one.answer_within);
            let targets = of_priorities.filter(Option::is_some).chain([queue.answer_within]);
            let times = targets.map(|target| (target, config.rules.alarm_times(&queue.id, target)));
            (queue.id.clone(), BTreeMap::from_iter(times))
        };
        self.alarm_times = config.queues.iter().map(with_times).collect();
        self.config = Some(config);
    }

    /// Stores an agent's state. Returns false if it is outdated.
    pub(crate) fn update_agent(&mut self, view: Arc<AgentView>) -> bool {
        let previous = self.agents.get(&view.id);
        if previous.is_some_and(|previous| previous.revision >= view.revision) {
            return false;
        }
        self.agent_counts.recount_changed_agent(previous.map(Arc::as_ref), &view);
        self.agents.insert(view.id, view);
        true
    }

    pub(crate) fn find_agent(&self, agent_id: AgentId) -> Option<&AgentView> {
        self.agents.get(&agent_id).map(Arc::as_ref)
    }

    pub(crate) fn agents(&self) -> impl Iterator<Item = &AgentView> {
        self.agents.values().map(Arc::as_ref)
    }

    pub(crate) fn queue_config(&self, queue: &QueueId) -> Option<&QueueConfig> {
        self.config.as_ref()?.find_queue(queue)
    }

    pub(crate) fn opening_hours(&self, queue: &QueueConfig) -> Option<&OpeningHours> {
        self.config.as_ref()?.opening_hours_of_queue(queue).map(Arc::as_ref)
    }

    fn next_opening_time(&self, queue: &QueueId, now: Timestamp) -> Option<Timestamp> {
        let hours = self.queue_config(queue).and_then(|config| self.opening_hours(config))?;
        match hours.opening_state(now) {
            OpeningState::Closed { until } => until,
            OpeningState::Open { .. } => None,
        }
    }

    /// All queues with waiting conversations and the `additional_queues`, with the agents'
    /// capacity for them.
    fn queues_and_shared_capacity(
        &self,
        additional_queues: impl IntoIterator<Item = QueueId>,
    ) -> (Vec<QueueId>, SharedCapacity) {
        let mut queues: Vec<QueueId> = self.queues.non_empty_queues().cloned().collect();
        queues.extend(additional_queues);
        queues.sort_unstable();
        queues.dedup();
        let weight = |queue: &QueueId| self.queue_config(queue).map_or(1, |config| config.weight);
        let weighted: Vec<_> = queues.iter().map(|q| (q.clone(), weight(q))).collect();
        (queues, SharedCapacity::from_agent_counts(&weighted, &self.agent_counts))
    }

    /// The number of conversations before `order_key`, in each of the queues.
    fn count_ahead_by_queue(&self, queues: &[QueueId], order_key: &OrderKey) -> Vec<u32> {
        queues.iter().map(|queue| self.queues.count_unoffered_before(queue, order_key)).collect()
    }

    /// Finds the conversations that the queues do not serve at this time.
    pub(crate) fn find_unserved_conversations(
        &self,
        reachability: Reachability,
        now: Timestamp,
    ) -> UnservedCheckResult {
        let mut result = UnservedCheckResult::default();
        let queues = self.config.iter().flat_map(|config| &config.queues);
        let is_limited = |queue: &&QueueConfig| {
            queue.hours.is_some()
                || !queue.limits.is_unlimited()
                || queue.limits.ask_for_contact_after.is_some()
        };
        for queue in queues.filter(is_limited) {
            if self.queues.queued_conversations(&queue.id).next().is_none() {
                continue;
            }

            let hours = self.opening_hours(queue);
            let unserved =
                self.queues.find_unserved(&queue.id, &queue.limits, hours, reachability, now);
            let next_change = hours.and_then(|hours| match hours.opening_state(now) {
                OpeningState::Open { until } | OpeningState::Closed { until } => until,
            });
            result.next_check_at = [result.next_check_at, unserved.next_check_at, next_change]
                .into_iter()
                .flatten()
                .min();

            let opens_at = unserved.opens_at;
            result.conversations.extend(unserved.entries.into_iter().map(
                |(conversation, reason, action)| {
                    (
                        queue.id.clone(),
                        UnservedConversation { conversation, reason, action, opens_at },
                    )
                },
            ));
        }
        result
    }

    /// The state of all configured queues.
    pub(crate) fn build_queue_views(
        &self,
        config: &EngineConfig,
        now: Timestamp,
    ) -> Vec<QueueView> {
        let (queues, shared_capacity) =
            self.queues_and_shared_capacity(config.queues.iter().map(|queue| queue.id.clone()));
        let build_view = |queue: &QueueConfig| {
            let counts = self.queues.queue_counts(&queue.id);
            let order_key = OrderKey::key_for_new_arrival(now, queue.priority_minutes);
            let mut counts_ahead = self.count_ahead_by_queue(&queues, &order_key);
            // Counts all conversations of the queue itself, even if another node's clock is ahead.
            for (_, own_count) in
                queues.iter().zip(&mut counts_ahead).filter(|(id, _)| **id == queue.id)
            {
                *own_count = counts.waiting;
            }

            let needed_slots = shared_capacity.compute_slots_to_free(&queue.id, &counts_ahead);
            let slots = shared_capacity.queue_chat_slots(&queue.id);
            let estimate = self.queues.estimate_wait(&queue.id, needed_slots, slots, now);
            QueueView {
                queue: QueueKey { site: config.id.clone(), queue: queue.id.clone() },
                title: queue.title.clone(),
                waiting: counts.waiting,
                offered: counts.offered,
                longest_wait_since: counts.oldest_since,
                estimated_wait: estimate.map(|e| position_updates::round_up_estimate(e.mean)),
                agents_online: shared_capacity.agent_count(&queue.id),
                assigned: self.queues.assigned_count(&queue.id),
                estimated_wait_p90: estimate.map(|e| position_updates::round_up_estimate(e.p90)),
            }
        };
        config.queues.iter().map(build_view).collect()
    }
}
