//! Tests documents with agents' queues, languages and limits.

use super::{apply_document, assert_has_lines, read_demo_site, with_queue, with_route};
use crate::tests::{demo_site_id, start_demo_desk};
use frontdesk_conversation::agent_matching::{
    AcceptanceMode, LanguageRequirement, SelectionPolicy,
};
use frontdesk_core::language::Language;
use frontdesk_core::time::Millis;

const VALID_DOCUMENT: &str = "
away_after_missed: 3
queues:
  - { name: general, agent_selection: round-robin, acceptance: auto, max_active: 50 }
  - { name: tax, max_per_agent: 2, language: { require: true, relax_after: 1m } }
calendars:
  - { name: office, zone: UTC, week: { mon-fri: ['09:00-17:00'] } }
routes:
  - name: gold
    when: { attributes: { tier: [gold] }, channel: [web, app], during: office }
    queue: tax
    priority: 10m
agents:
  - { email: agent@demo.example, name: Alex, queues: [{ name: tax, max: 1 }, general], languages: [en, de] }
";

#[tokio::test]
async fn agent_queue_rules_apply_and_reapplying_changes_nothing() {
    let (desk, _temp) = start_demo_desk().await;
    let applied = apply_document(&desk, VALID_DOCUMENT, false).await;
    assert!(applied.problems.is_empty(), "{:?}", applied.problems);

    let lines = [
        "~ away_after_missed: null -> 3",
        "~ queue general: acceptance offer -> auto",
        "~ queue general: agent_selection least-loaded -> round-robin",
        "~ agent agent@demo.example: queues [] -> [{\"max\":1,\"name\":\"tax\"},\"general\"]",
        "~ agent agent@demo.example: languages [] -> [\"en\",\"de\"]",
    ];
    assert_has_lines(&applied.change_lines, &lines);
    let site = read_demo_site(&desk).await;
    assert_eq!(site.away_after_missed, Some(3));

    let general = &site.queues[0].rules;
    let tax = &site.queues[1].rules;
    assert_eq!(
        (general.policy, general.acceptance),
        (SelectionPolicy::RoundRobin, AcceptanceMode::Auto)
    );
    assert_eq!((general.max_active, tax.max_per_agent), (Some(50), Some(2)));
    let relaxes = LanguageRequirement { require: true, relax_after: Some(Millis::from_mins(1)) };
    assert_eq!(tax.language_rule, Some(relaxes));
    let route = &site.routes[0];
    assert_eq!((route.priority_minutes, route.conditions.channel.len()), (10, 2));

    let agents = desk.list_accounts(&demo_site_id()).await.unwrap();
    let alex = agents.iter().find(|agent| agent.email == "agent@demo.example").unwrap();
    assert_eq!(alex.profile.languages, ["en", "de"].map(|code| Language::from_tag(code).unwrap()));
    assert_eq!(alex.profile.queue_limits, [("tax".parse().unwrap(), 1)].into());
    assert_eq!(alex.profile.queues.len(), 2);
    let again = apply_document(&desk, VALID_DOCUMENT, false).await;
    assert!(again.change_lines.is_empty(), "{:?}", again.change_lines);
}

/// Each document with the line that must be refused and a word of the reason. Nothing may change.
#[tokio::test]
async fn invalid_agent_queue_rules_are_rejected_with_line() {
    let (desk, _temp) = start_demo_desk().await;
    let agent = |fields: &str| {
        format!("queues: [{{ name: a }}]\nagents:\n  - {{ email: a@b, name: A, {fields} }}\n")
    };
    let mut failures = Vec::new();
    for (line, word, text) in [
        (2, "away_after_missed 0", "queues: [{ name: a }]\naway_after_missed: 0\n".to_owned()),
        (2, "away_after_missed 101", "queues: [{ name: a }]\naway_after_missed: 101\n".to_owned()),
        (2, "proof_of_work_bits 25", "queues: [{ name: a }]\nproof_of_work_bits: 25\n".to_owned()),
        (2, "max_per_agent 0", with_queue("max_per_agent: 0")),
        (2, "max_per_agent 101", with_queue("max_per_agent: 101")),
        (2, "max_active 0", with_queue("max_active: 0")),
        (2, "max_active 4000000000", with_queue("max_active: 4000000000")),
        (2, "unknown variant", with_queue("acceptance: maybe")),
        (2, "unknown variant", with_queue("agent_selection: by-age")),
        (2, "none of its agents has languages", with_queue("language: { require: true }")),
        (2, "needs require", with_queue("language: { require: false, relax_after: 1m }")),
        (2, "relax_after 0s", with_queue("language: { require: true, relax_after: 0s }")),
        (2, "dialect", with_queue("language: { require: true, dialect: x }")),
        (3, "unknown language \"xx\"", agent("languages: [xx]")),
        (3, "unknown language \"de-AT\"", agent("languages: [de-AT]")),
        (3, "de is listed twice", agent("languages: [de, de]")),
        (3, "no queue b", agent("queues: [{ name: b, max: 1 }]")),
        (3, "max 0", agent("queues: [{ name: a, max: 0 }]")),
        (3, "max 101", agent("queues: [{ name: a, max: 101 }]")),
        (3, "listed twice", agent("queues: [a, { name: a, max: 1 }]")),
        (3, "unknown field `most`", agent("queues: [{ name: a, most: 1 }]")),
        (3, "whole minutes", with_route("priority: 30s")),
        (3, "not within 0s to 1day", with_route("priority: 25h")),
        (3, "no calendar night", with_route("when: { during: night }")),
        (3, "channel: must have 1 to 32", with_route("when: { channel: [Web] }")),
        (
            3,
            "more than 64",
            with_route(&format!("when: {{ channel: [{}] }}", ["web"; 65].join(", "))),
        ),
        (3, "unknown language \"xx\"", with_route("when: { language: [xx-AT] }")),
        (
            4,
            "can never match",
            format!(
                "{}  - {{ name: s, queue: a, when: {{ channel: [web], text: [x] }} }}\n",
                with_route("when: { channel: [web, app] }")
            ),
        ),
    ] {
        let applied = apply_document(&desk, &text, false).await;
        if !applied.problems.iter().any(|p| p.line == line && p.reason.contains(word)) {
            failures.push((line, word, applied.problems, text));
        }
        assert!(applied.change_lines.is_empty());
    }
    assert!(failures.is_empty(), "{failures:#?}");
    assert_eq!(
        read_demo_site(&desk).await.away_after_missed,
        None,
        "a refused document changes nothing"
    );
}
