//! Tests which rules and questions a document may contain.

use super::{assert_rejected, change_lines, check_text};
use crate::sites::configuration::export::{export_json, json_to_yaml};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use serde_json::json;

const QUEUES: &str = "
queues: [{ name: general, max_wait: 10m }, { name: sales, answer_within: 1m }]
calendars: [{ name: office, zone: UTC, week: { mon-fri: ['09:00-17:00'] } }]
";

const EMAIL_AND_WEBHOOKS: &str = "
email:
  sender_address: shop@acme.example
  templates: { come-back: { subject: { en: Hello }, text: { en: Come back } } }
webhooks: [{ name: crm, url: 'https://crm.example/hook' }]
";

const FOLLOW_UPS: &str = "
questions:
  - name: offers
    kind: choice
    text: { en: Offers }
    choices: [{ name: yes, label: { en: Gladly }, do: [{ webhook: crm }, transcript] }]
rules:
  - { name: ask, on: resolved, do: [{ ask: offers }] }
  - name: discount
    on: resolved
    after: 60d
    when: { rating: 4.., rated: true, agreed: offers, chats: 2.. }
    do: [{ email: come-back }, { webhook: crm }]
  - { name: soon, on: hand, do: [transcript, { snooze: 3d }] }
  - { name: your turn, on: hand, do: [{ snooze: reply }] }
";

const QUESTIONS: &str = "
questions:
  - name: topic
    kind: choice
    text: { en: Topic }
    choices: [{ name: tax, label: { en: Tax }, do: [{ queue: sales }] }]
  - { name: csat, kind: stars, text: { en: Stars }, do: [{ ask: nps }] }
  - { name: nps, kind: score, text: { en: Score } }
";

const RULES: &str = "
rules:
  - name: help
    on: visit
    after: 15s
    every: 7d
    when: { page: ['*/cart*'], during: office, visits: 2.. }
    do: [{ invite: { a: { en: A }, b: { en: B }, nothing: 25% } }]
  - { name: topic, on: started, when: { queue: [general], outside: office }, do: [{ ask: topic }] }
  - { name: slow, on: late, when: { served: false }, do: [{ priority: 5m }, notify] }
  - { name: rate us, on: resolved, when: { by: agent }, do: [{ ask: csat }] }
  - { name: bad, on: rated, disabled: true, when: { rating: 1 }, do: [{ tag: unhappy }] }
  - { name: fan, on: answered, when: { question: [nps], score: 9..10 }, do: [{ tag: fan }] }
  - { name: refund, on: hand, do: [{ message: { en: 'Done, {name}.' } }, resolve] }
";

fn site_with_rules(rules: &str) -> SiteConfig {
    check_text(&format!("{QUEUES}{QUESTIONS}{rules}")).unwrap()
}

#[test]
fn exported_rules_can_be_applied_again() {
    let site = site_with_rules(RULES);
    assert_eq!((site.rules.rules.len(), site.rules.questions.len()), (7, 3));
    assert_eq!(check_text(&export_json(&site, &[]).unwrap()).unwrap().rules, site.rules);
}

#[test]
fn follow_ups_are_exported_as_written() {
    let site = check_text(&format!("{QUEUES}{EMAIL_AND_WEBHOOKS}{FOLLOW_UPS}")).unwrap();
    let exported = export_json(&site, &[]).unwrap();
    assert_eq!(check_text(&exported).unwrap().rules, site.rules);
    assert_eq!(check_text(&json_to_yaml(&exported).unwrap()).unwrap().rules, site.rules);

    let changed = FOLLOW_UPS.replace("60d", "90d").replace("snooze: reply", "snooze: 2h");
    let changed = check_text(&format!("{QUEUES}{EMAIL_AND_WEBHOOKS}{changed}")).unwrap();
    let lines = change_lines(&site, &changed);
    assert_eq!(lines[0], "~ rule discount: after 60days -> 90days");
    assert!(lines[1].contains("reply") && lines[1].contains("2h"), "{lines:?}");
}

