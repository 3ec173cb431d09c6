//! Tests languages, limits and round-robin: single cases, and a comparison with a reference that
//! checks every agent for every conversation.

use super::tests::*;
use super::*;
use crate::test_support::waiting_request;
use frontdesk_core::ids::AgentId;
use frontdesk_core::language::Language;
use frontdesk_core::time::Millis;
use frontdesk_presence_core::ReservationState::{Active, Reserved, WrapUp};
use frontdesk_presence_core::skills::{SkillRequirementStep, SkillRequirements};
use frontdesk_presence_core::{AgentQueueLimit, AgentView, Reservation, ReservationState};
use proptest::prelude::*;
use std::collections::HashMap;
use std::sync::Arc;

fn candidate_speaking(id: u128, codes: &[&str]) -> AgentCandidate {
    let mut agent = agent_view(id, 3, 0, AgentStatus::Online);
    agent.profile.languages = codes.iter().filter_map(|code| Language::from_tag(code)).collect();
    candidate_from_view(agent)
}

fn german_request(relax_after: Option<u64>, since: u64) -> MatchRequest {
    let rule =
        LanguageRequirement { require: true, relax_after: relax_after.map(Millis::from_secs) };
    let mut request = waiting_request(1, since);
    request.entry.language = Language::from_tag("de");
    request.rules =
        Arc::new(MatchingRules { language_rule: Some(rule), ..MatchingRules::default() });
    request
}

/// The agent with a conversation that counts for the queue.
fn agent_with_conversation(
    mut agent: AgentView,
    queue_name: &str,
    hold: ReservationState,
) -> AgentView {
    agent.used_slots += 1;
    agent.reservations.push(Reservation {
        conversation: waiting_request(900 + u128::from(agent.used_slots), 0).entry.conversation,
        weight: 1,
        state: hold,
        queue_limit: Some(AgentQueueLimit { queue: queue_id(queue_name), max_per_agent: None }),
    });
    agent
}

#[test]
fn visitor_language_is_required_until_it_relaxes() {
    let mut busy = candidate_speaking(1, &["de", "en"]);
    Arc::make_mut(&mut busy.agent).used_slots = 3;
    let candidates = [busy, candidate_speaking(2, &["en"])];
    let decision = run_round(&[german_request(Some(10), 995)], &candidates);
    assert_eq!((chosen_agents(&decision), decision.recheck_at), (vec![], Some(at_secs(1_005))));
    assert_eq!(rejection_of(&decision, 0, 1), AgentRejection::NoRoom);
    assert_eq!(rejection_of(&decision, 0, 2), AgentRejection::LanguageNotSpoken);
    assert_eq!(decision.traces[0].language, Language::from_tag("de"));
    assert_eq!(agents_chosen_for(&[german_request(Some(10), 990)], &candidates), [agent_id(2)]);
    assert_eq!(
        agents_chosen_for(&[german_request(None, 1)], &candidates),
        [],
        "the language rule never relaxes"
    );

    let mut unknown = german_request(None, 1);
    unknown.entry.language = None;
    assert_eq!(agents_chosen_for(&[unknown], &candidates), [agent_id(2)]);
}

#[test]
fn language_that_nobody_speaks_is_not_required() {
    let mut offline_speaker = candidate_speaking(1, &["de"]);
    Arc::make_mut(&mut offline_speaker.agent).status = AgentStatus::Offline;
    assert_eq!(
        agents_chosen_for(&[german_request(None, 1_000)], &[offline_speaker, free_candidate(2)]),
        [agent_id(2)]
    );
}

