//! Compares the estimates that visitors got with their real waits.

use super::tests::{agent_on_duty, patient_arrival, plain_queue, single_queue_centre};
use super::*;
use crate::test_support::{agent_view, skills};
use frontdesk_conversation::agent_matching::{
    AgentCandidate, EligibilityCache, MatchRequest, MatchingRules, RequirementKey, estimate_wait,
};
use frontdesk_conversation::queue::{HandlingTimes, QueueChatSlots, SharedCapacity, WaitEstimate};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentStatus;
use frontdesk_presence_core::skills::{SkillRequirementStep, SkillRequirements, Skills};
use std::collections::HashMap;

const QUEUE_COUNT: usize = 4;

pub(crate) fn queue_id(n: usize) -> QueueId {
    format!("queue-{n}").parse().unwrap()
}

/// A simple estimate for comparison. It uses the mean of about the last ten chats, and counts all
/// agents of the queue as its own.
#[derive(Default)]
struct SimpleEstimator {
    mean: Option<f64>,
}

impl SimpleEstimator {
    fn add_handling_time(&mut self, handled: Millis) {
        let newest = handled.get() as f64;
        self.mean = Some(self.mean.map_or(newest, |mean| mean + 0.2 * (newest - mean)));
    }

    fn estimate_wait(&self, position: u32, slots: QueueChatSlots) -> Option<Millis> {
        let behind = f64::from(position.saturating_sub(slots.free));
        (slots.online > 0).then_some(())?;
        Some(Millis::new((self.mean? * behind / f64::from(slots.online)) as u64))
    }
}

/// The rules that routing uses. Every visitor who has to wait gets an estimate.
#[derive(Default)]
struct EstimatingStrategy {
    handling: HashMap<QueueId, (HandlingTimes, SimpleEstimator)>,
    estimates: HashMap<ConversationId, (WaitEstimate, Millis)>,
}

impl EstimatingStrategy {
    fn record_estimate(
        &mut self,
        waiting: &[MatchRequest],
        candidates: &[AgentCandidate],
        request: &MatchRequest,
        now: Timestamp,
    ) {
        let queues: Vec<QueueId> = (0..QUEUE_COUNT).map(queue_id).collect();
        let weighted: Vec<_> = queues.iter().map(|queue| (queue.clone(), 1)).collect();
        let shared_capacity = SharedCapacity::from_agent_counts(
            &weighted,
            &candidates.iter().map(|candidate| candidate.agent.as_ref()).collect(),
        );

        let order_key_of_request = request.entry.order_key();
        let is_ahead = |r: &&MatchRequest, queue: &QueueId| {
            r.queue == *queue && r.entry.order_key() < order_key_of_request
        };
        let ahead = |queue: &QueueId| waiting.iter().filter(|r| is_ahead(r, queue)).count() as u32;
        let ahead: Vec<u32> = queues.iter().map(ahead).collect();
        let slots = shared_capacity.queue_chat_slots(&request.queue);
        let Some((handling, simple)) = self.handling.get(&request.queue) else { return };

        let own = queues.iter().position(|queue| *queue == request.queue).map_or(0, |i| ahead[i]);
        let mut eligibility = EligibilityCache::from_agents(
            candidates.iter().map(|candidate| candidate.agent.as_ref()),
        );
        let steps =
            eligibility.eligibility_steps(&request.queue, &request.rules, &request.entry, now);
        let estimate = if steps.is_empty() {
            handling.estimate_wait(
                shared_capacity.compute_slots_to_free(&request.queue, &ahead),
                slots,
                now,
            )
        } else {
            let before = waiting.iter().filter(|r| is_ahead(r, &request.queue));
            let before: Vec<_> = before
                .filter_map(|r| {
                    Some(
                        eligibility
                            .eligibility_steps(&r.queue, &r.rules, &r.entry, now)
                            .first()?
                            .requirements,
                    )
                })
                .collect();

            let alike = |required: &RequirementKey<'_>| {
                before.iter().filter(|w| *w == required).count() as f64
            };
            let competing = shared_capacity.count_competing_conversations(&request.queue, &ahead);
            let estimate_for = |behind, slots| handling.estimate_wait(behind, slots, now);
            estimate_wait(&steps, (slots, competing), alike, estimate_for)
        };
        if let Some(estimates) = estimate.zip(simple.estimate_wait(own + 1, slots)) {
            self.estimates.insert(request.entry.conversation, estimates);
        }
    }
}

