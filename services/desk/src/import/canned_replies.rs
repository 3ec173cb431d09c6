//! Adds imported canned replies to the site's rules. It never changes a rule that exists.

use super::derived_ids::hash_to_uuid;
use super::importer::{Importer, import_result};
use frontdesk_core::rules::{MAX_ACTIONS, MAX_RULE_NAME_BYTES, MAX_RULES};
use frontdesk_core::text::cut_to_bytes;
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::ApiError;
use serde_json::{Value, json};

/// The limit of a `LocalizedText`.
const MAX_PART_BYTES: usize = 2_000;

impl Importer<'_> {
    /// They make one version of the configuration.
    pub(super) async fn import_canned_replies(
        &self,
        replies: Vec<v1::ImportedCannedReply>,
    ) -> Result<Vec<v1::ImportResult>, ApiError> {
        let mut rules = Vec::new();
        let mut results =
            Vec::from_iter(replies.iter().map(|given| self.plan_reply(given, &mut rules)));
        if rules.is_empty() {
            return Ok(results);
        }

        let adding = self.targets.documents.append_rules(&self.site.id, rules, self.author.clone());
        if let Some(problem) = adding.await?.first() {
            for result in results.iter_mut().filter(|one| one.outcome() == ImportOutcome::Imported)
            {
                *result = rejected_reply(&problem.reason);
            }
        }
        Ok(results)
    }

    fn plan_reply(
        &self,
        given: &v1::ImportedCannedReply,
        rules: &mut Vec<Value>,
    ) -> v1::ImportResult {
        let whole_name = given.name.replace(char::is_control, " ");
        let short_name = shorten_rule_name(whole_name.trim());
        let name = short_name.as_str();
        let text = given.text.replace(|c: char| c.is_control() && c != '\n', " ");
        let parts = split_into_messages(&text);
        if self.site.rules.find_rule(name).is_some() {
            return import_result(ImportOutcome::Exists, name);
        } else if name.is_empty() || parts.is_empty() {
            return rejected_reply("a canned reply needs a name and a text");
        } else if rules.iter().any(|rule| rule["name"] == name) {
            return rejected_reply("another canned reply has the same name");
        } else if self.site.rules.rules.len() + rules.len() >= MAX_RULES {
            return rejected_reply(&format!(
                "a site has at most {MAX_RULES} rules and canned replies"
            ));
        }

        let language = self.main_language();
        let actions =
            parts.iter().take(MAX_ACTIONS).map(|part| json!({ "message": { language: part } }));
        rules.push(json!({ "name": name, "on": "hand", "do": Vec::from_iter(actions) }));

        let mut result = import_result(ImportOutcome::Imported, name);
        for (field, is_cut) in
            [("name", name != whole_name.trim()), ("text", parts.len() > MAX_ACTIONS)]
        {
            result.warnings.extend(is_cut.then(|| format!("{field} was shortened")));
        }
        result
    }
}

/// Long names often begin with the same folders, so a hash keeps them apart.
fn shorten_rule_name(name: &str) -> String {
    if name.len() <= MAX_RULE_NAME_BYTES {
        return name.into();
    }
    let suffix = format!("… {:.4}", hash_to_uuid(name).to_string());
    format!("{}{suffix}", cut_to_bytes(name, MAX_RULE_NAME_BYTES - suffix.len()))
}

fn rejected_reply(problem: &str) -> v1::ImportResult {
    v1::ImportResult { problem: problem.into(), ..import_result(ImportOutcome::Rejected, "") }
}

/// The composer joins a rule's messages with an empty line, so a cut between paragraphs never shows.
fn split_into_messages(text: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let longest = cut_to_bytes(rest, MAX_PART_BYTES);
        let gap = ["\n\n", "\n", " "].into_iter().find_map(|gap| longest.rfind(gap));
        let end = gap.filter(|_| longest != rest).unwrap_or(longest.len());
        parts.push(rest[..end].trim_end());
        rest = rest[end..].trim_start();
    }
    parts
}
