//! Measures how fast rounds of matching are: 10,000 conversations wait in 20 queues for 2,000
//! agents with skills. There are three cases: a few agents become free at a time, all agents sign
//! in at once, and no free agent is suitable for a waiting conversation.

use criterion::{Criterion, criterion_group, criterion_main};
use frontdesk_conversation::agent_matching::{
    AgentCandidate, LanguageRequirement, MatchRequest, MatchingRules, SelectionPolicy,
    run_limited_matching_round,
};
use frontdesk_conversation::queue::WaitingConversation;
use frontdesk_conversation::{ContactStatus, QueueArrival, QueuedReason};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, Seq};
use frontdesk_core::language::Language;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::skills::{
    SkillLevel, SkillRequirementStep, SkillRequirements, Skills,
};
use frontdesk_presence_core::{AgentProfile, AgentStatus, AgentView};
use std::sync::Arc;
use uuid::Uuid;

const QUEUES: usize = 20;
const WAITING: usize = 10_000;
const AGENTS: usize = 2_000;
const CAPACITY: u32 = 4;
/// Slots that become free between two rounds.
const FREED_SLOTS: usize = 32;
/// Maximum assignments of one round, the same as in routing.
const MAX_ASSIGNMENTS: usize = 256;
const NOW: Timestamp = Timestamp::from_millis(100_000_000);

fn measure_rounds(criterion: &mut Criterion) {
    let requests: Vec<_> = (0..WAITING).map(build_request).collect();
    let mut measure = |case: &str, build: &dyn Fn(usize) -> AgentCandidate| {
        let agents: Vec<_> = (0..AGENTS).map(build).collect();
        criterion.bench_function(&format!("matching/{case}"), |bencher| {
            bencher.iter(|| run_limited_matching_round(&requests, &agents, NOW, MAX_ASSIGNMENTS));
        });
    };
    measure("few agents become free", &|n| {
        build_candidate(n, CAPACITY - u32::from(n * 61 % AGENTS < FREED_SLOTS))
    });
    measure("all agents sign in", &|n| build_candidate(n, 0));

    // A tenth of the agents is free, but only for a queue in which nobody waits.
    measure("no free agent suits", &|n| {
        let mut candidate = build_candidate(n, CAPACITY);
        if n.is_multiple_of(10) {
            let agent = Arc::make_mut(&mut candidate.agent);
            (agent.used_slots, agent.profile.queues) = (0, vec![queue_id(QUEUES)]);
        }
        candidate
    });
}

fn queue_id(n: usize) -> QueueId {
    format!("queue-{n}").parse().expect("a slug")
}

fn build_skills(all: &[(usize, u8)]) -> Skills {
    let one = |(n, level): &(usize, u8)| {
        let level = SkillLevel::try_from(*level).expect("a level");
        (format!("skill-{n}").parse().expect("a slug"), level)
    };
    all.iter().map(one).collect()
}

/// Every second queue requires a skill: a lower level after 30 s, none after 5 minutes.
fn build_rules(n: usize) -> Arc<MatchingRules> {
    let step = |secs, skills| SkillRequirementStep { after: Millis::from_secs(secs), skills };
    let steps = vec![
        step(0, build_skills(&[(n % 10, 4)])),
        step(30, build_skills(&[(n % 10, 2)])),
        step(300, Skills::default()),
    ];
    let needs = if n.is_multiple_of(2) {
        SkillRequirements::new(steps).expect("the steps relax")
    } else {
        SkillRequirements::default()
    };

    let policies = [
        SelectionPolicy::LeastLoaded,
        SelectionPolicy::LongestIdle,
        SelectionPolicy::BestProficiency,
    ];
    let language =
        n.is_multiple_of(4).then_some(LanguageRequirement { require: true, relax_after: None });
    Arc::new(MatchingRules {
        skill_requirements: needs,
        policy: policies[n % 3],
        language_rule: language,
        ..MatchingRules::default()
    })
}

fn build_request(n: usize) -> MatchRequest {
    thread_local! {
        static QUEUE_RULES: Vec<(QueueId, Arc<MatchingRules>)> =
            (0..QUEUES).map(|n| (queue_id(n), build_rules(n))).collect();
    }

    let (queue, rules) = QUEUE_RULES.with(|all| all[n % QUEUES].clone());
    let waited = ((WAITING * 2).saturating_sub(n) as u64 % 10_000) * 60;
    let at = Timestamp::from_millis(NOW.as_millis() - waited);
    MatchRequest {
        queue,
        entry: WaitingConversation {
            conversation: ConversationId::from_uuid(Uuid::from_u128(n as u128 + 1)),
            version: Seq::new(3),
            waiting_since: at,
            arrival: QueueArrival { at, reason: QueuedReason::Started },
            contact_status: ContactStatus::NotRequested,
            priority_minutes: n.is_multiple_of(7).into(),
            extra_priority_minutes: 0,
            weight: 1,
            excluded_agents: if n.is_multiple_of(9) { vec![agent_id(n % AGENTS)] } else { vec![] },
            reserved_for: None,
            previous_agent: n.is_multiple_of(5).then(|| agent_id(n * 7 % AGENTS)),
            transfer_skills: Skills::default(),
            language: Language::from_tag(if n.is_multiple_of(3) { "de" } else { "en" }),
        },
        ask_again_at: None,
        rules,
    }
}

fn agent_id(n: usize) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(n as u128 + 1))
}

/// An agent with four queues and three skills.
fn build_candidate(n: usize, used_slots: u32) -> AgentCandidate {
    let view = AgentView {
        site: "shop".parse().expect("a slug"),
        id: agent_id(n),
        profile: AgentProfile {
            name: "".into(),
            capacity: CAPACITY,
            queues: (0..4).map(|k| queue_id((n + k * 3) % QUEUES)).collect(),
            languages: Language::from_tag(if n.is_multiple_of(4) { "de" } else { "en" })
                .into_iter()
                .collect(),
            skills: build_skills(&[
                (n % 10, 1 + (n % 5) as u8),
                ((n + 3) % 10, 1 + (n / 5 % 5) as u8),
                ((n + 7) % 10, 3),
            ]),
            ..AgentProfile::default()
        },
        status: AgentStatus::Online,
        status_reason: "".into(),
        status_since: Timestamp::ZERO,
        used_slots,
        reservations: vec![],
        last_assigned_at: Timestamp::from_millis(n as u64 * 53 % 1_000_000),
        missed_offers: 0,
        omitted_chats: 0,
        on_call: false,
        idle_since: Timestamp::from_millis(n as u64 * 37 % 1_000_000),
        gateways: vec![("gw-1".parse().expect("a slug"), 1)],
        revision: 1,
    };
    AgentCandidate::new(Arc::new(view))
}

criterion_group!(benches, measure_rounds);
criterion_main!(benches);
