//! Tests properties of rounds with random conversations and agents.

use super::tests::*;
use super::*;
use crate::test_support::waiting_request;
use SelectionPolicy::{BestProficiency, LeastLoaded, LongestIdle};
use frontdesk_core::ids::{AgentId, ConversationId};
use proptest::prelude::*;
use std::collections::{HashMap, HashSet};

fn any_status() -> impl Strategy<Value = AgentStatus> {
    prop_oneof![
        6 => Just(AgentStatus::Online),
        1 => Just(AgentStatus::Busy),
        1 => Just(AgentStatus::Away),
        1 => Just(AgentStatus::Offline),
    ]
}

fn any_candidates() -> impl Strategy<Value = Vec<AgentCandidate>> {
    let one = (1..5u32, 0..6u32, 0..3u32, any_status(), any::<bool>(), 0..900u64, 0..6u8);
    prop::collection::vec(one, 0..6).prop_map(|all| {
        let build = |(i, (capacity, load, pending, status, serves, idle, level)): (usize, _)| {
            let mut agent = agent_view(i as u128 + 1, capacity, load, status);
            agent.profile.queues = vec![queue_id(if serves { "sales" } else { "support" })];
            agent.idle_since = at_secs(idle);
            agent.profile.skills = if level > 0 { skills(&[("tax", level)]) } else { skills(&[]) };
            AgentCandidate { pending_slots: pending, ..candidate_from_view(agent) }
        };
        all.into_iter().enumerate().map(build).collect()
    })
}

prop_compose! {
    fn any_request()(
        since in 0..900u64,
        priority in 0..9u32,
        weight in 1..4u32,
        excluded in prop::collection::hash_set(1..7u128, 0..4),
        target in prop::option::weighted(0.2, (1..7u128, 900..1_100u64)),
        again in prop::option::weighted(0.3, 900..1_100u64),
        queue in "sales|support",
        tax_since in prop::option::of(985..1_000u64),
        policy in prop::sample::select(vec![LeastLoaded, LongestIdle, BestProficiency]),
        transfer_level in prop::option::weighted(0.3, 1..6u8),
    ) -> MatchRequest {
        let mut request = tax_since.map_or(waiting_request(1, since), |at| tax_request(at, policy));
        let entry = &mut request.entry;
        (entry.priority_minutes, entry.weight) = (priority, weight);
        entry.excluded_agents = excluded.into_iter().map(agent_id).collect();
        entry.reserved_for = target.map(|(id, until)| (agent_id(id), at_secs(until)));
        entry.transfer_skills = skills(transfer_level.map(|level| ("tax", level)).as_slice());
        MatchRequest { queue: queue_id(&queue), ask_again_at: again.map(at_secs), ..request }
    }
}

fn any_requests() -> impl Strategy<Value = Vec<MatchRequest>> {
    prop::collection::vec(any_request(), 0..10).prop_map(|mut requests| {
        for (request, n) in requests.iter_mut().zip(1..) {
            request.entry.conversation = ConversationId::from_uuid(uuid::Uuid::from_u128(n));
        }
        requests
    })
}

proptest! {
    #[test]
    fn agent_capacity_is_never_exceeded(requests in any_requests(), candidates in any_candidates()) {
        let decision = run_round(&requests, &candidates);
        let mut assigned_slots: HashMap<AgentId, u32> = HashMap::new();
        for assignment in &decision.assignments {
            *assigned_slots.entry(assignment.agent).or_default() += assignment.weight;
        }
        for candidate in &candidates {
            let assigned_slots = assigned_slots.get(&candidate.agent.id).copied().unwrap_or_default();
            if assigned_slots > 0 {
                prop_assert_eq!(candidate.agent.status, AgentStatus::Online);
                prop_assert!(
                    candidate.agent.used_slots + candidate.pending_slots + assigned_slots <= candidate.agent.profile.capacity
                );
            }
        }
        let unique_conversations: HashSet<_> = decision.assignments.iter().map(|a| a.conversation).collect();
        prop_assert_eq!(unique_conversations.len(), decision.assignments.len());
    }

    #[test]
    fn request_order_does_not_matter(
        (requests, shuffled) in any_requests().prop_flat_map(|r| (Just(r.clone()), Just(r).prop_shuffle())),
        candidates in any_candidates(),
    ) {
        prop_assert_eq!(run_round(&requests, &candidates), run_round(&shuffled, &candidates));
    }

    #[test]
    fn assignments_come_highest_score_first(requests in any_requests(), candidates in any_candidates()) {
        let decision = run_round(&requests, &candidates);
        let key = |id| {
            requests.iter().find(|r| r.entry.conversation == id).unwrap().entry.order_key()
        };
        prop_assert!(decision.assignments.is_sorted_by_key(|a| key(a.conversation)));
    }

    /// If each chat takes one slot, no conversation is left waiting while a suitable agent who has
    /// not refused it is free.
    #[test]
    fn no_suitable_slot_stays_idle(mut requests in any_requests(), candidates in any_candidates()) {
        for request in &mut requests {
            request.entry.weight = 1;
            request.entry.reserved_for = None;
        }
        let decision = run_round(&requests, &candidates);
        let given = |id| decision.assignments.iter().filter(|a| a.agent == id).count() as u32;
        for request in &requests {
            let id = request.entry.conversation;
            if decision.assignments.iter().any(|a| a.conversation == id) {
                continue;
            }
            for candidate in &candidates {
                let free = candidate.agent.free_slots().saturating_sub(candidate.pending_slots + given(candidate.agent.id));
                let trace =
                    decision.traces.iter().find(|trace| trace.conversation == id);
                let required = trace.map(|trace| &trace.required_skills);
                let has = |required| candidate.agent.profile.skills.satisfy(required);
                prop_assert!(
                    free == 0
                        || !candidate.agent.serves_queue(&request.queue)
                        || !required.is_none_or(has)
                        || request.entry.excluded_agents.contains(&candidate.agent.id)
                );
            }
        }
    }

    /// The skills that a transfer requires do not relax. Without them, only the target agent of the
    /// transfer is asked.
    #[test]
    fn transfer_skills_are_always_required(requests in any_requests(), candidates in any_candidates()) {
        for assignment in run_round(&requests, &candidates).assignments {
            let id = assignment.conversation;
            let entry = &requests.iter().find(|r| r.entry.conversation == id).unwrap().entry;
            let candidate = candidates.iter().find(|candidate| candidate.agent.id == assignment.agent).unwrap();
            let named = entry.reserved_for.is_some_and(|(agent, _)| agent == assignment.agent);
            prop_assert!(named || candidate.agent.profile.skills.satisfy(&entry.transfer_skills));
        }
    }

    #[test]
    fn every_choice_is_explained(requests in any_requests(), candidates in any_candidates()) {
        let decision = run_round(&requests, &candidates);
        for trace in &decision.traces {
            prop_assert_eq!(trace.candidates.len(), candidates.len());
            let chosen: Vec<AgentId> = trace
                .candidates
                .iter()
                .filter(|c| c.1 == AgentVerdict::Chosen)
                .map(|c| c.0)
                .collect();
            let assigned: Vec<AgentId> = decision
                .assignments
                .iter()
                .filter(|a| a.conversation == trace.conversation)
                .map(|a| a.agent)
                .collect();
            prop_assert_eq!(chosen, assigned);
        }
        prop_assert!(decision.recheck_at.is_none_or(|due| due > at_secs(1_000)));
    }
}