impl AssignmentStrategy for EstimatingStrategy {
    fn assign_agents(
        &mut self,
        waiting: &[MatchRequest],
        candidates: &[AgentCandidate],
        now: Timestamp,
    ) -> (Vec<(ConversationId, AgentId)>, Option<Timestamp>) {
        let (pairs, due) = RoutingStrategy.assign_agents(waiting, candidates, now);
        let is_served = |r: &&MatchRequest| pairs.iter().any(|(c, _)| *c == r.entry.conversation);
        for served in waiting.iter().filter(is_served) {
            let Some((estimate, _)) = self.estimates.get(&served.entry.conversation) else {
                continue;
            };
            let (handling, _) = self.handling.entry(served.queue.clone()).or_default();
            handling
                .adjust_estimates_to_actual_wait(*estimate, now.since(served.entry.waiting_since));
        }

        let left: Vec<MatchRequest> = waiting.iter().filter(|r| !is_served(r)).cloned().collect();
        for request in left.iter().filter(|r| r.entry.waiting_since == now) {
            self.record_estimate(&left, candidates, request, now);
        }
        (pairs, due)
    }

    fn on_chat_ended(&mut self, queue: &QueueId, at: Timestamp, handled: Millis) {
        let (handling, simple) = self.handling.entry(queue.clone()).or_default();
        handling.add_chat(at, handled);
        simple.add_handling_time(handled);
    }
}

/// Each agent serves two neighbouring queues, whose chats differ in length.
fn centre_with_agents(agents: usize) -> SimulatedCentre {
    let queues_of = |n: usize| vec![queue_id(n % QUEUE_COUNT), queue_id((n + 1) % QUEUE_COUNT)];
    SimulatedCentre {
        queues: (0..QUEUE_COUNT).map(|n| (queue_id(n), plain_queue())).collect(),
        agents: (0..agents).map(|n| agent_on_duty(2, queues_of(n))).collect(),
        ..single_queue_centre(0)
    }
}

fn random_arrivals(count: usize) -> Vec<SimulatedArrival> {
    let mut random = SeededRandom::new(77);
    let mut now = Timestamp::ZERO;
    let mut next = || {
        now = now + random.next_exponential(9.0);
        let n = random.next_below(QUEUE_COUNT);
        // From 180 s to 360 s, 270 s on average: 30 erlangs on 32 slots.
        let handling = random.next_exponential(180.0 + 60.0 * n as f64);
        patient_arrival(now, queue_id(n), handling)
    };
    (0..count).map(|_| next()).collect()
}

/// The real waits of visitors who got an estimate.
#[derive(Debug, Default)]
struct EstimateAccuracy {
    count: u32,
    within_upper: u32,
    /// Sum in seconds.
    error_secs: f64,
    simple_error_secs: f64,
    waited_secs: f64,
    estimated_secs: f64,
}

impl EstimateAccuracy {
    /// Counts the arrivals of one queue or of all. The first ones are left out, because the
    /// estimates need some recorded chats.
    fn measure(
        result: &SimulationResult,
        strategy: &EstimatingStrategy,
        arrivals: &[SimulatedArrival],
        only: Option<&QueueId>,
    ) -> Self {
        let mut accuracy = Self::default();
        for (n, outcome) in result.outcomes.iter().enumerate().skip(1_000) {
            let id = ConversationId::from_uuid(uuid::Uuid::from_u128(n as u128 + 1));
            let Some((estimate, simple)) = strategy.estimates.get(&id) else { continue };
            let Some(served) = outcome.served_arrival() else { continue };
            if only.is_some_and(|queue| arrivals[n].queue != *queue) {
                continue;
            }
            let seconds = |millis: Millis| millis.get() as f64 / 1_000.0;
            let error_of = |estimated: Millis| (seconds(served.wait) - seconds(estimated)).abs();
            accuracy.count += 1;
            accuracy.within_upper += u32::from(served.wait <= estimate.p90);
            accuracy.error_secs += error_of(estimate.mean);
            accuracy.simple_error_secs += error_of(*simple);
            accuracy.waited_secs += seconds(served.wait);
            accuracy.estimated_secs += seconds(estimate.mean);
        }
        accuracy
    }