#[test]
fn actions_need_their_template_webhook_and_sender() {
    let document = |sections: &str, rule: &str| {
        format!("{QUEUES}{sections}\nrules:\n  - {{ name: r, on: resolved, {rule} }}\n")
    };
    for (sections, rule, reason) in [
        ("", "do: [transcript]", "needs a sender_address"),
        (EMAIL_AND_WEBHOOKS, "do: [{ email: bye }]", "no email template bye"),
        (EMAIL_AND_WEBHOOKS, "do: [{ webhook: erp }]", "no webhook erp"),
    ] {
        assert_rejected(&document(sections, rule), "rules[0].do[0]", reason);
    }
    let too_late = document("retention: { resolved: 7d }", "after: 7d, do: [{ tag: a }]");
    assert_rejected(&too_late, "rules[0].after", "chats are erased after 7days");
}

#[test]
fn only_invitations_are_public() {
    let site = site_with_rules(RULES);
    let invitations = site.rules.public_invitations(&site.calendars, Timestamp::ZERO);
    let expected = json!([{
        "rule": "help", "on": "visit", "after_ms": 15_000, "every_ms": 604_800_000,
        "page": ["*/cart*"], "min_visits": 2, "open": false,
        "variants": [
            { "name": "a", "weight": 38, "text": { "en": "A" } },
            { "name": "b", "weight": 37, "text": { "en": "B" } },
            { "name": "nothing", "weight": 25 },
        ],
    }]);
    assert_eq!(serde_json::to_value(invitations).unwrap(), expected);
}

#[test]
fn changes_name_the_rule_and_the_field() {
    let before = site_with_rules(RULES);
    let now = site_with_rules(&RULES.replace("disabled: true,", "").replace("slow", "late"));
    assert_eq!(
        change_lines(&before, &now),
        [
            r#"+ rule late: on late, when {"served":false}, do [{"priority":"5m"},"notify"]"#,
            "~ rule bad: disabled true -> false",
            "- rule slow"
        ]
    );
    let removed = change_lines(&before, &check_text(QUEUES).unwrap());
    assert_eq!(removed[2], "- question nps");
}

#[test]
fn problems_of_rules_name_their_field() {
    let invite = "do: [{ invite: { a: { en: A } } }]";
    #[rustfmt::skip]
    let cases = [
        ("after", "not within 1s to 90days", "on: resolved, after: 91d, do: [{ tag: a }]"),
        ("when.chats", "needs after", "on: resolved, when: { chats: 2.. }, do: [{ tag: a }]"),
        ("when.chats", "never fire", "on: resolved, after: 1d, when: { chats: 101.. }, do: [{ tag: a }]"),
        ("when.rated", "never fire", "on: resolved, when: { rated: false, rating: 4.. }, do: [{ tag: a }]"),
        ("when.agreed", "no question mood", "on: resolved, when: { agreed: mood }, do: [{ tag: a }]"),
        ("when.agreed", "no choice yes", "on: resolved, when: { agreed: topic }, do: [{ ask: topic }]"),
        ("do[0].snooze", "not within 1s to 365days", "on: hand, do: [{ snooze: 366d }]"),
        ("do[1]", "after snooze", "on: hand, do: [{ snooze: 1d }, resolve]"),
        ("do[0]", "must reach the staff", "on: message, do: [{ snooze: 1d }]"),
        ("do[0]", "use a duration", "on: started, do: [{ snooze: reply }]"),
        ("do[0]", "has ended", "on: resolved, do: [{ snooze: 1d }]"),
        ("after", "is missing", "on: unanswered, do: [notify]"),
        ("after", "can never fire", "on: late, when: { queue: [general] }, do: [notify]"),
        ("variants", "one message", "on: started, do: [notify], variants: [{ en: B }]"),
        ("variants", "automatic", "on: hand, do: [{ message: { en: A } }], variants: [{ en: B }]"),
        ("every", "only on visit", "on: started, every: 1d, do: [notify]"),
        ("do", "at least one", "on: started, do: []"),
        ("do", "more than 8", "on: hand, do: [resolve, resolve, resolve, resolve, resolve, resolve, resolve, resolve, resolve]"),
        ("do[0]", "no chat yet", "on: visit, do: [{ tag: a }]"),
        ("do[0]", "only visit and event", &format!("on: started, {invite}")),
        ("do[0].invite.nothing", "0% to 90%", "on: visit, do: [{ invite: { a: { en: A }, nothing: 95% } }]"),
        ("do[0]", "has ended", "on: resolved, do: [resolve]"),
        ("do[1]", "after resolve", "on: started, do: [resolve, { tag: a }]"),
        ("do[1]", "listed twice", "on: started, do: [{ ask: topic }, { ask: nps }]"),
        ("do[0]", "no queue tax", "on: started, do: [{ queue: tax }]"),
        ("do[0]", "no question mood", "on: started, do: [{ ask: mood }]"),
        ("do[0]", "answer itself", "on: rated, do: [{ ask: csat }]"),
        ("do[0]", "answer itself", "on: answered, do: [{ ask: topic }]"),
        ("when.event", "at least one event", &format!("on: event, {invite}")),
        ("when.queue", "not possible on visit", &format!("on: visit, when: {{ queue: [sales] }}, {invite}")),
        ("when.text", "not possible on resolved", "on: resolved, when: { text: [a] }, do: [{ tag: a }]"),
        ("when.during", "no calendar", "on: started, when: { during: night }, do: [notify]"),
        ("when.outside", "never fire", "on: started, when: { during: office, outside: office }, do: [notify]"),
        ("when.rating", "never fire", "on: rated, when: { rating: 6.. }, do: [{ tag: a }]"),
        ("when.tag", "never fire", "on: started, when: { tag: [vip] }, do: [notify]"),
        ("when.question", "never fire", "on: answered, when: { question: [topic] }, do: [notify]"),
        ("when.answer", "no choice tax", "on: answered, when: { answer: [tax] }, do: [notify]"),
    ];

    for (field, reason, rule) in cases {
        let text = format!("{QUEUES}{QUESTIONS}rules:\n  - {{ name: r, {rule} }}\n");
        assert_rejected(&text, &format!("rules[0].{field}"), reason);
    }
}

