//! Tests which agent gets which offer, case by case.

pub(super) use crate::test_support::{agent_id, agent_view, at_secs, queue_id, skills};
pub(super) use frontdesk_presence_core::AgentStatus;

use super::*;
use crate::test_support::waiting_request;
use crate::{QueueArrival, QueuedReason};
use frontdesk_core::ids::AgentId;
use frontdesk_core::time::Millis;
use frontdesk_presence_core::AgentView;
use frontdesk_presence_core::skills::{SkillRequirementStep, SkillRequirements};
use std::sync::Arc;

pub(super) fn candidate_from_view(view: AgentView) -> AgentCandidate {
    AgentCandidate::new(Arc::new(view))
}

pub(super) fn online_candidate(id: u128, capacity: u32, load: u32) -> AgentCandidate {
    candidate_from_view(agent_view(id, capacity, load, AgentStatus::Online))
}

pub(super) fn free_candidate(id: u128) -> AgentCandidate {
    online_candidate(id, 3, 0)
}

pub(super) fn rules_with_policy(policy: SelectionPolicy) -> Arc<MatchingRules> {
    Arc::new(MatchingRules { policy, ..MatchingRules::default() })
}

pub(super) fn run_round(requests: &[MatchRequest], candidates: &[AgentCandidate]) -> MatchOutcome {
    run_matching_round(requests, candidates, at_secs(1_000))
}

pub(super) fn chosen_agents(decision: &MatchOutcome) -> Vec<AgentId> {
    decision.assignments.iter().map(|a| a.agent).collect()
}

pub(super) fn agents_chosen_for(
    requests: &[MatchRequest],
    candidates: &[AgentCandidate],
) -> Vec<AgentId> {
    chosen_agents(&run_round(requests, candidates))
}

pub(super) fn rejection_of(decision: &MatchOutcome, request: usize, agent: u128) -> AgentRejection {
    match decision.traces[request].candidates.iter().find(|c| c.0 == agent_id(agent)) {
        Some((_, AgentVerdict::Rejected(rejection))) => *rejection,
        other => panic!("the agent was not rejected: {other:?}"),
    }
}

#[test]
fn highest_score_gets_the_only_slot() {
    let one_slot = [online_candidate(1, 1, 0)];
    let decision = run_round(&[waiting_request(2, 20), waiting_request(1, 10)], &one_slot);
    assert_eq!(decision.assignments.len(), 1);
    assert_eq!(decision.assignments[0].conversation, waiting_request(1, 10).entry.conversation);
}

#[test]
fn agent_on_call_is_asked_after_connected_agents() {
    let mut on_call = agent_view(1, 3, 0, AgentStatus::Online);
    (on_call.on_call, on_call.gateways) = (true, vec![]);
    let candidates = [candidate_from_view(on_call), online_candidate(2, 3, 2)];
    let requests = [waiting_request(1, 1), waiting_request(2, 2)];
    assert_eq!(agents_chosen_for(&requests, &candidates), [agent_id(2), agent_id(1)]);
}

/// The time that the conversation had waited before its agent was lost does not matter.
#[test]
fn returned_agent_gets_lost_conversation_again() {
    let mut lost = waiting_request(1, 1);
    lost.entry.previous_agent = Some(agent_id(2));
    lost.entry.arrival = QueueArrival { at: at_secs(990), reason: QueuedReason::AgentLost };
    lost.rules = Arc::new(MatchingRules {
        wait_for_previous_agent: Millis::from_secs(20),
        ..MatchingRules::default()
    });

    let offline = || candidate_from_view(agent_view(2, 3, 0, AgentStatus::Offline));
    let online_with_load = |load| online_candidate(2, 3, load);
    // While the agent is offline, another agent takes the conversation. After signing in again, the
    // previous agent comes first.
    assert_eq!(
        agents_chosen_for(std::slice::from_ref(&lost), &[free_candidate(1), offline()]),
        [agent_id(1)]
    );
    assert_eq!(
        agents_chosen_for(std::slice::from_ref(&lost), &[free_candidate(1), online_with_load(2)]),
        [agent_id(2)]
    );

    // For 20 s the conversation waits for this agent, even without free slots.
    let decision =
        run_round(std::slice::from_ref(&lost), &[free_candidate(1), online_with_load(3)]);
    assert_eq!((chosen_agents(&decision), decision.recheck_at), (vec![], Some(at_secs(1_010))));
    let later =
        run_matching_round(&[lost], &[free_candidate(1), online_with_load(3)], at_secs(1_010));
    assert_eq!(chosen_agents(&later), [agent_id(1)]);
}

