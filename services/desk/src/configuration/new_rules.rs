//! Adds rules to a site's document, with all checks of a document.

use super::outcome::SiteConfigProblem;
use super::site_documents::SiteDocuments;
use crate::error::DeskError;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::audit::AuditAuthor;
use serde_json::{Value, json};

impl SiteDocuments {
    /// Skips a rule whose name is taken. With any problem, nothing is added.
    pub(crate) async fn append_rules(
        &self,
        site: &SiteId,
        mut added: Vec<Value>,
        author: AuditAuthor,
    ) -> Result<Vec<SiteConfigProblem>, DeskError> {
        let (document, options) = self.load_document_to_edit(site).await?;

        let mut rules = document["rules"].as_array().cloned().unwrap_or_default();
        added.retain(|new| rules.iter().all(|old| old["name"] != new["name"]));
        rules.extend(added);

        let text = json!({ "rules": rules }).to_string();
        match self.apply_site_config(site, &text, options, Some(author)).await {
            Err(error @ DeskError::StaleVersion { .. }) => {
                Err(DeskError::Unavailable(error.to_string()))
            }
            applied => Ok(applied?.problems),
        }
    }
}