#[test]
fn problems_of_questions_name_their_field() {
    let choice =
        |choice: &str| format!("kind: choice, choices: [{{ label: {{ en: L }}, {choice} }}]");
    for (field, reason, question) in [
        ("choices", "at least one", "kind: choice".to_owned()),
        ("do", "answer itself", "kind: text, do: [{ ask: q }]".to_owned()),
        ("choices[0].name", "by itself", choice("name: person")),
        ("choices[0].do[0]", "no queue tax", choice("name: a, do: [{ queue: tax }]")),
        ("choices[0].do[0]", "only in a rule", choice("name: a, do: [notify]")),
    ] {
        let text =
            format!("{QUEUES}questions:\n  - {{ name: q, text: {{ en: T }}, {question} }}\n");
        assert_rejected(&text, &format!("questions[0].{field}"), reason);
    }
}

#[test]
fn numbers_of_rules_and_times_are_limited() {
    let document = |count: usize, rule: fn(usize) -> String| {
        let rules: Vec<_> =
            (0..count).map(|n| format!("  - {{ name: r{n}, {} }}", rule(n))).collect();
        format!("{QUEUES}rules:\n{}\n", rules.join("\n"))
    };
    let tagging = |_| "on: message, do: [{ tag: a }]".to_owned();
    assert!(check_text(&document(256, tagging)).is_ok());
    assert_rejected(&document(257, tagging), "rules", "at most 256");
    let timed = |n: usize| format!("on: unanswered, after: {}s, do: [notify]", n + 1);
    assert_rejected(&document(9, timed), "rules[8].after", "8 different times");
    let inviting =
        |_| format!("on: visit, do: [{{ invite: {{ a: {{ en: {} }} }} }}]", "x".repeat(300));
    assert_rejected(&document(30, inviting), "rules[29]", "8 KiB");
}

#[test]
fn documented_examples_are_accepted() {
    let page = include_str!("../../../../../docs/start/example-documents.md");
    let sections =
        ["Rules and questions", "Follow-ups", "Priorities", "Custom fields", "SLA targets"]
            .map(|heading| page.split_once(&format!("## {heading}")).unwrap().1);
    let examples = sections.into_iter().map(|section| section.split_once("```yaml").unwrap().1);
    let to_site = |example: &str| check_text(example.split_once("```").unwrap().0).unwrap();
    let sites: Vec<_> = examples.map(to_site).collect();
    assert!(!sites[0].rules.questions.is_empty());
    assert!(sites.iter().any(|site| site.rules.delayed_rules().count() == 3));
}
