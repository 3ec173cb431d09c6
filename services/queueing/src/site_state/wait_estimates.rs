//! Estimates how long the conversations of a site will wait. The estimate only counts agents who
//! can take the conversation, so rare requirements lead to longer waits.

use super::SiteState;
use frontdesk_conversation::agent_matching::{
    EligibilityCache, EligibilityStep, RequirementKey, estimate_wait,
};
use frontdesk_conversation::queue::{
    OfferState, OrderKey, SharedCapacity, WaitEstimate, WaitingConversation,
};
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::Timestamp;
use std::collections::HashMap;

/// Processes the waiting conversations of a site from first to last.
pub(crate) struct SiteWaitEstimator<'s> {
    site: &'s SiteState,
    shared_capacity: &'s SharedCapacity,
    now: Timestamp,
    /// Created for the first conversation that not every agent can take.
    eligibility_cache: Option<EligibilityCache<'s>>,
    /// How many of the processed conversations have the same requirements now.
    counts_by_requirements: HashMap<RequirementKey<'s>, u32>,
    /// How many conversations each processed one represents.
    conversations_per_sample: f64,
}

/// At most this many earlier conversations are examined. They represent all of them.
const MAX_EXAMINED_CONVERSATIONS: usize = 256;

impl<'s> SiteWaitEstimator<'s> {
    pub(crate) fn new(
        site: &'s SiteState,
        shared_capacity: &'s SharedCapacity,
        now: Timestamp,
    ) -> Self {
        Self {
            site,
            shared_capacity,
            now,
            eligibility_cache: None,
            counts_by_requirements: HashMap::new(),
            conversations_per_sample: 1.0,
        }
    }

    /// The agents who can take a conversation, now and later. Empty if every agent of its queue can
    /// take it.
    pub(crate) fn eligibility_steps(
        &mut self,
        queue: &'s QueueId,
        conversation: &'s WaitingConversation,
    ) -> Vec<EligibilityStep<'s>> {
        let Some(config) = self.site.queue_config(queue) else { return Vec::new() };
        if config.rules.is_every_agent_suitable(conversation) {
            return Vec::new();
        }
        let site = self.site;
        let eligibility_cache = self
            .eligibility_cache
            .get_or_insert_with(|| EligibilityCache::from_agents(site.agents()));
        eligibility_cache.eligibility_steps(queue, &config.rules, conversation, self.now)
    }

    /// Estimates the wait of a conversation. `counts_ahead` contains the number of earlier
    /// conversations for each queue with waiting conversations.
    pub(crate) fn estimate_wait(
        &self,
        queue: &QueueId,
        offer_state: OfferState,
        counts_ahead: &[u32],
        steps: &[EligibilityStep<'s>],
    ) -> Option<WaitEstimate> {
        let shared_capacity = self.shared_capacity;
        let queues = &self.site.queues;
        let queue_slots = shared_capacity.queue_chat_slots(queue);
        let is_waiting = offer_state == OfferState::NotOffered;
        let if_waiting = |needed_slots: f64| if is_waiting { needed_slots } else { 0.0 };
        if steps.is_empty() {
            let needed_slots =
                if_waiting(shared_capacity.compute_slots_to_free(queue, counts_ahead));
            return queues.estimate_wait(queue, needed_slots, queue_slots, self.now);
        }

        let count_alike = |requirements: &RequirementKey<'s>| {
            self.counts_by_requirements
                .get(requirements)
                .map_or(0.0, |count| f64::from(*count) * self.conversations_per_sample)
        };
        estimate_wait(
            steps,
            (queue_slots, shared_capacity.count_competing_conversations(queue, counts_ahead)),
            count_alike,
            |needed_slots, slots| {
                queues.estimate_wait(queue, if_waiting(needed_slots), slots, self.now)
            },
        )
    }

    /// Counts a conversation that is served before the following ones.
    pub(crate) fn add_earlier_conversation(
        &mut self,
        offer_state: OfferState,
        steps: &[EligibilityStep<'s>],
    ) {
        if let (OfferState::NotOffered, Some(step)) = (offer_state, steps.first()) {
            *self.counts_by_requirements.entry(step.requirements).or_default() += 1;
        }
    }

    /// Processes the first conversations before `order_key`. `waiting_before` is the number of all
    /// conversations before it.
    pub(crate) fn add_conversations_before(
        &mut self,
        queue: &'s QueueId,
        order_key: &OrderKey,
        waiting_before: u32,
    ) {
        let conversations =
            self.site.queues.queued_conversations(queue).take(MAX_EXAMINED_CONVERSATIONS);
        let mut examined_waiting = 0_u32;
        for queued in conversations.take_while(|queued| queued.entry.order_key() < *order_key) {
            let steps = self.eligibility_steps(queue, &queued.entry);
            self.add_earlier_conversation(queued.offer_state, &steps);
            examined_waiting += u32::from(queued.offer_state == OfferState::NotOffered);
        }
        self.conversations_per_sample =
            (f64::from(waiting_before) / f64::from(examined_waiting.max(1))).max(1.0);
    }
}
