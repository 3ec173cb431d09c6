//! Renames a tag in a site's rules and questions, with all checks of a document.

use crate::shared::error::DeskError;
use crate::sites::configuration::site_documents::SiteDocuments;
use frontdesk_conversation::content::text::normalize_tag;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::audit::AuditAuthor;
use serde_json::{Value, json};

impl SiteDocuments {
    /// Returns the names of those that keep the old tag. Without `author`, all of them do.
    pub(crate) async fn rename_tag_in_rules(
        &self,
        site: &SiteId,
        old: &str,
        new: &str,
        author: Option<AuditAuthor>,
    ) -> Result<Vec<String>, DeskError> {
        let (document, options) = self.load_document_to_edit(site).await?;

        let mut changed = json!({});
        let mut names = Vec::new();
        for section in ["rules", "questions"] {
            changed[section] = document[section].clone();
            for item in changed[section].as_array_mut().into_iter().flatten() {
                let before = item.clone();
                rename_in_condition(item, old, new);
                rename_in_actions(item, old, new);
                names.extend(before["name"].as_str().filter(|_| *item != before).map(String::from));
            }
        }
        if names.is_empty() || author.is_none() {
            return Ok(names);
        }

        let applied = self.apply_site_config(site, &changed.to_string(), options, author).await?;
        Ok(if applied.problems.is_empty() { Vec::new() } else { names })
    }
}

/// A document may spell a tag with capitals.
fn is_tag(value: &Value, tag: &str) -> bool {
    value.as_str().is_some_and(|written| normalize_tag(written) == tag)
}

fn rename_in_condition(rule: &mut Value, old: &str, new: &str) {
    match rule.pointer_mut("/when/tag") {
        Some(Value::Array(tags)) if tags.iter().any(|tag| is_tag(tag, old)) => {
            tags.retain(|tag| !is_tag(tag, old) && !is_tag(tag, new));
            tags.push(new.into());
        }
        Some(tag) if is_tag(tag, old) => *tag = new.into(),
        _ => {}
    }
}

/// An action always stands in a list, unlike an attribute or a field with the name `tag`.
fn rename_in_actions(part: &mut Value, old: &str, new: &str) {
    match part {
        Value::Object(fields) => fields.values_mut().for_each(|it| rename_in_actions(it, old, new)),
        Value::Array(items) => {
            for item in items {
                if is_tag(&item["tag"], old) {
                    item["tag"] = new.into();
                }
                rename_in_actions(item, old, new);
            }
        }
        _ => {}
    }
}
