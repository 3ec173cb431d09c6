//! Articles with their translations. Everything that reaches a customer must come from
//! `Article::public_texts`, which hides drafts and articles for staff.

mod checks;
mod generator_syntax;
mod imported;
mod render;
mod sections;
#[cfg(test)]
mod tests;

pub use checks::{ArticleProblem, MAX_BODY_BYTES, make_slug};
pub use generator_syntax::PortableMarkdown;
pub use imported::{address_path, folder_category, replace_address};
pub use render::{article_plain_text, drop_comments, find_addresses, render_article, slugify};
pub use sections::{ArticleSection, SectionKey};
pub(crate) use sections::{join_short_article, repeats_later_section};

use crate::sites::images::ImageId;
use frontdesk_conversation::automation::queue_routes::matches_pattern;
use frontdesk_core::ids::ArticleId;
use frontdesk_core::language::Language;
use frontdesk_core::size_limits;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The address of an uploaded picture is this path and its id.
pub const PICTURE_PATH: &str = "/v1/images/";

const MAX_ANSWER_BYTES: usize = size_limits::ARTICLE_ANSWER.max;

/// One version of an article. `articles.proto` explains the fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Article {
    pub id: ArticleId,
    pub slug: String,
    pub staff_only: bool,
    #[serde(default)]
    pub needs_no_action: bool,
    pub pages: Vec<String>,
    /// Its paths in the help centre from which it was imported.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub old_paths: BTreeSet<String>,
    /// The original comes first.
    pub texts: Vec<ArticleText>,
    pub version: u32,
    pub updated_at: Timestamp,
    pub author_name: String,
    /// The crawled page that this article mirrors. Links lead there, and nobody edits the article.
    pub source_url: Option<String>,
    /// Belongs to no version, so it is stored beside them.
    #[serde(skip)]
    pub position: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ArticleText {
    pub language: Language,
    pub title: String,
    pub category: String,
    pub body: String,
    pub short_answer: String,
    pub examples: Vec<String>,
    pub draft: bool,
    pub out_of_date: bool,
}

impl Article {
    /// A public article that is not stored yet.
    pub fn new(id: ArticleId, slug: &str, texts: Vec<ArticleText>) -> Self {
        Self {
            id,
            slug: slug.into(),
            staff_only: false,
            needs_no_action: false,
            pages: Vec::new(),
            old_paths: BTreeSet::new(),
            texts,
            version: 0,
            updated_at: Timestamp::ZERO,
            author_name: String::new(),
            source_url: None,
            position: 0,
        }
    }

    pub fn published_texts(&self) -> impl Iterator<Item = &ArticleText> {
        self.texts.iter().filter(|text| !text.draft)
    }

    pub fn public_texts(&self) -> impl Iterator<Item = &ArticleText> {
        self.published_texts().filter(|_| !self.staff_only)
    }

    /// The text for a language tag such as `de-AT`, or else the first that is published.
    pub fn published_text(&self, language_tag: &str) -> Option<&ArticleText> {
        let wanted = Language::from_tag(language_tag);
        self.published_texts().min_by_key(|text| Some(&text.language) != wanted.as_ref())
    }

    pub fn public_text(&self, language_tag: &str) -> Option<&ArticleText> {
        self.published_text(language_tag).filter(|_| !self.staff_only)
    }

    /// Sorts the articles without a position last.
    pub fn order_key(&self) -> u32 {
        if self.position == 0 { u32::MAX } else { self.position }
    }

    pub fn is_public(&self) -> bool {
        self.public_texts().next().is_some()
    }

    /// A pattern may match the whole address or only its path.
    pub fn suits_page(&self, url: &str) -> bool {
        let path = address_path(url);
        self.pages.iter().any(|page| matches_pattern(page, url) || matches_pattern(page, path))
    }

    pub fn picture_ids(&self) -> BTreeSet<ImageId> {
        let starts = self.texts.iter().flat_map(|text| text.body.split(PICTURE_PATH).skip(1));
        starts.filter_map(|start| start.get(..32)?.parse().ok()).collect()
    }

    /// A translation goes out of date when its original is reworded without it. It stays so until
    /// somebody rewords it or clears the mark.
    pub fn mark_outdated_translations(&mut self, earlier_texts: &[ArticleText]) {
        let is_unchanged = |text: &ArticleText| {
            earlier_texts.iter().any(|earlier| earlier.wording() == text.wording())
        };
        let Some((original, translations)) = self.texts.split_first_mut() else { return };
        original.out_of_date = false;
        for text in translations {
            text.out_of_date = is_unchanged(text) && (text.out_of_date || !is_unchanged(original));
        }
    }

    pub fn has_same_content(&self, other: &Self) -> bool {
        (&self.slug, self.staff_only, &self.pages, &self.texts)
            == (&other.slug, other.staff_only, &other.pages, &other.texts)
            && self.needs_no_action == other.needs_no_action
    }
}

impl ArticleText {
    /// A published text.
    pub fn new(language: Language, title: &str, body: &str) -> Self {
        Self {
            language,
            title: title.into(),
            category: String::new(),
            body: body.into(),
            short_answer: String::new(),
            examples: Vec::new(),
            draft: false,
            out_of_date: false,
        }
    }

    /// Markdown: the short answer, or else the first paragraph if it is as short, or the title.
    pub fn chat_answer(&self) -> &str {
        if !self.short_answer.is_empty() {
            return &self.short_answer;
        }
        render::first_paragraph(&self.body, MAX_ANSWER_BYTES).unwrap_or(&self.title)
    }

    fn wording(&self) -> [&str; 3] {
        [&self.title, &self.body, &self.short_answer]
    }
}
