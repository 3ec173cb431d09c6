//! Puts imported canned replies into a site's document, with all checks of a document.

use super::outcome::SiteConfigProblem;
use super::site_documents::SiteDocuments;
use crate::shared::error::DeskError;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::audit::AuditAuthor;
use serde_json::{Value, json};
use std::collections::HashMap;

impl SiteDocuments {
    /// A rule with the same name keeps all but its actions. With any problem, or without `author`,
    /// nothing is stored.
    pub(crate) async fn save_canned_replies(
        &self,
        site: &SiteId,
        replies: Vec<Value>,
        author: Option<AuditAuthor>,
    ) -> Result<Vec<SiteConfigProblem>, DeskError> {
        let (document, options) = self.load_document_to_edit(site).await?;

        let mut rules = document["rules"].as_array().cloned().unwrap_or_default();
        let name_of = |rule: &Value| rule["name"].as_str().unwrap_or_default().to_owned();
        let positions: HashMap<String, usize> = rules.iter().map(name_of).zip(0..).collect();
        for mut reply in replies {
            match positions.get(&name_of(&reply)) {
                Some(position) => rules[*position]["do"] = reply["do"].take(),
                None => rules.push(reply),
            }
        }

        let text = json!({ "rules": rules }).to_string();
        match self.apply_site_config(site, &text, options, author).await {
            Err(error @ DeskError::StaleVersion { .. }) => {
                Err(DeskError::Unavailable(error.to_string()))
            }
            applied => Ok(applied?.problems),
        }
    }
}
