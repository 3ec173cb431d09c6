//! Describes the differences between two exported documents, for people.

use crate::sites::configuration::documents::document_tree::item_kind_and_key;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::integrations::webhooks::parse_webhook_url;
use frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA;
use serde_json::Value;
use std::collections::{BTreeSet, HashMap};

const MAX_SHOWN_VALUE_BYTES: usize = 200;

/// One line for each setting that differs, and for each named item that comes or goes.
pub(super) fn describe_changes(before: &str, now: &str) -> Vec<String> {
    let [before, now] = [before, now].map(|json| json.parse::<Value>().unwrap_or_default());
    let mut lines = Vec::new();
    for name in field_names([&before, &now]) {
        let schema = &SITE_SCHEMA["properties"][name];
        let versions = [&before[name], &now[name]];
        if schema["items"].get("x-key").is_some() {
            describe_items(&mut lines, name, versions, schema);
        } else {
            describe_fields(&mut lines, name, "", versions, schema);
        }
    }
    lines
}

pub(super) fn field_names(versions: [&Value; 2]) -> BTreeSet<&String> {
    versions.into_iter().filter_map(Value::as_object).flat_map(|fields| fields.keys()).collect()
}

fn describe_items(lines: &mut Vec<String>, section: &str, versions: [&Value; 2], schema: &Value) {
    let Some((kind, key)) = item_kind_and_key(schema) else { return };
    let [before, now] = versions.map(|list| {
        let items = list.as_array().into_iter().flatten();
        items.map(|item| (item[key].as_str().unwrap_or_default(), item)).collect::<Vec<_>>()
    });
    let mut unmatched: HashMap<_, _> = before.iter().copied().collect();
    let mut new_order = Vec::new();
    for (name, item) in now {
        let Some(old) = unmatched.remove(name) else {
            lines.push(format!(
                "+ {kind} {name}{}",
                describe_new_item(section, item, &schema["items"])
            ));
            continue;
        };
        describe_fields(lines, &format!("{kind} {name}"), "", [old, item], &schema["items"]);
        new_order.push(name);
    }

    let (removed, old_order): (Vec<_>, Vec<_>) =
        before.iter().map(|(name, _)| *name).partition(|name| unmatched.contains_key(name));
    lines.extend(removed.iter().map(|name| format!("- {kind} {name}")));
    if old_order != new_order {
        let [old, new] = [old_order, new_order].map(|names| names.join(", "));
        lines.push(format!("~ {section}: order {old} -> {new}"));
    }
}

/// The access that a new item gives, or all that a rule does. The path of a webhook is left out,
/// because it may be a secret.
fn describe_new_item(section: &str, item: &Value, schema: &Value) -> String {
    let field =
        |name: &str| show_value(item.get(name).unwrap_or(&schema["properties"][name]["default"]));
    match section {
        "agents" => format!(": role {}", field("role")),
        "webhooks" => {
            let url = parse_webhook_url(&field("url"));
            let host = url.as_ref().map_or("", |url| url.authority());
            format!(": host {host}, audience {}", field("audience"))
        }
        "routes" | "rules" => {
            let mut parts = Vec::new();
            for name in ["on", "after", "when", "do", "queue", "disabled"] {
                match item.get(name) {
                    Some(value) => parts.push(format!("{name} {}", show_value(value))),
                    None if name == "when" => parts.push("no condition".to_owned()),
                    None => {}
                }
            }
            format!(": {}", parts.join(", "))
        }
        _ => String::new(),
    }
}

/// `path` leads from the subject to the values, such as `texts.en`.
fn describe_fields(
    lines: &mut Vec<String>,
    subject: &str,
    path: &str,
    versions: [&Value; 2],
    schema: &Value,
) {
    let [before, now] =
        versions.map(|value| if value.is_null() { &schema["default"] } else { value });
    if before == now {
        return;
    }
    if [before, now].iter().any(|value| !value.is_object() && !value.is_null()) {
        let show =
            if path == "url" && subject.starts_with("webhook") { show_host } else { show_value };
        let change = format!("{path} {} -> {}", show(before), show(now));
        return lines.push(format!("~ {subject}: {}", change.trim_start()));
    }

    for name in field_names([before, now]) {
        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        let schema = schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]);
        describe_fields(lines, subject, &path, [&before[name], &now[name]], schema);
    }
}

/// Shows the value of the setting at `path` without a secret, and at most a line of it.
pub(super) fn show_setting(path: &[String], value: &Value) -> String {
    match value {
        Value::Null => "none".to_owned(),
        _ if path.last().is_some_and(|name| name == "url") => show_host(value),
        _ => shorten_line(&show_value(value), MAX_SHOWN_VALUE_BYTES),
    }
}

/// The rest of a webhook's address may be a secret.
fn show_host(url: &Value) -> String {
    parse_webhook_url(&show_value(url))
        .map_or(String::new(), |url| format!("{}/…", url.authority()))
}

/// Texts have no quotes, and everything else is JSON.
fn show_value(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

pub(super) fn shorten_line(line: &str, max_bytes: usize) -> String {
    Shortened::to_bytes(line, max_bytes).with_ellipsis().into_owned()
}
