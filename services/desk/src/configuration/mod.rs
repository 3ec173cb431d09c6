//! A site's configuration as a document: checks, applies and exports it, and keeps its history. A
//! document with any problem must change nothing.

mod agent_check;
mod agent_queue_rules;
#[cfg(test)]
mod agent_queue_rules_tests;
mod alarms;
mod apply;
mod calendars;
mod change_lines;
pub(crate) mod dev_site;
mod document_check;
mod document_tree;
mod document_worker;
mod export;
#[cfg(test)]
mod export_tests;
mod field_paths;
mod history;
#[cfg(test)]
mod history_tests;
#[cfg(test)]
mod hostile_document_tests;
mod identity;
mod mail;
mod merge;
mod preview_config;
mod privacy;
mod routes;
mod rules;
pub(crate) mod site_rules;
#[cfg(test)]
pub(crate) mod tests;
mod tickets;
#[cfg(test)]
mod tickets_tests;
mod waiting_limits;
mod webhooks;
mod widget;
mod yaml_format;

pub use preview_config::{ConfigPreview, preview_config};

pub(crate) use alarms::with_document_defaults;
pub(crate) use document_worker::DocumentWorker;

use document_check::CheckedDocument;
use frontdesk_rpc::{AgentAccount, SiteConfig, SiteConfigProblem};
use std::collections::HashMap;
use yaml_format::SiteConfigDocument;

/// Limit for a document. 10,000 agents at 200 bytes are 2 MB.
const MAX_DOCUMENT_BYTES: usize = 3 * 1024 * 1024;
const MAX_PROBLEMS: usize = 100;
const MAX_REASON_BYTES: usize = 1_000;

fn parse_config_document(text: &str) -> Result<SiteConfigDocument, Vec<SiteConfigProblem>> {
    if text.len() > MAX_DOCUMENT_BYTES {
        let reason = format!("the document is longer than {MAX_DOCUMENT_BYTES} bytes");
        return Err(vec![SiteConfigProblem { line: 1, column: 1, field: String::new(), reason }]);
    }
    serde_saphyr::from_str(&document_tree::escape_json_for_yaml(text)).map_err(|error| {
        let location = error.location();
        let (line, column) = location.map_or((1, 1), |at| (at.line(), at.column()));
        // Only the first line: the others repeat the position and the surrounding text.
        let message = error.without_snippet().to_string();
        let reason = message.lines().next().unwrap_or_default().to_owned();
        let field = field_paths::key_in_parser_error(&reason).to_owned();
        finish_problems(text, vec![SiteConfigProblem { line, column, field, reason }])
    })
}

/// Limits the problems in number and length, and names their fields.
fn finish_problems(text: &str, mut problems: Vec<SiteConfigProblem>) -> Vec<SiteConfigProblem> {
    problems.truncate(MAX_PROBLEMS);
    for problem in &mut problems {
        problem.reason = history::shorten_line(&problem.reason, MAX_REASON_BYTES);
    }
    field_paths::add_field_paths(&document_tree::escape_json_for_yaml(text), &mut problems);
    problems
}

fn describe_config_changes(
    site: &SiteConfig,
    accounts: &[AgentAccount],
    checked: &CheckedDocument,
) -> Vec<String> {
    let mut changes = Vec::new();
    if site.title != checked.site.title {
        changes.push(format!("~ title: {} -> {}", site.title, checked.site.title));
    }
    if site.origins != checked.site.origins {
        let shown = |site: &SiteConfig| serde_json::json!(site.origins);
        changes.push(format!("~ origins: {} -> {}", shown(site), shown(&checked.site)));
    }
    if site.default_queue != checked.site.default_queue {
        let (before, now) = (&site.default_queue, &checked.site.default_queue);
        changes.push(format!("~ default_queue: {before} -> {now}"));
    }
    for (name, before, now) in [
        ("away_after_missed", site.away_after_missed, checked.site.away_after_missed),
        ("proof_of_work_bits", site.proof_of_work_bits, checked.site.proof_of_work_bits),
    ] {
        if before != now {
            let shown = |number: Option<u32>| serde_json::json!(number);
            changes.push(format!("~ {name}: {} -> {}", shown(before), shown(now)));
        }
    }
    let (before, now) =
        (yaml_format::to_yaml_queues(site), yaml_format::to_yaml_queues(&checked.site));
    for queue in &now {
        let old = before.iter().find(|old| old.name == queue.name);
        changes.extend(change_lines::describe_object_changes(
            &format!("queue {}", queue.name),
            old,
            Some(queue),
        ));
    }
    for removed in before.iter().filter(|old| now.iter().all(|queue| queue.name != old.name)) {
        changes.extend(change_lines::describe_object_changes(
            &format!("queue {}", removed.name),
            Some(removed),
            None,
        ));
    }
    changes.extend(widget::describe_widget_changes(&site.widget, &checked.site.widget));
    changes.extend(mail::describe_mail_changes(&site.mail, &checked.site.mail));
    changes.extend(identity::describe_identity_changes(&site.sign_in, &checked.site.sign_in));
    changes.extend(privacy::describe_privacy_changes(&site.privacy, &checked.site.privacy));
    changes.extend(tickets::describe_ticket_changes(&site.tickets, &checked.site.tickets));
    changes.extend(calendars::describe_calendar_changes(&site.calendars, &checked.site.calendars));
    changes.extend(routes::describe_route_changes(&site.routes, &checked.site.routes));
    changes.extend(webhooks::describe_webhook_changes(&site.webhooks, &checked.site.webhooks));
    changes.extend(rules::describe_rule_changes(&site.rules, &checked.site.rules));
    let accounts: HashMap<_, _> = accounts.iter().map(|a| (&a.email, a)).collect();
    for agent in &checked.agents {
        let old = accounts.get(&agent.email).map(|account| yaml_format::to_yaml_agent(account));
        if old.as_ref() == Some(agent) {
            continue;
        }
        changes.extend(change_lines::describe_object_changes(
            &format!("agent {}", agent.email),
            old.as_ref(),
            Some(agent),
        ));
    }
    changes
}