#[test]
fn conversation_limit_per_agent_is_respected() {
    let mut one = agent_view(1, 9, 0, AgentStatus::Online);
    one.profile.queue_limits = [(queue_id("sales"), 1)].into();
    let requests = [waiting_request(1, 1), waiting_request(2, 2)];
    let decision = run_round(&requests, &[candidate_from_view(one.clone())]);
    assert_eq!(chosen_agents(&decision), [agent_id(1)]);
    assert_eq!(rejection_of(&decision, 1, 1), AgentRejection::AgentLimitReached);

    // Wrap-up counts, and so do slots that the agent's view does not show yet. A conversation of
    // another queue does not.
    let wraps_up =
        candidate_from_view(agent_with_conversation(one.clone(), "sales", WrapUp(at_secs(2_000))));
    assert_eq!(agents_chosen_for(&requests, &[wraps_up]), []);

    let with_pending_slot = AgentCandidate {
        pending_slots: 1,
        pending_queues: vec![queue_id("sales")],
        ..candidate_from_view(one.clone())
    };
    assert_eq!(agents_chosen_for(&requests, &[with_pending_slot]), []);
    let with_other_queue = candidate_from_view(agent_with_conversation(one, "support", Active));
    assert_eq!(agents_chosen_for(&requests, &[with_other_queue]), [agent_id(1)]);
}

#[test]
fn conversation_limit_per_queue_is_respected() {
    let rules = Arc::new(MatchingRules { max_active: Some(2), ..MatchingRules::default() });
    let requests =
        [1, 2, 3].map(|id| MatchRequest { rules: rules.clone(), ..waiting_request(id, 1) });
    let round_beside = |state| {
        let busy =
            agent_with_conversation(agent_view(1, 1, 0, AgentStatus::Online), "sales", state);
        run_round(&requests, &[candidate_from_view(busy), online_candidate(2, 9, 0)])
    };
    let decision = round_beside(Active);
    assert_eq!(chosen_agents(&decision), [agent_id(2)]);
    assert_eq!(rejection_of(&decision, 1, 2), AgentRejection::QueueLimitReached);
    assert_eq!(round_beside(WrapUp(at_secs(2_000))).assignments.len(), 2);
}

#[test]
fn round_robin_offers_in_turn() {
    let requests = [1, 2, 3, 4].map(|id| MatchRequest {
        rules: rules_with_policy(SelectionPolicy::RoundRobin),
        ..waiting_request(id, 1)
    });
    let candidate_assigned_at = |id, assigned_at| {
        let mut agent = agent_view(id, 9, 0, AgentStatus::Online);
        agent.last_assigned_at = at_secs(assigned_at);
        candidate_from_view(agent)
    };
    let candidates =
        [candidate_assigned_at(1, 30), candidate_assigned_at(2, 10), candidate_assigned_at(3, 20)];
    let order = [2, 3, 1, 2].map(agent_id);
    assert_eq!(agents_chosen_for(&requests, &candidates), order);

    // An agent with an open offer has had its turn.
    let open = candidate_from_view(agent_with_conversation(
        AgentView::clone(&candidates[1].agent),
        "sales",
        Reserved(at_secs(2_000)),
    ));
    assert_eq!(agents_chosen_for(&requests[..1], &[candidates[0].clone(), open]), [agent_id(1)]);
}

#[test]
fn round_stops_at_assignment_limit() {
    let requests = [1, 2, 3].map(|id| waiting_request(id, 1));
    let candidates = [free_candidate(1), free_candidate(2)];
    let decision = run_limited_matching_round(&requests, &candidates, at_secs(1_000), 2);
    assert_eq!((decision.assignments.len(), decision.has_more), (2, true));
    assert!(!run_limited_matching_round(&requests, &candidates, at_secs(1_000), 3).has_more);
}

