//! Adds a company's new name to the routes and rules that name it, with all checks of a document.
//! The old name stays, because open conversations know the company by it until their next message.

use crate::shared::error::DeskError;
use crate::sites::configuration::site_documents::SiteDocuments;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::audit::AuditAuthor;
use serde_json::{Value, json};

impl SiteDocuments {
    /// Returns false if the changed document has a problem. Then nothing has changed.
    pub(crate) async fn add_company_name_to_conditions(
        &self,
        site: &SiteId,
        old: &str,
        new: &str,
        author: AuditAuthor,
    ) -> Result<bool, DeskError> {
        let (document, options) = self.load_document_to_edit(site).await?;

        let mut changed = json!({});
        for section in ["routes", "rules"] {
            let Some(mut items) = document[section].as_array().cloned() else { continue };
            for names in items.iter_mut().filter_map(|item| item.pointer_mut("/when/company")) {
                add_new_name(names, old, new);
            }
            changed[section] = items.into();
        }

        let applied =
            self.apply_site_config(site, &changed.to_string(), options, Some(author)).await?;
        Ok(applied.problems.is_empty())
    }
}

/// A condition has one name, or a list of them.
fn add_new_name(condition: &mut Value, old: &str, new: &str) {
    let mut names = condition.as_array().cloned().unwrap_or_else(|| vec![condition.clone()]);
    let has_name = |wanted: &str| {
        let mut written = names.iter().filter_map(Value::as_str);
        written.any(|name| name.to_lowercase() == wanted.to_lowercase())
    };
    if has_name(old) && !has_name(new) {
        names.push(new.into());
        *condition = names.into();
    }
}
