//! Tests that no missing value or ambiguous unit passes for a decision. The cases come from the schema.

use super::{apply_document, check_text, read_demo_site};
use crate::shared::test_api::TestApi;
use crate::sites::configuration::guarded_settings::GUARDED_SETTINGS;
use crate::tests::{demo_site_id, start_demo_desk};
use frontdesk_conversation::automation::rules::RuleConditions;
use frontdesk_desk_core::sites::configuration::schema::{SITE_SCHEMA, schema_variants};
use frontdesk_proto::v1;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

const QUEUES: &str = "queues: [{ name: general }]\n";

/// Each with everything below it. No value of these opens the site, or publishes what was hidden.
/// `consequences` judges the retention, and the entries that come and go.
const SETTINGS_THAT_OPEN_NOTHING: &str = "actions.answer actions.arguments.choices.action
    actions.arguments.choices.is_one_of actions.arguments.label actions.arguments.name
    actions.arguments.optional actions.confirmation actions.description actions.examples
    actions.items actions.name actions.tool.accepted actions.tool.name actions.webhook
    agents.capacity agents.email agents.languages agents.name agents.skills assistant.guidance
    assistant.max_seconds assistant.max_steps assistant.max_tokens assistant.name
    assistant.precision assistant.step_timeout_seconds away_after_missed calendars consent.link
    consent.text consent.version default_queue email.addresses email.notify_agents_after
    email.only_sender_address email.sender_address email.sender_name email.templates
    email.unread_after fields help_centre languages next_format outdated_translations priorities
    questions queues retention routes rules.after rules.do rules.every rules.name rules.on
    rules.variants rules.when scorecards skill_titles title webhooks.agreed webhooks.in_batches
    webhooks.name webhooks.title weekly_reviews widget.color widget.goals widget.hide_microphone
    widget.hide_reply_time widget.logo widget.position widget.team_picture widget.texts widget.theme
    agents.queues edit_within message_checks.explanation message_checks.name";

/// The schemas of all settings by their paths, which leave out the entries of lists.
fn list_settings(schema: &Value, path: &str, found: &mut BTreeMap<String, Value>) {
    for inner in schema_variants(schema).into_iter().flatten().chain(schema.get("items")) {
        list_settings(inner, path, found);
    }
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        let path = format!("{path}.{name}").trim_start_matches('.').to_owned();
        found.insert(path.clone(), field.clone());
        list_settings(field, &path, found);
    }
}

fn all_settings() -> BTreeMap<String, Value> {
    let mut settings = BTreeMap::new();
    list_settings(&SITE_SCHEMA, "", &mut settings);
    settings
}

#[test]
fn every_setting_is_guarded_or_opens_nothing() {
    let settings = all_settings();
    let is_below = |path: &str, parent: &str| path.starts_with(&format!("{parent}."));
    let mut unknown = Vec::new();
    for path in settings.keys() {
        let mut harmless = SETTINGS_THAT_OPEN_NOTHING.split_whitespace();
        let is_known = settings.keys().any(|other| is_below(other, path))
            || GUARDED_SETTINGS.iter().any(|(guarded, ..)| guarded == path)
            || harmless.any(|name| name == path || is_below(path, name));
        if !is_known {
            unknown.push(path);
        }
    }

    assert!(unknown.is_empty(), "add to GUARDED_SETTINGS, or to the list above: {unknown:?}");
    for (path, ..) in GUARDED_SETTINGS {
        assert!(settings.contains_key(*path), "{path}");
    }
}

#[test]
fn every_condition_without_a_value_is_rejected_with_its_line() {
    let mut accepted = Vec::new();
    for (section, rest) in
        [("rules", "on: started\n    do: [notify]"), ("routes", "queue: general\n")]
    {
        let conditions = &SITE_SCHEMA["properties"][section]["items"]["properties"]["when"];
        for name in conditions["properties"].as_object().unwrap().keys() {
            for value in
                ["", "null", "~", "''", "' '", "[]", "{}", "#spam", "# spam", "['']", "[null]"]
            {
                let when = format!("    when:\n      {name}: {value}\n");
                let text = format!("{section}:\n  - name: r\n{when}    {rest}\n{QUEUES}");
                let problems = check_text(&text).err().unwrap_or_default();
                let field = format!("{section}[0].when.{name}");
                if !problems.iter().any(|it| it.line == 4 && it.field.starts_with(&field)) {
                    accepted.push(format!("{field}: {value} {problems:?}"));
                }
            }
        }
        let text =
            format!("{section}:\n  - name: r\n    when:\n    # text: [a]\n    {rest}\n{QUEUES}");
        assert_eq!(check_text(&text).unwrap_err()[0].line, 3);
    }
    assert!(accepted.is_empty(), "{accepted:#?}");
}

