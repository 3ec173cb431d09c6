//! Turns the text of a document into the configuration that it would produce. Changes nothing.

use super::{duration_units, schema_check};
use crate::sites::configuration::checks::check_across_fields;
use crate::sites::configuration::documents::document_base::DocumentBase;
use crate::sites::configuration::documents::document_tree::{
    DocumentNode, PositionedTree, escape_json_for_yaml,
};
use crate::sites::configuration::documents::paste_damage::find_paste_damage;
use crate::sites::configuration::outcome::{Consequence, DocumentSource, SiteConfigProblem};
use crate::sites::configuration::problems::{Problems, problem_at};
use crate::sites::configuration::renamed_choices::check_renamed_choices;
use crate::sites::configuration::{guarded_settings, merge};
use frontdesk_core::ids::AgentId;
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteDocument};
use serde_saphyr::{NonFiniteFloatPolicy, UserMessageFormatter};
use std::collections::HashMap;
use uuid::Uuid;

/// 10,000 agents at 200 bytes are 2 MB.
pub(crate) const MAX_DOCUMENT_BYTES: usize = 3 * 1024 * 1024;
/// A valid document has at most 9 levels. Each level takes much of the stack.
const MAX_DEPTH: usize = 12;
/// Limits YAML anchors and alias expansion. The parser counts one event for each key or scalar, and
/// two for each list or map. Its default limit lets 700 bytes of aliases use 270 MiB.
const MAX_REPEATED_EVENTS: usize = 50_000;

pub(crate) struct CheckedDocument {
    /// Has only the agents that the text lists.
    pub(crate) document: SiteDocument,
    /// The names of the omitted parts that stay.
    pub(crate) kept_parts: Vec<String>,
    /// The settings that keep their value, because the document has not decided to open them.
    pub(crate) withheld: Vec<Consequence>,
}

pub(crate) fn read_document(
    text: &str,
    base: &DocumentBase<'_>,
    now: Timestamp,
) -> Result<CheckedDocument, Vec<SiteConfigProblem>> {
    if text.len() > MAX_DOCUMENT_BYTES {
        let reason = problem::long_document(MAX_DOCUMENT_BYTES);
        return Err(vec![problem_at((1, 1), String::new(), &reason)]);
    }

    let source = escape_json_for_yaml(text.trim_start_matches('\u{feff}'));
    let mut root = parse_yaml(&source).map_err(|problem| vec![problem])?;
    let kept_parts = merge::complete_document(&mut root.value, &source, base);
    let withheld = guarded_settings::keep_undecided_settings(&mut root.value, &source, base);
    let mut problems = Problems::default();
    if base.source == DocumentSource::File {
        duration_units::reject_ambiguous_units(&mut root, &mut problems);
    }
    let is_bounded = schema_check::check_against_schema(&mut root, &source, &mut problems);
    // The checks across fields compare each item with every other.
    if is_bounded {
        match serde_json::from_value::<SiteDocument>(root.value.to_value()) {
            Ok(mut document) => {
                check_renamed_choices(&mut problems, &document.site.tickets);
                document.site.inherit_hidden_fields(base.site, now);
                if base.source.is_earlier_version() {
                    document.site.exchange_secrets_for_undo(base.site, now);
                }
                check_across_fields(&document, base, &mut problems);
                if problems.count() == 0 {
                    return Ok(CheckedDocument { document, kept_parts, withheld });
                }
            }
            Err(error) if problems.count() == 0 => {
                problems.reject("", Problem::without_code(error))
            }
            Err(_) => {}
        }
    }
    Err(problems.locate_in(&root))
}

/// If the text is an export, this gives the document as the history has stored it.
pub(crate) fn to_stored_form(text: &str) -> Option<String> {
    // Every export has a default queue, so most partial documents need no parsing.
    if text.len() > MAX_DOCUMENT_BYTES || !text.contains("default_queue") {
        return None;
    }
    let mut root = parse_yaml(&escape_json_for_yaml(text.trim_start_matches('\u{feff}'))).ok()?;
    duration_units::abbreviate_minutes(&mut root);
    Some(root.value.to_json())
}

/// The parser's budget also counts the values that aliases repeat.
fn parse_yaml(source: &str) -> Result<DocumentNode, SiteConfigProblem> {
    let options = serde_saphyr::options! {
        budget: serde_saphyr::budget! {
            max_depth: MAX_DEPTH,
            max_total_scalar_bytes: 2 * MAX_DOCUMENT_BYTES,
            max_recorded_anchor_events: MAX_REPEATED_EVENTS,
        },
        alias_limits: serde_saphyr::alias_limits! {
            max_total_replayed_events: MAX_REPEATED_EVENTS,
        },
        non_finite_float_policy: NonFiniteFloatPolicy::AsString,
    };

    let parsed = serde_saphyr::from_str_with_options(source, options);
    parsed.map(PositionedTree::into_node).map_err(|error| {
        let position = error.location().map_or((1, 1), |at| (at.line(), at.column()));
        // Only the first line: the others repeat the position and the surrounding text.
        let message = error.without_snippet().render_with_formatter(&UserMessageFormatter);
        let mut reason = message.lines().next().unwrap_or_default().to_owned();
        if let Some((line, advice)) = find_paste_damage(source) {
            reason.push_str(&format!(". See line {line}: {advice}"));
        }
        problem_at(position, String::new(), &Problem::without_code(reason))
    })
}

/// The accounts that the document lists, as they will be: those that exist, and the new ones.
pub(crate) fn accounts_of_document(
    document: &SiteDocument,
    accounts: &[AgentAccount],
    mut new_id: impl FnMut() -> Uuid,
) -> (Vec<AgentAccount>, Vec<AgentAccount>) {
    let by_email: HashMap<_, _> = accounts.iter().map(|a| (&a.email, a)).collect();
    let site = &document.site.id;
    let mut existing = Vec::new();
    let mut new = Vec::new();
    for agent in &document.agents {
        match by_email.get(&agent.email) {
            Some(old) => existing.push(AgentAccount {
                sign_ins: old.sign_ins.clone(),
                ..agent.to_account(site, old.id, old.token_generation)
            }),
            None => new.push(agent.to_account(site, AgentId::from_uuid(new_id()), 0)),
        }
    }
    (existing, new)
}
