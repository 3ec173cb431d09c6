//! The slots that queues share, because an agent of several queues takes the next conversation from
//! any of them.

use super::wait_estimate::QueueChatSlots;
use frontdesk_core::ids::QueueId;
use frontdesk_presence_core::AgentView;
use std::collections::{BTreeMap, HashMap};

/// The slots of online agents, for some queues.
#[derive(Debug, Clone, Default)]
pub struct SharedCapacity {
    queue_indexes: HashMap<QueueId, usize>,
    queue_capacities: Vec<QueueCapacity>,
}

#[derive(Debug, Clone, Default)]
struct QueueCapacity {
    slots: QueueChatSlots,
    agents: u32,
    /// For each other queue, the share of its agents' capacity that also serves this one.
    overlap_shares: Vec<f64>,
}

/// The number of online agents with the same queues and slots, updated with every change.
/// Many agents share an entry, which makes calculations fast.
#[derive(Debug, Clone, Default)]
pub struct OnlineAgentCounts(BTreeMap<AgentQueuesAndSlots, u32>);

/// The properties of an agent on which shared slots depend.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct AgentQueuesAndSlots {
    /// Sorted by name. All queues if empty.
    queues: Vec<QueueId>,
    capacity: u32,
    free: u32,
}

impl AgentQueuesAndSlots {
    /// `None` if the agent is not online.
    fn from_online_agent(agent: &AgentView) -> Option<Self> {
        if !agent.is_online() {
            return None;
        }
        let mut queues = agent.profile.queues.clone();
        queues.sort_unstable();
        queues.dedup();
        Some(Self { queues, capacity: agent.profile.capacity, free: agent.free_slots() })
    }

    fn serves_queue(&self, queue: &QueueId) -> bool {
        self.queues.is_empty() || self.queues.binary_search(queue).is_ok()
    }
}

impl OnlineAgentCounts {
    /// Counts an agent as `current_view` instead of `previous_view`, which is `None` for a new
    /// agent.
    pub fn recount_changed_agent(
        &mut self,
        previous_view: Option<&AgentView>,
        current_view: &AgentView,
    ) {
        let previous_key = previous_view.and_then(AgentQueuesAndSlots::from_online_agent);
        let current_key = AgentQueuesAndSlots::from_online_agent(current_view);
        if previous_key == current_key {
            return;
        }

        if let Some(key) = previous_key
            && let Some(count) = self.0.get_mut(&key)
        {
            *count -= 1;
            if *count == 0 {
                self.0.remove(&key);
            }
        }
        if let Some(key) = current_key {
            *self.0.entry(key).or_default() += 1;
        }
    }
}

impl<'a> FromIterator<&'a AgentView> for OnlineAgentCounts {
    fn from_iter<T: IntoIterator<Item = &'a AgentView>>(agents: T) -> Self {
        let mut counts = Self::default();
        agents.into_iter().for_each(|agent| counts.recount_changed_agent(None, agent));
        counts
    }
}

impl SharedCapacity {
    /// `queues` contains the number of slots that a chat of each queue takes. An agent counts for
    /// every queue that it serves.
    pub fn from_agent_counts(queues: &[(QueueId, u32)], agent_counts: &OnlineAgentCounts) -> Self {
        let mut queue_capacities = vec![QueueCapacity::default(); queues.len()];
        // Capacity by the set of queues that are served together. Most agents serve the same few.
        let mut groups: BTreeMap<Vec<usize>, f64> = BTreeMap::new();
        for (agent, count) in &agent_counts.0 {
            let served: Vec<usize> =
                (0..queues.len()).filter(|i| agent.serves_queue(&queues[*i].0)).collect();
            for i in &served {
                let weight = queues[*i].1.max(1);
                queue_capacities[*i].agents += count;
                queue_capacities[*i].slots.online += count * (agent.capacity / weight);
                queue_capacities[*i].slots.free += count * (agent.free / weight);
            }
            *groups.entry(served).or_default() += f64::from(agent.capacity) * f64::from(*count);
        }

        let mut common_capacity = vec![vec![0.0; queues.len()]; queues.len()];
        for (served, capacity) in &groups {
            for i in served {
                served.iter().for_each(|j| common_capacity[*i][*j] += capacity);
            }
        }

        for (i, share) in queue_capacities.iter_mut().enumerate() {
            let overlap = |j: usize| {
                if common_capacity[j][j] > 0.0 {
                    common_capacity[i][j] / common_capacity[j][j]
                } else {
                    0.0
                }
            };
            share.overlap_shares = (0..queues.len()).map(overlap).collect();
            // Conversations of the same queue are ahead even if there is no agent.
            share.overlap_shares[i] = 1.0;
        }
        let index = queues.iter().enumerate().map(|(i, (queue, _))| (queue.clone(), i));
        Self { queue_indexes: index.collect(), queue_capacities }
    }

    /// The slots for a queue. None for a queue that was not given to `from_agent_counts`.
    pub fn queue_chat_slots(&self, queue: &QueueId) -> QueueChatSlots {
        self.queue_capacity(queue).map(|share| share.slots).unwrap_or_default()
    }

    /// The number of agents who serve the queue.
    pub fn agent_count(&self, queue: &QueueId) -> u32 {
        self.queue_capacity(queue).map_or(0, |share| share.agents)
    }

    fn queue_capacity(&self, queue: &QueueId) -> Option<&QueueCapacity> {
        self.queue_indexes.get(queue).map(|i| &self.queue_capacities[*i])
    }

    /// How many slots of a queue must become free for a conversation, given the number of
    /// conversations ahead of it in each queue. `ahead` has the order of the queues given to
    /// `from_agent_counts`.
    pub fn compute_slots_to_free(&self, queue: &QueueId, ahead: &[u32]) -> f64 {
        let Some(share) = self.queue_capacity(queue) else { return 0.0 };
        (self.count_competing_conversations(queue, ahead) + 1.0 - f64::from(share.slots.free))
            .max(0.0)
    }

    /// How many of the conversations ahead, in each queue, will take a slot of this queue.
    pub fn count_competing_conversations(&self, queue: &QueueId, ahead: &[u32]) -> f64 {
        let Some(share) = self.queue_capacity(queue) else { return 0.0 };
        share.overlap_shares.iter().zip(ahead).map(|(c, n)| c * f64::from(*n)).sum()
    }
}
