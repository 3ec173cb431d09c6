//! Stores imported canned replies among the site's rules. It never changes any other rule.

use super::derived_ids::hash_to_uuid;
use super::importer::{Importer, import_result};
use frontdesk_conversation::automation::rules::{
    MAX_ACTIONS, MAX_CANNED_REPLIES, MAX_CANNED_REPLIES_BYTES, MAX_RULE_NAME_BYTES, Rule,
    RuleTrigger,
};
use frontdesk_core::problem;
use frontdesk_core::shortened::Shortened;
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::ApiError;
use serde_json::{Value, json};
use std::collections::{HashMap, HashSet};

/// The limit of a `LocalizedText`.
const MAX_PART_BYTES: usize = 2_000;

/// The site's canned replies as they will be after the records so far.
struct PlannedReplies<'a> {
    stored: HashMap<&'a str, &'a Rule>,
    language: &'a str,
    count: usize,
    bytes: usize,
    names: HashSet<String>,
    /// The new and the changed ones.
    rules: Vec<Value>,
}

impl Importer<'_> {
    /// They make one version of the configuration.
    pub(super) async fn import_canned_replies(
        &self,
        replies: Vec<v1::ImportedCannedReply>,
    ) -> Result<Vec<v1::ImportResult>, ApiError> {
        if replies.is_empty() {
            return Ok(Vec::new());
        }

        let stored = &self.site.rules.rules;
        let canned = stored.iter().filter(|rule| rule.is_canned_reply());
        let language = self.main_language().to_string();
        let mut plan = PlannedReplies {
            stored: stored.iter().map(|rule| (&*rule.name, rule)).collect(),
            language: &language,
            count: canned.clone().count(),
            bytes: canned.map(Rule::canned_reply_bytes).sum(),
            names: HashSet::new(),
            rules: Vec::new(),
        };
        let mut results = Vec::new();
        for given in &replies {
            results.push(plan.add_reply(given).unwrap_or_else(|problem| rejected_reply(&problem)));
        }
        if plan.rules.is_empty() {
            return Ok(results);
        }

        let author = if self.is_preview { None } else { Some(self.author.clone()) };
        let saving = self.targets.documents.save_canned_replies(&self.site.id, plan.rules, author);
        let problem = match saving.await.map_err(ApiError::from) {
            Ok(problems) => problems.first().map(|problem| problem.reason.clone()),
            // More than 256 need a data format that may not be active yet.
            Err(error) if !error.is_retryable() => Some(error.to_string()),
            Err(error) => return Err(error),
        };
        if let Some(problem) = problem {
            for result in &mut results {
                if matches!(result.outcome(), ImportOutcome::Imported | ImportOutcome::Updated) {
                    *result = rejected_reply(&problem);
                }
            }
        }
        Ok(results)
    }
}

impl PlannedReplies<'_> {
    fn add_reply(&mut self, given: &v1::ImportedCannedReply) -> Result<v1::ImportResult, String> {
        let whole_name = given.name.replace(char::is_control, " ");
        let name = shorten_rule_name(whole_name.trim());
        let text =
            given.text.replace("\r\n", "\n").replace(|c: char| c.is_control() && c != '\n', " ");
        let parts = split_into_messages(&text);
        if name.is_empty() || parts.is_empty() {
            return Err("a canned reply needs a name and a text".into());
        }

        let old = self.stored.get(name.as_str()).copied();
        if let Some(old) = old
            && let Some(result) = self.decide_on_stored_rule(old, &parts, given.overwrite)?
        {
            return Ok(result);
        }
        // Half a reply would go to customers for years, with nobody left who saw a warning.
        if parts.len() > MAX_ACTIONS {
            return Err(
                "text: is longer than about 16,000 bytes; make two canned replies of it".into()
            );
        }

        let count = self.count + usize::from(old.is_none());
        let own_bytes = name.len() + parts.iter().map(|part| part.len()).sum::<usize>();
        let bytes = self.bytes + own_bytes - old.map_or(0, Rule::canned_reply_bytes);
        if self.names.contains(&name) {
            return Err("another canned reply has the same name".into());
        } else if count > MAX_CANNED_REPLIES {
            return Err(problem::too_many_team_replies(MAX_CANNED_REPLIES).to_string());
        } else if bytes > MAX_CANNED_REPLIES_BYTES {
            return Err(problem::long_canned_replies().to_string());
        }
        self.count = count;
        self.bytes = bytes;
        self.names.insert(name.clone());

        let language = self.language;
        let actions = parts.iter().map(|part| json!({ "message": { language: part } }));
        self.rules.push(json!({ "name": name, "on": "hand", "do": Vec::from_iter(actions) }));

        let outcome = if old.is_some() { ImportOutcome::Updated } else { ImportOutcome::Imported };
        let mut result = import_result(outcome, &name);
        if name != whole_name.trim() {
            result.warnings.push("name was shortened".into());
        }
        Ok(result)
    }

    /// `None` if the record replaces the rule's text.
    fn decide_on_stored_rule(
        &self,
        old: &Rule,
        parts: &[&str],
        overwrite: bool,
    ) -> Result<Option<v1::ImportResult>, String> {
        if old.trigger != RuleTrigger::Hand {
            return Err("name: a rule has this name, so choose another one".into());
        }

        let mut result = import_result(ImportOutcome::Exists, &old.name);
        let old_text = old.message_text(self.language, Clone::clone);
        if old_text == parts.join("\n\n") || split_into_messages(&old_text) == parts {
            return Ok(Some(result));
        }
        if !overwrite {
            result.warnings.push("text: differs from the stored one, which stays".into());
            return Ok(Some(result));
        }

        let is_translated = old.message_texts().any(|texts| texts.iter_translations().count() > 1);
        if is_translated || !old.is_canned_reply() {
            return Err(
                "text: the stored one has translations or actions, so change it in Settings".into(),
            );
        }
        Ok(None)
    }
}

/// Long names often begin with the same folders, so a hash keeps them apart.
fn shorten_rule_name(name: &str) -> String {
    if name.len() <= MAX_RULE_NAME_BYTES {
        return name.into();
    }
    let suffix = format!("… {:.4}", hash_to_uuid(name).to_string());
    format!("{}{suffix}", Shortened::to_bytes(name, MAX_RULE_NAME_BYTES - suffix.len()).preview())
}

fn rejected_reply(problem: &str) -> v1::ImportResult {
    v1::ImportResult { problem: problem.into(), ..import_result(ImportOutcome::Rejected, "") }
}

/// The composer joins a rule's messages with an empty line, so a cut between paragraphs never shows.
fn split_into_messages(text: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let (longest, _next_parts) = Shortened::to_bytes(rest, MAX_PART_BYTES).split();
        let gap = ["\n\n", "\n", " "].into_iter().find_map(|gap| longest.rfind(gap));
        let end = gap.filter(|_| longest != rest).unwrap_or(longest.len());
        parts.push(rest[..end].trim_end());
        rest = rest[end..].trim_start();
    }
    parts
}