#[test]
fn returning_visitor_waits_for_previous_agent() {
    let mut request = waiting_request(1, 990);
    request.entry.previous_agent = Some(agent_id(2));
    request.rules = Arc::new(MatchingRules {
        wait_for_previous_agent: Millis::from_secs(20),
        ..MatchingRules::default()
    });
    let with = |status| [free_candidate(1), candidate_from_view(agent_view(2, 3, 3, status))];
    let decision = run_round(std::slice::from_ref(&request), &with(AgentStatus::Online));
    assert_eq!((chosen_agents(&decision), decision.recheck_at), (vec![], Some(at_secs(1_010))));
    assert_eq!(rejection_of(&decision, 0, 1), AgentRejection::HeldForPrevious);

    let decision_when_offline =
        run_round(std::slice::from_ref(&request), &with(AgentStatus::Offline));
    assert_eq!(
        chosen_agents(&decision_when_offline),
        [agent_id(1)],
        "a conversation does not wait for an offline agent"
    );
    let later = run_matching_round(&[request], &with(AgentStatus::Online), at_secs(1_010));
    assert_eq!(chosen_agents(&later), [agent_id(1)]);
}

fn skilled_candidate(id: u128, load: u32, has: &[(&str, u8)]) -> AgentCandidate {
    let mut agent = agent_view(id, 3, load, AgentStatus::Online);
    agent.profile.skills = skills(has);
    candidate_from_view(agent)
}

/// Requires tax at level 3 for ten seconds, then at level 1.
pub(super) fn tax_request(since: u64, policy: SelectionPolicy) -> MatchRequest {
    let step = |secs, level| SkillRequirementStep {
        after: Millis::from_secs(secs),
        skills: skills(&[("tax", level)]),
    };
    let needs = SkillRequirements::new(vec![step(0, 3), step(10, 1)]).unwrap();
    let rules = MatchingRules { skill_requirements: needs, policy, ..MatchingRules::default() };
    MatchRequest { rules: Arc::new(rules), ..waiting_request(1, since) }
}

#[test]
fn transfer_skills_do_not_relax() {
    let candidates =
        [skilled_candidate(1, 0, &[("tax", 5)]), skilled_candidate(2, 0, &[("law", 2)])];
    let mut asks = tax_request(1, SelectionPolicy::LeastLoaded);
    asks.entry.transfer_skills = skills(&[("law", 2)]);
    let decision = run_round(&[asks.clone()], &candidates);
    assert_eq!(chosen_agents(&decision), [], "the last step still requires tax");
    assert_eq!(decision.traces[0].required_skills, skills(&[("tax", 1), ("law", 2)]));
    asks.rules = Arc::default();
    assert_eq!(agents_chosen_for(&[asks], &candidates), [agent_id(2)]);
}

#[test]
fn skill_levels_relax_over_time() {
    let full_expert = skilled_candidate(1, 3, &[("tax", 5)]);
    let candidates = [full_expert, skilled_candidate(2, 0, &[("tax", 1)]), free_candidate(3)];
    let decision = run_round(&[tax_request(995, SelectionPolicy::LeastLoaded)], &candidates);
    assert_eq!((chosen_agents(&decision), decision.recheck_at), (vec![], Some(at_secs(1_005))));
    assert_eq!(rejection_of(&decision, 0, 1), AgentRejection::NoRoom);
    assert_eq!(rejection_of(&decision, 0, 2), AgentRejection::Unskilled);
    assert_eq!(decision.traces[0].required_skills, skills(&[("tax", 3)]));
    let later = run_round(&[tax_request(990, SelectionPolicy::LeastLoaded)], &candidates);
    assert_eq!(chosen_agents(&later), [agent_id(2)]);
    assert_eq!(rejection_of(&later, 0, 3), AgentRejection::Unskilled);
}

#[test]
fn unfulfillable_skill_step_is_skipped() {
    let mut away = agent_view(1, 3, 0, AgentStatus::Offline);
    away.profile.skills = skills(&[("tax", 5)]);
    let candidates = [candidate_from_view(away), skilled_candidate(2, 0, &[("tax", 1)])];
    assert_eq!(
        agents_chosen_for(&[tax_request(1_000, SelectionPolicy::LeastLoaded)], &candidates),
        [agent_id(2)]
    );
}

#[test]
fn best_proficiency_policy_prefers_experts() {
    let candidates =
        [skilled_candidate(1, 0, &[("tax", 3)]), skilled_candidate(2, 2, &[("tax", 5)])];
    let first = |policy| agents_chosen_for(&[tax_request(1_000, policy)], &candidates);
    assert_eq!(first(SelectionPolicy::BestProficiency), [agent_id(2)]);
    assert_eq!(first(SelectionPolicy::LeastLoaded), [agent_id(1)]);
}

