//! Computes the position and the estimated wait of a site's waiting conversations.

use super::SiteState;
use super::wait_estimates::SiteWaitEstimator;
use crate::position_updates;
use frontdesk_conversation::queue::{OfferState, WaitEstimate};
use frontdesk_conversation_rpc::api::queueing::QueuePosition;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;

impl SiteState {
    pub(crate) fn compute_queue_position(
        &self,
        conversation: ConversationId,
        now: Timestamp,
    ) -> Option<QueuePosition> {
        let (queue, position) = self.queues.queue_position(conversation)?;
        let order_key = self.queues.order_key_of(conversation)?;
        let (queues, shared_capacity) = self.queues_and_shared_capacity([queue.clone()]);
        let counts_ahead = self.count_ahead_by_queue(&queues, &order_key);
        let mut estimator = SiteWaitEstimator::new(self, &shared_capacity, now);
        let queued = self.queues.find_queued_conversation(conversation)?;
        let steps = estimator.eligibility_steps(queue, &queued.entry);
        if !steps.is_empty() {
            estimator.add_conversations_before(
                queue,
                &order_key,
                self.queues.count_unoffered_before(queue, &order_key),
            );
        }

        let estimate = estimator.estimate_wait(queue, queued.offer_state, &counts_ahead, &steps);
        let opens_at = self.next_opening_time(queue, now);
        Some(build_queue_position(position, estimate, shared_capacity.agent_count(queue), opens_at))
    }

    /// Calculates the positions of all waiting conversations, in one pass through all queues in the
    /// order of their scores.
    pub(crate) fn compute_all_queue_positions(
        &self,
        now: Timestamp,
    ) -> Vec<(ConversationId, QueuePosition)> {
        let (queues, shared_capacity) = self.queues_and_shared_capacity([]);
        let mut queued = Vec::new();
        for (i, queue) in queues.iter().enumerate() {
            queued.extend(
                self.queues.queued_conversations(queue).zip(1_u32..).map(|(p, at)| (i, p, at)),
            );
        }

        queued.sort_unstable_by_key(|(_, queued, _)| queued.entry.order_key());
        let opening_times: Vec<_> =
            queues.iter().map(|queue| self.next_opening_time(queue, now)).collect();
        let mut counts_ahead = vec![0; queues.len()];
        let mut estimator = SiteWaitEstimator::new(self, &shared_capacity, now);
        let mut positions = Vec::with_capacity(queued.len());
        for (i, queued, position) in queued {
            let queue = &queues[i];
            let steps = estimator.eligibility_steps(queue, &queued.entry);
            let estimate =
                estimator.estimate_wait(queue, queued.offer_state, &counts_ahead, &steps);
            estimator.add_earlier_conversation(queued.offer_state, &steps);
            let position = build_queue_position(
                position,
                estimate,
                shared_capacity.agent_count(queue),
                opening_times[i],
            );
            positions.push((queued.entry.conversation, position));
            counts_ahead[i] += u32::from(queued.offer_state == OfferState::NotOffered);
        }
        positions
    }
}

fn build_queue_position(
    position: u32,
    estimate: Option<WaitEstimate>,
    agent_count: u32,
    opens_at: Option<Timestamp>,
) -> QueuePosition {
    QueuePosition {
        position,
        estimated_wait: estimate.map(|e| position_updates::round_up_estimate(e.mean)),
        has_agents_online: agent_count > 0,
        opens_at,
        estimated_wait_p90: estimate.map(|e| position_updates::round_up_estimate(e.p90)),
    }
}