fn any_candidates() -> impl Strategy<Value = Vec<AgentCandidate>> {
    let codes = prop::collection::btree_set(prop::sample::select(vec!["de", "en", "fr"]), 0..3);
    let one =
        (1..5_u32, 0..3_u32, 0..6_u8, codes, prop::option::of(1..3_u32), 0..4_u8, any::<bool>());
    prop::collection::vec(one, 0..7).prop_map(|all| {
        let build = |(i, (capacity, held, level, codes, cap, online, both)): (usize, _)| {
            let codes: std::collections::BTreeSet<&str> = codes;
            let status = if online == 0 { AgentStatus::Away } else { AgentStatus::Online };
            let mut agent = agent_view(i as u128 + 1, capacity, 0, status);
            agent.profile.queues = vec![queue_id("sales")];
            if both {
                agent.profile.queues.insert(0, queue_id("support"));
            }
            agent.profile.languages = codes.into_iter().filter_map(Language::from_tag).collect();
            agent.profile.skills = if level > 0 { skills(&[("tax", level)]) } else { skills(&[]) };

            let cap: Option<u32> = cap;
            let held: u32 = held;
            agent.profile.queue_limits =
                cap.map(|max| (queue_id("sales"), max)).into_iter().collect();
            agent.last_assigned_at = at_secs(u64::from(level) * 7);
            agent.idle_since = at_secs(u64::from(online));

            for _ in 0..held.min(capacity) {
                agent = agent_with_conversation(agent, "sales", Active);
            }
            candidate_from_view(agent)
        };
        all.into_iter().enumerate().map(build).collect()
    })
}

fn any_matching_rules() -> impl Strategy<Value = Arc<MatchingRules>> {
    let policies = vec![
        SelectionPolicy::LeastLoaded,
        SelectionPolicy::LongestIdle,
        SelectionPolicy::BestProficiency,
        SelectionPolicy::RoundRobin,
    ];

    let relax = prop::option::of(prop::option::of(1..20_u64));
    let max = || prop::option::weighted(0.3, 1..4_u32);
    let steps = prop::collection::vec(1..12_u64, 0..3);
    (prop::sample::select(policies), relax, max(), max(), steps, 0..15_u64).prop_map(
        |(policy, relax, max_per_agent, max_active, gaps, hold)| {
            let mut steps: Vec<SkillRequirementStep> = Vec::new();
            for (gap, level) in gaps.into_iter().zip([4, 2]) {
                let after = steps
                    .last()
                    .map_or(Millis::ZERO, |last| Millis::new(last.after.get() + gap * 1_000));
                steps.push(SkillRequirementStep { after, skills: skills(&[("tax", level)]) });
            }

            let language = relax.map(|after| LanguageRequirement {
                require: true,
                relax_after: after.map(Millis::from_secs),
            });
            Arc::new(MatchingRules {
                skill_requirements: SkillRequirements::new(steps).unwrap(),
                policy,
                language_rule: language,
                max_per_agent,
                max_active,
                wait_for_previous_agent: Millis::from_secs(hold),
                ..MatchingRules::default()
            })
        },
    )
}