    fn share_within_upper(&self) -> f64 {
        f64::from(self.within_upper) / f64::from(self.count)
    }

    fn mean_bias(&self) -> f64 {
        self.estimated_secs / self.waited_secs
    }
}

#[test]
fn nine_in_ten_wait_no_longer_than_estimated() {
    let arrivals = random_arrivals(12_000);
    let mut strategy = EstimatingStrategy::default();
    let result = centre_with_agents(16).simulate(&arrivals, &mut strategy);
    let accuracy = EstimateAccuracy::measure(&result, &strategy, &arrivals, None);
    assert!(accuracy.count > 3_000);
    assert!((0.90..0.97).contains(&accuracy.share_within_upper()), "{accuracy:?}");
    assert!(accuracy.error_secs < 0.9 * accuracy.simple_error_secs);
    assert!((0.85..1.15).contains(&accuracy.mean_bias()), "{accuracy:?}");
}

/// The conversations of one queue need skills that few of its agents have. The requirement relaxes
/// after a while, or never.
#[test]
fn rare_skill_lengthens_estimate() {
    for relaxes in [None, Some(Millis::from_secs(240))] {
        let skilled = skills(&[("tax", 3)]);
        let mut steps = vec![SkillRequirementStep { after: Millis::ZERO, skills: skilled.clone() }];
        steps
            .extend(relaxes.map(|after| SkillRequirementStep { after, skills: Skills::default() }));
        let rules = MatchingRules {
            skill_requirements: SkillRequirements::new(steps).unwrap(),
            ..MatchingRules::default()
        };
        let mut centre = centre_with_agents(20);
        centre.queues.insert(queue_id(0), SimulatedQueue::queue_without_limits(rules));

        // Six of the ten agents who serve the queue. Three of them also serve the next queue.
        let serving = centre.agents.iter_mut().filter(|s| s.profile.queues.contains(&queue_id(0)));
        serving.take(6).for_each(|staff| staff.profile.skills = skilled.clone());
        let arrivals = random_arrivals(8_000);
        let mut strategy = EstimatingStrategy::default();
        let result = centre.simulate(&arrivals, &mut strategy);
        let accuracy = EstimateAccuracy::measure(&result, &strategy, &arrivals, Some(&queue_id(0)));
        assert!(accuracy.count > 300, "{accuracy:?}");
        assert!(accuracy.share_within_upper() >= 0.88, "{accuracy:?}");
        assert!(accuracy.error_secs < accuracy.simple_error_secs);
    }
}

#[test]
fn no_estimate_without_online_agents() {
    let mut strategy = EstimatingStrategy::default();
    strategy.on_chat_ended(&queue_id(0), Timestamp::ZERO, Millis::from_secs(60));
    let estimate = |status| {
        let mut agent = agent_view(1, 2, 0, status);
        agent.profile.queues = vec![queue_id(0)];
        let capacity =
            SharedCapacity::from_agent_counts(&[(queue_id(0), 1)], &[&agent].into_iter().collect());
        let handling = &strategy.handling[&queue_id(0)].0;
        handling.estimate_wait(3.0, capacity.queue_chat_slots(&queue_id(0)), Timestamp::ZERO)
    };
    assert_eq!(estimate(AgentStatus::Away), None);
    assert!(estimate(AgentStatus::Online).is_some());
}
