//! Tests that an exported document is tidy and means the same as the configuration in force, and
//! that problems name their fields.

use super::{VALID_DOCUMENT, apply_document};
use crate::preview_config;
use crate::sites::configuration::export::{export_json, json_to_yaml};
use crate::tests::{demo_site_id, start_demo_desk};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use proptest::prelude::*;
use serde_json::{Value, json};

const TIDY_DOCUMENT: &str = r##"title: Möbel
origins: ["https://shop.example"]
default_queue: general
widget:
  color: "#7a1fa2"
  texts:
    "no":
      chatTitle: "Hei: du"
calendars:
  - name: office
    zone: Europe/Berlin
    week:
      mon: ["09:00-17:00"]
      fri: ["09:00-12:00"]
    holidays:
      "2026-12-25": []
webhooks:
  - name: crm
    url: "https://crm.example/frontdesk"
    audience: internal
    events: [message, note]
  - name: pager
    url: "https://pager.example"
    only_from_rules: true
queues:
  - name: general
    title: General questions
    hours: office
    max_wait: 2m 30s
    visitor_gone_after: 1m
agents:
  - email: agent@demo.example
    name: Alex
  - email: supervisor@demo.example
    name: Sam
    role: administrator
"##;

#[tokio::test]
async fn export_has_no_defaults_and_changes_nothing() {
    let (desk, _temp) = start_demo_desk().await;
    let export = async || desk.documents.export_site_document(&demo_site_id(), 0).await.unwrap();
    assert_eq!(apply_document(&desk, TIDY_DOCUMENT, false).await.problems, []);
    assert_eq!(export().await.yaml, TIDY_DOCUMENT);

    assert_eq!(apply_document(&desk, VALID_DOCUMENT, false).await.problems, []);
    let exported = export().await;
    for text in [exported.yaml, exported.json] {
        let applied = apply_document(&desk, &text, false).await;
        assert_eq!((applied.problems, applied.change_lines), (vec![], vec![]), "{text}");
        assert_eq!(applied.version, exported.version);
    }
}

/// Each field may be absent.
fn some_fields_of(object: Value) -> impl Strategy<Value = Value> {
    let fields: Vec<(String, Value)> = object.as_object().unwrap().clone().into_iter().collect();
    let count = fields.len();
    prop::sample::subsequence(fields, 0..=count).prop_map(|kept| kept.into_iter().collect())
}

/// Includes texts that YAML would read as something else if they had no quotes.
fn any_text() -> impl Strategy<Value = String> {
    prop_oneof![
        "(?s).{0,8}x",
        "[-a1:#'\"{&*!|>%@,? \\\\\n\u{85}\u{2028}\u{7f}]{0,5}[a1:]",
        "no|Null|~|1e3|0x1d|1s|12|2026-12-25|true|\\.inf|NaN|<<|---|a  b ",
    ]
}

fn any_document() -> impl Strategy<Value = Value> {
    let parts = any_text().prop_flat_map(|text| {
        let site = json!({
            "title": text,
            "origins": ["HTTPS://Shop.Example/", "*"],
            "default_queue": "b",
            "languages": ["de", "en"],
            "outdated_translations": { "1e3": "no" },
            "skill_titles": { "tax": "税务" },
            "widget": { "color": "#ABCDEF", "position": "left", "theme": "dark",
                "logo": "1".repeat(32), "team_picture": "0e".repeat(16), "show_typing_text": true,
                "texts": { "no": { "chatTitle": text } } },
            "routes": [{ "name": "r", "queue": "a", "priority": "90m",
                "when": { "text": [text], "attributes": { text.clone(): ["1"] }, "during": "c" } }],
            "away_after_missed": 3,
            "proof_of_work_bits": 4,
            "require_two_factor": true,
            "retention": { "resolved": "400d", "attachments": "36h" },
            "consent": { "version": "1.0", "text": { "en": text } },
            "page_parameters": ["q"],
            "limit_agents_to_own_queues": true,
            "file_extensions": ["PDF", "123"],
            "identity": { "allow_anonymous": false, "public_keys": [format!("{}=", "A".repeat(43))] },
        });

        let queue = json!({
            "title": "No", "priority": "61m", "slots_per_chat": 2, "offer_timeout": "20500ms",
            "wrap_up": "0s", "agent_selection": "round-robin", "acceptance": "auto",
            "skills": [{ "require": { "tax": 2 } }, { "after": "1m" }],
            "language": { "require": true, "relax_after": "1m" },
            "max_per_agent": 2, "max_active": 9, "max_waiting": 5, "max_wait": "1h",
            "ask_for_contact_after": "0s", "return_transfer_after": "0s", "answer_within": "1m",
            "visitor_gone_after": "1h",
        });
        (some_fields_of(site), some_fields_of(queue))
    });

    let agent = some_fields_of(json!({
        "role": "supervisor", "capacity": 9, "queues": ["b", { "name": "a", "max": 1 }], "disabled": true,
    }));
    (parts, agent).prop_map(|((mut site, mut queue), mut agent)| {
        (queue["name"], agent["email"], agent["name"]) = (json!("a"), json!("z@b"), json!("true"));
        site["queues"] = json!([queue, { "name": "b", "hours": "c", "when_closed": "wait" }]);
        site["calendars"] =
            json!([{ "name": "c", "title": "夜班", "zone": "UTC", "week": { "sat-mon": ["22:00-24:00"] } }]);
        let expert =
            json!({ "email": "a@b", "name": "A", "skills": { "tax": 5 }, "languages": ["no"] });
        site["agents"] = json!([expert, agent]);
        site
    })
}