fn any_waiting_requests() -> impl Strategy<Value = Vec<MatchRequest>> {
    let code = prop::sample::select(vec!["de", "en", ""]);
    let excluded = prop::collection::hash_set(1..8_u128, 0..3);
    let previous = prop::option::weighted(0.3, 1..8_u128);
    let target = prop::option::weighted(0.1, 1..8_u128);
    let one = (980..1_000_u64, 1..3_u32, excluded, previous, code, any::<bool>(), target);
    let rules = (any_matching_rules(), any_matching_rules());
    (rules, prop::collection::vec(one, 0..12)).prop_map(|(rules, all)| {
        let build = |(i, (since, weight, excluded, previous, code, sales, target)): (usize, _)| {
            let mut request = waiting_request(i as u128 + 1, since);
            let excluded: std::collections::HashSet<u128> = excluded;
            let previous: Option<u128> = previous;
            let target: Option<u128> = target;
            request.queue = queue_id(if sales { "sales" } else { "support" });
            request.rules = if sales { rules.0.clone() } else { rules.1.clone() };
            request.entry.weight = weight;
            request.entry.excluded_agents = excluded.into_iter().map(agent_id).collect();
            request.entry.previous_agent = previous.map(agent_id);
            request.entry.reserved_for = target.map(|id| (agent_id(id), at_secs(1_010)));
            request.entry.language = Language::from_tag(code);
            request
        };
        all.into_iter().enumerate().map(build).collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 512, failure_persistence: None, ..Default::default() })]

    /// The trace of each round agrees with the reference, and the best-ranked agent without an
    /// obstacle is chosen.
    #[test]
    fn best_ranked_allowed_agent_is_chosen(requests in any_waiting_requests(), candidates in any_candidates()) {
        let decision = run_round(&requests, &candidates);
        let mut taken: HashMap<AgentId, u32> = HashMap::new();
        for trace in &decision.traces {
            let request =
                requests.iter().find(|r| r.entry.conversation == trace.conversation).unwrap();
            let is_allowed = |id: AgentId| {
                let verdict = trace.candidates.iter().find(|c| c.0 == id).unwrap().1;
                matches!(verdict, AgentVerdict::Chosen | AgentVerdict::Rejected(AgentRejection::Outranked))
            };
            let allowed: Vec<&AgentCandidate> = candidates.iter().filter(|s| is_allowed(s.agent.id)).collect();
            let assigned = decision.assignments.iter().find(|a| a.conversation == trace.conversation);
            prop_assert_eq!(allowed.is_empty(), assigned.is_none());
            let Some(assigned) = assigned else { continue };
            let rank = |candidate: &&&AgentCandidate| {
                let agent = &candidate.agent;
                let rejected = request.entry.excluded_agents.iter().position(|a| *a == agent.id);
                let queue_rank = agent.queue_preference_rank(&request.queue).unwrap_or(usize::MAX);
                let had = taken.get(&agent.id).copied().unwrap_or_default();
                let load = u64::from(agent.used_slots + had) * 1_000_000 / u64::from(agent.profile.capacity);
                let idle = agent.idle_since.as_millis();
                let policy = match request.rules.policy {
                    SelectionPolicy::LeastLoaded => (0, load, idle),
                    SelectionPolicy::LongestIdle => (0, idle, load),
                    SelectionPolicy::BestProficiency => {
                        let required = request.rules.skill_requirements.initially_required_skills();
                        let best = required.map_or(0, |s| agent.profile.skills.proficiency_in_required_skills(s));
                        (u64::from(u32::MAX - best), load, idle)
                    }
                    SelectionPolicy::RoundRobin => {
                        let times = decision.assignments.iter()
                            .take_while(|a| a.conversation != trace.conversation)
                            .filter(|a| a.agent == agent.id).count() as u64;
                        (times, agent.last_assigned_at.as_millis(), load)
                    }
                };
                let is_not_previous = request.entry.previous_agent != Some(agent.id);
                (rejected.map_or(0, |i| i + 1), is_not_previous, queue_rank, policy, agent.id)
            };
            let first = allowed.iter().min_by_key(rank).unwrap();
            prop_assert_eq!(first.agent.id, assigned.agent);
            *taken.entry(assigned.agent).or_default() += assigned.weight;
        }

        let verdicts = decision.traces.iter().flat_map(|trace| &trace.candidates);
        let chosen = verdicts.filter(|(_, verdict)| *verdict == AgentVerdict::Chosen);
        prop_assert_eq!(chosen.count(), decision.assignments.len());
    }

    /// No capacity and no limit is ever exceeded.
    #[test]
    fn no_limit_is_exceeded(requests in any_waiting_requests(), candidates in any_candidates()) {
        let decision = run_round(&requests, &candidates);
        for candidate in &candidates {
            let agent = &candidate.agent;
            let theirs = || decision.assignments.iter().filter(|a| a.agent == agent.id);
            let weight: u32 = theirs().map(|a| a.weight).sum();
            prop_assert!(weight == 0 || agent.used_slots + weight <= agent.profile.capacity);
            for given in theirs() {
                let rules = &requests.iter().find(|r| r.queue == given.queue).unwrap().rules;
                if let Some(cap) = agent.queue_limit(&given.queue, rules.max_per_agent) {
                    let count = theirs().filter(|a| a.queue == given.queue).count();
                    prop_assert!(agent.reservations_counted_for_limit(&given.queue).count() + count <= cap as usize);
                }
            }
        }
        for request in &requests {
            let Some(max) = request.rules.max_active else { continue };
            let held: usize = candidates.iter().map(|s| s.agent.reservations_counted_for_limit(&request.queue).count()).sum();
            let new = decision.assignments.iter().filter(|a| a.queue == request.queue).count();
            prop_assert!(new == 0 || held + new <= max as usize);
        }
    }

    /// If more conversations wait than agents can take, and none has requirements, a round
    /// assigns as many as `count_free_conversation_slots` says.
    #[test]
    fn assignments_match_free_conversation_slots(
        candidates in any_candidates(), weight in 1..3_u32, per_agent in prop::option::of(1..4_u32),
        in_all in prop::option::of(1..6_u32),
    ) {
        let rules = MatchingRules { max_per_agent: per_agent, max_active: in_all, ..MatchingRules::default() };
        let rules = Arc::new(rules);
        let waits = |id: u128| {
            let mut request = MatchRequest { rules: rules.clone(), ..waiting_request(id, 1) };
            request.entry.weight = weight;
            request
        };
        let requests: Vec<MatchRequest> = (1..40).map(waits).collect();
        let free = rules.count_free_conversation_slots(&queue_id("sales"), weight, candidates.iter().map(|s| &*s.agent));
        prop_assert_eq!(run_round(&requests, &candidates).assignments.len() as u32, free);
    }

    /// An agent who is suitable now is also suitable later, even with a language rule.
    #[test]
    fn suitable_agent_stays_suitable(
        rules in any_matching_rules(), candidates in any_candidates(), times in (0..40_u64, 0..40_u64),
    ) {
        let rules = Arc::new(MatchingRules {
            max_active: None,
            wait_for_previous_agent: Millis::ZERO,
            ..MatchingRules::clone(&rules)
        });
        let mut request = MatchRequest { rules, ..waiting_request(1, 1_000) };
        request.entry.language = Language::from_tag("de");
        let suitable_agents = |after: u64| -> Vec<AgentId> {
            let decision = run_matching_round(std::slice::from_ref(&request), &candidates, at_secs(1_000 + after));
            let unfit = [AgentRejection::Unskilled, AgentRejection::LanguageNotSpoken].map(AgentVerdict::Rejected);
            let trace = decision.traces.first();
            let fits = trace.into_iter().flat_map(|t| &t.candidates);
            fits.filter(|c| !unfit.contains(&c.1)).map(|c| c.0).collect()
        };
        let early = suitable_agents(times.0.min(times.1));
        let late = suitable_agents(times.0.max(times.1));
        prop_assert!(early.iter().all(|id| late.contains(id)), "{early:?} {late:?}");
    }

    /// No conversation waits forever. If agents can take one conversation at a time, it is served
    /// after those before it, and after no more later ones than the priorities allow.
    #[test]
    fn every_conversation_is_served_eventually(
        mine in 0..4_usize, others in prop::collection::vec(0..5_i32, 4..12),
    ) {
        let waiting_since = |n: usize, since: u64, extra: i32| {
            let mut request = waiting_request(n as u128 + 1, since);
            request.entry.extra_priority_minutes = extra;
            request
        };
        let mut waiting_requests: Vec<MatchRequest> =
            others[..4].iter().enumerate().map(|(n, extra)| waiting_since(n, 0, *extra)).collect();
        let tested_conversation = waiting_requests[mine].entry.conversation;
        let mut rounds = 0_u64;
        // One more conversation comes each minute, with a priority of up to five minutes.
        loop {
            let now = at_secs(1_000_000 + rounds * 60);
            let decision = run_matching_round(&waiting_requests, &[online_candidate(1, 1, 0)], now);
            let served = decision.assignments[0].conversation;
            if served == tested_conversation {
                break;
            }
            waiting_requests.retain(|r| r.entry.conversation != served);
            let extra = others[rounds as usize % others.len()];
            waiting_requests.push(waiting_since(100 + rounds as usize, 1_000_000 + rounds * 60, extra));
            rounds += 1;
            prop_assert!(rounds <= 10, "the conversation is never served");
        }
    }
}