#[test]
fn agents_who_list_the_queue_first_are_preferred() {
    let serving = |id, load, queues: &[&str]| {
        let mut agent = agent_view(id, 3, load, AgentStatus::Online);
        agent.profile.queues = queues.iter().map(|name| queue_id(name)).collect();
        candidate_from_view(agent)
    };
    let candidates = [serving(1, 0, &["support", "sales"]), serving(2, 2, &["sales", "support"])];
    assert_eq!(agents_chosen_for(&[waiting_request(1, 1)], &candidates), [agent_id(2)]);
}

#[test]
fn transfer_waits_for_named_agent_until_timeout() {
    let mut meant = waiting_request(1, 1);
    meant.entry.reserved_for = Some((agent_id(2), at_secs(1_060)));
    let mut elsewhere = agent_view(2, 3, 3, AgentStatus::Online);
    elsewhere.profile.queues = vec![queue_id("support")];
    let full = [free_candidate(1), candidate_from_view(elsewhere.clone())];
    let decision = run_round(std::slice::from_ref(&meant), &full);
    assert_eq!(chosen_agents(&decision), []);
    assert_eq!(decision.recheck_at, Some(at_secs(1_060)));
    assert_eq!(rejection_of(&decision, 0, 1), AgentRejection::HeldForTarget);
    assert_eq!(rejection_of(&decision, 0, 2), AgentRejection::NoRoom);

    elsewhere.used_slots = 0;
    let room = [free_candidate(1), candidate_from_view(elsewhere)];
    assert_eq!(agents_chosen_for(std::slice::from_ref(&meant), &room), [agent_id(2)]);
    let later = run_matching_round(&[meant], &full, at_secs(1_060));
    assert_eq!(chosen_agents(&later), [agent_id(1)]);
}

#[test]
fn transfer_does_not_wait_for_offline_agent() {
    let mut request = waiting_request(1, 1);
    request.entry.reserved_for = Some((agent_id(2), at_secs(1_060)));
    let candidates =
        [free_candidate(1), candidate_from_view(agent_view(2, 3, 0, AgentStatus::Offline))];
    assert_eq!(agents_chosen_for(&[request], &candidates), [agent_id(1)]);
}

#[test]
fn rejecting_agent_is_asked_again_last_and_later() {
    let mut request = waiting_request(1, 1);
    request.entry.excluded_agents = vec![agent_id(1)];
    let decision =
        run_round(std::slice::from_ref(&request), &[free_candidate(1), free_candidate(2)]);
    assert_eq!(chosen_agents(&decision), [agent_id(2)]);
    assert_eq!(rejection_of(&decision, 0, 1), AgentRejection::Excluded);

    let full = online_candidate(2, 3, 3);
    let decision = run_round(std::slice::from_ref(&request), &[free_candidate(1), full]);
    assert_eq!(
        chosen_agents(&decision),
        [agent_id(1)],
        "a conversation does not wait for an agent without free slots"
    );

    let away = candidate_from_view(agent_view(2, 3, 0, AgentStatus::Away));
    let alone = [free_candidate(1), away];
    assert_eq!(agents_chosen_for(std::slice::from_ref(&request), &alone), [agent_id(1)]);

    request.ask_again_at = Some(at_secs(1_005));
    let decision = run_round(&[request], &alone);
    assert_eq!(chosen_agents(&decision), []);
    assert_eq!(decision.recheck_at, Some(at_secs(1_005)));
    assert_eq!(rejection_of(&decision, 0, 1), AgentRejection::AskedJustNow);
}

#[test]
fn agent_with_oldest_rejection_is_asked_first() {
    let mut rejected = waiting_request(1, 1);
    rejected.entry.excluded_agents = vec![agent_id(2), agent_id(1)];
    rejected.entry.previous_agent = Some(agent_id(1));
    assert_eq!(
        agents_chosen_for(&[rejected], &[free_candidate(1), free_candidate(2)]),
        [agent_id(2)]
    );
}

#[test]
fn light_conversations_do_not_starve_heavy_one() {
    let mut heavy = waiting_request(1, 1);
    heavy.entry.weight = 3;
    let light = waiting_request(2, 2);
    let candidates = [online_candidate(1, 3, 1)];
    let decision = run_round(&[heavy.clone(), light.clone()], &candidates);
    assert_eq!(chosen_agents(&decision), []);
    // A conversation that fits nowhere does not block the others.
    heavy.entry.weight = 4;
    assert_eq!(agents_chosen_for(&[heavy, light], &candidates), [agent_id(1)]);
}
