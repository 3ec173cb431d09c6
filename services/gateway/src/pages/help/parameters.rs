//! The parameters in the address of a help page.

use frontdesk_desk_core::knowledge::help::HelpQuery;
use serde::Deserialize;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct HelpParameters {
    pub(super) q: String,
    /// The search is unfinished, so it is not counted.
    pub(super) typing: bool,
    pub(super) category: Option<String>,
    page: u16,
    /// The visitor's answer to "Did this help?".
    pub(super) helped: Option<bool>,
}

impl HelpParameters {
    pub(super) fn choose_query(&self, slug: &str) -> HelpQuery {
        match (slug, self.q.trim(), &self.category) {
            ("", "", None) => HelpQuery::Overview,
            ("", "", Some(name)) => HelpQuery::Category { name: name.clone(), page: self.page },
            ("", text, _) => HelpQuery::Search(text.into()),
            _ => HelpQuery::Article(slug.into()),
        }
    }
}
