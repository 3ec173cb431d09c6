//! Tests what follows from the schema for every setting.

use super::{check_text, supervisor_author};
use crate::sites::configuration::export::export_json;
use crate::sites::configuration::outcome::{ApplyOptions, SiteConfigProblem};
use crate::tests::{demo_site_id, start_demo_desk};
use frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA;
use serde_json::Value;

/// The keywords that `schema_check` enforces, and those that only describe.
const KNOWN_KEYWORDS: &str = "$schema title description default examples type enum const oneOf \
    anyOf minimum maximum minLength maxLength items minItems maxItems uniqueItems properties \
    additionalProperties propertyNames minProperties maxProperties required dependencies x-format \
    x-range x-max-bytes x-key writeOnly";

fn assert_is_enforced_and_described(schema: &Value, path: &str) {
    for keyword in schema.as_object().unwrap().keys() {
        let is_known = KNOWN_KEYWORDS.split_whitespace().any(|known| known == keyword);
        assert!(is_known, "{path}: editors would check {keyword}, but Frontdesk would not");
    }
    assert!(schema["type"] != "integer" || schema["maximum"].is_number(), "{path} has no maximum");
    // The range of a rule's delay depends on its trigger, so `check_after` has it.
    let is_duration = schema["x-format"].as_str().is_some_and(|name| name.starts_with("duration"));
    let needs_range = is_duration && path != ".rules.after";
    assert!(!needs_range || schema["x-range"].is_array(), "{path} has no range");

    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        let is_described = field["description"].is_string() || schema["title"].is_null();
        assert!(is_described, "{path}.{name} has no comment");
        assert_is_enforced_and_described(field, &format!("{path}.{name}"));
    }

    let variants = ["oneOf", "anyOf"].iter().filter_map(|k| schema[k].as_array()).flatten();
    let inner = ["items", "additionalProperties", "propertyNames"].map(|keyword| &schema[keyword]);
    for inner in variants.chain(inner).filter(|inner| inner.is_object()) {
        assert_is_enforced_and_described(inner, path);
    }
}

#[test]
fn published_schema_has_only_rules_that_are_enforced() {
    assert_is_enforced_and_described(&SITE_SCHEMA, "");
}

fn places(problems: &[SiteConfigProblem]) -> Vec<(u64, &str)> {
    problems.iter().map(|problem| (problem.line, &*problem.field)).collect()
}

#[test]
fn problems_are_reported_together_in_the_order_of_the_text() {
    let text = "queues:
  - name: a
    hours: night
    wrap_up: 2h
    colours:
      - red
origins: [shop.example]
email: { sender_address: nobody }
widget: { color: #7a1fa2
  }";
    assert_eq!(
        places(&check_text(text).unwrap_err()),
        [
            (3, "queues[0].hours"),
            (4, "queues[0].wrap_up"),
            (5, "queues[0].colours"),
            (7, "origins[0]"),
            (8, "email.sender_address"),
            (9, "widget.color"),
        ]
    );
}

#[tokio::test]
async fn paths_of_problems_do_not_count_kept_items() {
    let (desk, _temp) = start_demo_desk().await;
    let site = demo_site_id();
    let text = "queues: [{ name: new, hours: night }]";
    let options = ApplyOptions::default();
    let applied =
        desk.documents.apply_site_config(&site, text, options, Some(supervisor_author())).await;
    let problems = applied.unwrap().problems;
    assert_eq!(places(&problems), [(1, "queues[0].hours")]);
    assert_eq!(problems[0].reason, "queue new: there is no calendar night");
    let cause = problems[0].cause.as_ref().unwrap();
    assert_eq!((&*cause.code, &*cause.arguments["name"]), ("unknown_name", "night"));
}

#[test]
fn texts_need_no_quotes_and_aliases_repeat_them() {
    let text = "\u{feff}title: &ä 1.10
consent: { version: *ä, text: { no: yes } }
queues: [&first { name: 007, wrap_up: 1s }, { <<: *first, name: off }]";
    let expected = r#"{"title":"1.10","default_queue":"007","consent":{"version":"1.10","text":{"no":"yes"}},"queues":[{"name":"007","wrap_up":"1s"},{"name":"off","wrap_up":"1s"}]}"#;
    assert_eq!(export_json(&check_text(text).unwrap(), &[]).unwrap(), expected);
}
