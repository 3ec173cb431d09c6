//! Turns the configuration in force into a document. Applying that document must change nothing.

use super::document_tree::DocumentTree;
use super::yaml_format::{self, SiteConfigDocument, YamlAgent, YamlQueue, without_position};
use super::{alarms, calendars, identity, mail, privacy, routes, rules, tickets, webhooks, widget};
use crate::error::DeskError;
use frontdesk_rpc::{AgentAccount, SiteConfig};
use serde_json::{Value, json};
use serde_saphyr::Spanned;

const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// Settings that have their defaults are absent.
pub(super) fn to_document(site: &SiteConfig, accounts: &[AgentAccount]) -> SiteConfigDocument {
    let origins = without_positions(site.origins.iter().cloned().map(String::from));
    let queues = yaml_format::to_yaml_queues(site).into_iter().map(alarms::without_default_alarm);
    let retention = Some(privacy::to_yaml_retention(&site.privacy));
    SiteConfigDocument {
        title: Some(site.title.clone()),
        origins: unless_empty(origins),
        default_queue: Some(without_position(site.default_queue.clone())),
        widget: widget::to_yaml_widget(&site.widget).map(without_position),
        mail: mail::to_yaml_mail(&site.mail).map(without_position),
        calendars: without_positions(site.calendars.iter().map(calendars::to_yaml_calendar)),
        routes: without_positions(site.routes.iter().map(routes::to_yaml_route)),
        priorities: without_positions(
            site.tickets.priorities.iter().map(tickets::to_yaml_priority),
        ),
        fields: without_positions(site.tickets.fields.iter().map(tickets::to_yaml_field)),
        rules: without_positions(site.rules.rules.iter().map(rules::to_yaml_rule)),
        questions: without_positions(site.rules.questions.iter().map(rules::to_yaml_question)),
        webhooks: without_positions(site.webhooks.iter().map(webhooks::to_yaml_webhook)),
        away_after_missed: site.away_after_missed.map(without_position),
        proof_of_work_bits: site.proof_of_work_bits.map(without_position),
        retention: retention.filter(|times| *times != Default::default()).map(without_position),
        consent: privacy::to_yaml_consent(&site.privacy).map(without_position),
        page_parameters: unless_empty(site.privacy.page_parameters.clone()),
        file_extensions: unless_empty(site.privacy.file_extensions.clone()),
        identity: identity::to_yaml_identity(&site.sign_in),
        queues: without_position(without_positions(queues)),
        agents: without_positions(accounts.iter().map(yaml_format::to_yaml_agent)),
    }
}

fn without_positions<T>(items: impl IntoIterator<Item = T>) -> Vec<Spanned<T>> {
    items.into_iter().map(without_position).collect()
}

fn unless_empty<T>(list: Vec<T>) -> Option<Spanned<Vec<T>>> {
    (!list.is_empty()).then(|| without_position(list))
}

/// The document as JSON, without values that equal their defaults. The same configuration always
/// gives the same text.
pub(super) fn export_json(
    site: &SiteConfig,
    accounts: &[AgentAccount],
) -> Result<String, DeskError> {
    let export = || {
        let complete = serde_json::to_string(&to_document(site, accounts))?;
        let mut tree: DocumentTree = serde_json::from_str(&complete)?;
        remove_defaults(&mut tree, "", &default_values()?);
        Ok(tree.to_json())
    };
    export().map_err(export_error)
}

/// Converts the result of `export_json`.
pub(super) fn json_to_yaml(json: &str) -> Result<String, DeskError> {
    Ok(serde_json::from_str::<DocumentTree>(json).map_err(export_error)?.to_yaml())
}

fn export_error(error: serde_json::Error) -> DeskError {
    DeskError::Internal(format!("cannot export the configuration: {error}"))
}

/// The defaults of fields, by the path of their object without list indexes.
fn default_values() -> serde_json::Result<Value> {
    let queue: YamlQueue = serde_json::from_value(json!({ "name": "a" }))?;
    let agent: YamlAgent = serde_json::from_value(json!({ "email": "", "name": "" }))?;
    let mut defaults = json!({
        "/queues": queue,
        "/queues/skills": { "after": "0s" },
        "/agents": agent,
        "/routes": { "priority": "0s" },
        "/consent": { "link": "" },
        "/widget": { "show_typing_text": false },
    });
    defaults["/queues"]["name"] = Value::Null;
    for policy in ["when_closed", "when_full", "when_max_wait_reached"] {
        defaults["/queues"][policy] = json!(frontdesk_core::queue::UnservedPolicy::default());
    }
    Ok(defaults)
}

fn remove_defaults(tree: &mut DocumentTree, path: &str, defaults: &Value) {
    match tree {
        DocumentTree::Scalar(_) => {}
        DocumentTree::List(items) => {
            items.iter_mut().for_each(|item| remove_defaults(&mut item.value, path, defaults));
        }
        // An empty list means that the date is closed.
        DocumentTree::Map(_) if path == "/calendars/holidays" => {}
        DocumentTree::Map(days) if path == "/calendars/week" => {
            days.sort_by_key(|(day, _)| WEEKDAYS.iter().position(|name| name == day));
        }
        DocumentTree::Map(fields) => fields.retain_mut(|(key, Spanned { value, .. })| {
            remove_defaults(value, &format!("{path}/{key}"), defaults);
            match value {
                DocumentTree::Scalar(value) => {
                    !value.is_null() && *value != defaults[path][key.as_str()]
                }
                DocumentTree::List(items) => !items.is_empty(),
                DocumentTree::Map(fields) => !fields.is_empty(),
            }
        }),
    }
}
