//! Remembers the last update sent to each waiting visitor, so that only relevant changes are sent.

use frontdesk_conversation::queue::WaitEstimate;
use frontdesk_conversation_rpc::api::queueing::QueuePosition;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Millis;
use frontdesk_proto::v1;
use prost::Message as _;
use std::collections::HashMap;

/// Estimates are rounded to steps of this length, in milliseconds. They are not more accurate, and
/// every change causes an update.
const ESTIMATE_STEP_MS: u64 = 5_000;

/// Up to this position every change is sent.
const MAX_EXACT_POSITION: u32 = 20;
/// Further back, a change is sent only if it exceeds this fraction (1/20) of the last value.
/// Otherwise each served visitor could cause 20,000 irrelevant updates.
const MIN_CHANGE_DIVISOR: u64 = 20;

/// Otherwise a long queue that moves fast would cause 20 updates for each served visitor.
pub(crate) const MAX_UPDATES_AT_ONCE: usize = 500;

struct SentPositionUpdate {
    /// The value of `selection_count` at that time.
    selection: u64,
    position: QueuePosition,
    /// The first estimate sent, to measure its accuracy later.
    first_estimate: Option<WaitEstimate>,
}

#[derive(Default)]
pub(crate) struct PositionUpdateFilter {
    selection_count: u64,
    last_updates: HashMap<ConversationId, SentPositionUpdate>,
}

impl PositionUpdateFilter {
    /// Receives the positions of all waiting conversations of a site. Returns those whose visitors
    /// need an update, and forgets conversations that no longer wait. If too many need one, the
    /// front comes first, then those with the oldest update.
    pub(crate) fn select_updates(
        &mut self,
        mut positions: Vec<(ConversationId, QueuePosition)>,
    ) -> Vec<(ConversationId, QueuePosition)> {
        self.selection_count += 1;
        let mut previous_updates = std::mem::take(&mut self.last_updates);
        self.last_updates.reserve(previous_updates.len());
        positions.retain(|(conversation, position)| {
            let Some(sent) = previous_updates.remove(conversation) else { return true };
            let sent = self.last_updates.entry(*conversation).or_insert(sent);
            is_relevant_change(&sent.position, position)
        });

        if positions.len() > MAX_UPDATES_AT_ONCE {
            positions.sort_by_cached_key(|(conversation, position)| {
                let selection = self.last_updates.get(conversation).map(|sent| sent.selection);
                (position.position > MAX_EXACT_POSITION, selection)
            });
            positions.truncate(MAX_UPDATES_AT_ONCE);
        }

        for (conversation, position) in positions.iter().cloned() {
            let estimate = position.estimated_wait.zip(position.estimated_wait_p90);
            let estimate = estimate.map(|(mean, upper)| WaitEstimate { mean, p90: upper });
            let first_estimate = self.first_sent_estimate(conversation).or(estimate);
            let selection = self.selection_count;
            let sent = SentPositionUpdate { selection, position, first_estimate };
            self.last_updates.insert(conversation, sent);
        }
        positions
    }

    /// The first estimate that the visitor received.
    pub(crate) fn first_sent_estimate(&self, conversation: ConversationId) -> Option<WaitEstimate> {
        self.last_updates.get(&conversation)?.first_estimate
    }
}

fn is_relevant_change(sent: &QueuePosition, current: &QueuePosition) -> bool {
    if current.position <= MAX_EXACT_POSITION || sent.position <= MAX_EXACT_POSITION {
        return current != sent;
    }

    let with_sent_numbers = QueuePosition {
        position: sent.position,
        estimated_wait: sent.estimated_wait,
        estimated_wait_p90: sent.estimated_wait_p90,
        ..current.clone()
    };

    let estimates_differ = match (sent.estimated_wait, current.estimated_wait) {
        (Some(sent), Some(current)) => differs_noticeably(sent.get(), current.get()),
        (sent, current) => sent != current,
    };
    with_sent_numbers != *sent
        || estimates_differ
        || differs_noticeably(sent.position.into(), current.position.into())
}

fn differs_noticeably(sent: u64, current: u64) -> bool {
    sent.abs_diff(current) > sent / MIN_CHANGE_DIVISOR
}

/// Rounds an estimate up to the next step.
pub(crate) fn round_up_estimate(estimate: Millis) -> Millis {
    Millis::new(estimate.get().div_ceil(ESTIMATE_STEP_MS).saturating_mul(ESTIMATE_STEP_MS))
}

/// Encodes the update as a `ServerFrame`.
pub(crate) fn encode_position_update(
    conversation: ConversationId,
    position: &QueuePosition,
) -> bytes::Bytes {
    let push = position.to_push(conversation);
    let frame =
        v1::ServerFrame { id: 0, frame: Some(v1::server_frame::Frame::QueuePosition(push)) };
    frame.encode_to_vec().into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_fakes::conversation_id;

    fn position_at(position: u32) -> QueuePosition {
        let wait = Some(Millis::from_secs(u64::from(position) * 10));
        QueuePosition {
            position,
            estimated_wait: wait,
            has_agents_online: true,
            opens_at: None,
            estimated_wait_p90: wait,
        }
    }

    #[test]
    fn every_change_is_sent_near_the_front() {
        let mut filter = PositionUpdateFilter::default();
        for position in (1..=MAX_EXACT_POSITION + 1).rev() {
            assert_eq!(
                filter.select_updates(vec![(conversation_id(1), position_at(position))]).len(),
                1,
                "{position}"
            );
        }
        assert!(filter.select_updates(vec![(conversation_id(1), position_at(1))]).is_empty());
    }

    #[test]
    fn small_changes_are_skipped_far_back() {
        let mut filter = PositionUpdateFilter::default();
        let sent = (1..=20_000).rev().filter(|position| {
            let updates = filter.select_updates(vec![(conversation_id(1), position_at(*position))]);
            updates.first().is_some_and(|(_, update)| update.position == *position)
        });
        // 20,000 × 0.95ⁿ = 20 after 135 updates, followed by one for each of the last 20 positions.
        assert!((100..250).contains(&sent.count()));
    }

    #[test]
    fn long_queue_gets_its_updates_in_parts() {
        let mut filter = PositionUpdateFilter::default();
        let queue: Vec<_> =
            (1..=700_u32).map(|n| (conversation_id(u128::from(n)), position_at(n))).collect();
        assert_eq!([(); 3].map(|()| filter.select_updates(queue.clone()).len()), [500, 200, 0]);
    }

    #[test]
    fn missing_agents_are_reported_at_every_position() {
        let mut filter = PositionUpdateFilter::default();
        filter.select_updates(vec![(conversation_id(1), position_at(1_000))]);
        let without_agents = QueuePosition { has_agents_online: false, ..position_at(999) };
        assert_eq!(filter.select_updates(vec![(conversation_id(1), without_agents)]).len(), 1);
    }
}