fn preview(text: &str) -> (SiteConfig, Vec<AgentAccount>) {
    let preview = preview_config(text, &demo_site_id(), &[]);
    let preview = preview.unwrap_or_else(|problems| panic!("{problems:?}\n{text}"));
    (preview.site, preview.new_accounts)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn exported_document_means_the_same(document in any_document()) {
        let (site, accounts) = preview(&document.to_string());
        prop_assert_eq!(&site.title, document["title"].as_str().unwrap_or_default());
        let json = export_json(&site, &accounts).unwrap();
        for text in [json_to_yaml(&json).unwrap(), json] {
            prop_assert_eq!(preview(&text), (site.clone(), accounts.clone()), "{}", text);
        }
    }
}

#[test]
fn problems_name_their_fields_in_yaml_and_json() {
    let queue = |queue: Value| json!({ "queues": [{ "name": "a" }, queue] });
    let section = |name: &str, value: Value| json!({ "queues": [{ "name": "a" }], name: value });
    let mut failures = Vec::new();
    for (field, document) in [
        ("queues[1].max_wait", queue(json!({ "name": "b", "max_wait": "1s" }))),
        ("queues[1].max_wait", queue(json!({ "name": "b", "max_wait": "soon" }))),
        ("queues[1].wrap_up", queue(json!({ "name": "b", "wrap_up": "soon" }))),
        ("queues[1].max_waiting", queue(json!({ "name": "b", "max_waiting": -1 }))),
        ("queues[1].when_full", queue(json!({ "name": "b", "when_full": "explode" }))),
        ("queues[1].hours", queue(json!({ "name": "b", "hours": "none" }))),
        ("queues[1].title", queue(json!({ "name": "b", "title": " " }))),
        ("queues[1].colour", queue(json!({ "colour": 1, "name": "b" }))),
        ("queues[1].zone", queue(json!({ "name": "b", "zone": 1 }))),
        ("queues[1].name", queue(json!({ "name": "Ä", "wrap_up": "1s" }))),
        ("queues[1].name", queue(json!({ "wrap_up": "1s" }))),
        ("queues[1].name", queue(json!({ "priority": "1m", "skills": [{ "after": "1s" }] }))),
        ("queues", json!({ "queues": [] })),
        ("colour", section("colour", json!(1))),
        ("origins[0]", section("origins", json!(["shop.example"]))),
        ("widget.color", section("widget", json!({ "color": "red" }))),
        ("widget.color", section("widget", json!({ "color": null }))),
        ("widget.logo", section("widget", json!({ "logo": "a.svg", "theme": "dark" }))),
        ("widget.texts.en.send", section("widget", json!({ "texts": { "en": { "send": "x" } } }))),
        ("calendars[0].zone", section("calendars", json!([{ "name": "c", "zone": "Mars" }]))),
        ("routes[0].queue", section("routes", json!([{ "name": "r", "queue": "b" }]))),
        ("agents[0].email", section("agents", json!([{ "email": "ab", "name": "A" }]))),
    ] {
        let json = document.to_string();
        for text in [json_to_yaml(&json).unwrap(), json] {
            let problems = preview_config(&text, &demo_site_id(), &[]).unwrap_err();
            if problems[0].field != field {
                failures.push(format!("{field}: {:?} in {text:?}", problems[0]));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