#[test]
fn value_that_yaml_reads_as_a_comment_is_rejected() {
    for (text, is_accepted) in [
        ("title: #1 shop", false),
        ("title: Shop #1", false),
        ("webhooks:\n  - name: a\n    url: https://a\n    events: #message", false),
        ("title: 'Shop #1'", true),
        ("title: Shop # the name", true),
        ("title: Shop    #the name", true),
        ("weekly_reviews: 2 #each", true),
    ] {
        let problems = check_text(&format!("{QUEUES}{text}\n")).err().unwrap_or_default();

        assert_eq!(problems.is_empty(), is_accepted, "{text}");
        assert!(problems.iter().all(|it| it.reason.contains("in quotes")), "{problems:?}");
    }
}

#[tokio::test]
async fn every_duration_that_may_be_months_is_rejected_and_exported_clearly() {
    let (desk, _temp) = start_demo_desk().await;
    let rule = |fields: &str| format!("rules: [{{ name: r, {fields} }}]");
    let documents = BTreeMap::from([
        ("retention.attachments", ("retention: { attachments: TIME }".to_owned(), 84)),
        ("retention.resolved", ("retention: { resolved: TIME }".to_owned(), 84)),
        ("rules.after", (rule("on: resolved, after: TIME, do: [{ tag: a }]"), 2)),
        ("rules.do.snooze", (rule("on: hand, do: [{ snooze: TIME }]"), 12)),
        ("rules.every", (rule("on: visit, every: TIME, do: [{ invite: { a: { en: A } } }]"), 6)),
    ]);
    for (path, schema) in all_settings() {
        let days = schema["x-range"][1].as_str().and_then(|most| most.strip_suffix("days"));
        let allows_a_year = days.is_some_and(|days| days.parse::<u32>().unwrap() >= 365);
        let is_tested = documents.contains_key(path.as_str()) || path.ends_with(".do.snooze");
        assert!(is_tested || !allows_a_year, "{path}");
    }

    for (path, (document, amount)) in documents {
        let apply = async |time: String| {
            apply_document(&desk, &format!("{QUEUES}{}", document.replace("TIME", &time)), false)
                .await
        };
        for unit in ["m", " m", "M"] {
            let problems = apply(format!("{amount}{unit}")).await.problems;
            let [problem] = &problems[..] else { panic!("{path} {unit}: {problems:?}") };
            assert!(problem.line == 2 && problem.reason.contains("min or "), "{problem:?}");
        }
        assert_eq!(apply(format!("{amount}min")).await.problems, [], "{path}");

        let exported = desk.documents.export_site_document(&demo_site_id(), 0).await.unwrap();
        let again = apply_document(&desk, &exported.yaml, false).await;
        assert_eq!((again.problems, again.change_lines), (vec![], vec![]), "{path}");
    }

    for (text, is_accepted) in [
        ("retention: { resolved: 1y 6m }\nqueues: [{ name: general }]", false),
        ("retention: { resolved: 7 Years }\nqueues: [{ name: general }]", true),
        ("retention: { resolved: 1h 30m }\nqueues: [{ name: general }]", true),
        ("queues: [{ name: general, reply_within: 2M }]", false),
        ("queues: [{ name: general, reply_within: 2m }]", true),
    ] {
        assert_eq!(
            apply_document(&desk, text, true).await.problems.is_empty(),
            is_accepted,
            "{text}"
        );
    }
}

#[test]
fn file_extensions_are_read_as_people_write_them() {
    let site = check_text(&format!("{QUEUES}file_extensions: [.PDF, '*.Jpg', png]")).unwrap();

    assert_eq!(site.privacy.file_extensions, ["pdf", "jpg", "png"]);
}

#[tokio::test]
async fn stored_rule_that_discards_everything_shows_in_health_and_blocks_nothing() {
    let api = TestApi::start().await;
    let apply = |text: &str| {
        api.call(v1::ApplyConfigurationRequest { document: text.into(), ..Default::default() })
    };
    assert!(apply("rules: [{ name: spam, on: started, do: [discard] }]").await.is_err());
    let added = apply("rules: [{ name: spam, on: started, when: { text: [a] }, do: [discard] }]");
    let line = r#"+ rule spam: on started, when {"text":["a"]}, do ["discard"]"#;
    assert_eq!(added.await.unwrap().changes, [line]);

    // Version 0.1 has stored such a rule without its condition.
    let mut stored = api.desk.store.find_site(&demo_site_id()).await.unwrap().unwrap();
    Arc::make_mut(&mut stored.value.rules).rules[0].conditions = RuleConditions::default();
    api.desk.store.put_site_if_unchanged(stored.value, stored.version).await.unwrap();
    apply("title: Tea").await.unwrap();

    assert_eq!(read_demo_site(&api.desk).await.title, "Tea");
    let entry = api.call(v1::GetHealthRequest {}).await.unwrap().entries.remove(0);
    assert_eq!([entry.kind, entry.name, entry.state], ["rule", "spam", "broken"]);
    assert_ne!(entry.advice, "");
}
