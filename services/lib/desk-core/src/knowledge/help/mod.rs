//! Decides what a help centre shows and what a search for articles finds.

mod index;
mod library;
mod matches;
mod old_paths;
#[cfg(test)]
mod tests;

pub use library::{ArticleLibrary, CATEGORY_PAGE_SIZE};

use crate::knowledge::articles::{Article, ArticleSection, ArticleText, article_plain_text};
use crate::sites::configuration::SiteConfig;
use frontdesk_core::language::Language;
use frontdesk_core::shortened::Shortened;
use serde::{Deserialize, Serialize};

const MAX_EXCERPT_BYTES: usize = 200;

/// `public_url` is the address of Frontdesk. An empty slug means the overview.
pub fn article_url(site: &SiteConfig, public_url: &str, language: &Language, slug: &str) -> String {
    let own_url = site.help_centre.domain.as_ref().map(|domain| format!("https://{domain}"));
    let root = own_url.as_deref().unwrap_or(public_url).trim_end_matches('/');
    format!("{root}/help/{}/{language}/{slug}", site.id)
}

/// The part of the help centre that a visitor asks for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum HelpQuery {
    Languages,
    Overview,
    /// The first page is 0.
    Category {
        name: String,
        page: u16,
    },
    Search(String),
    /// The articles that suit the web page with this address.
    ForPage(String),
    /// By its slug. It comes with others of its category.
    Article(String),
    /// All articles that exist in the language, without titles.
    Sitemap,
    /// The imported article that had this path in the old help centre.
    OldPath(String),
}

/// Answers a `HelpQuery`. Anybody may read all of it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct HelpContent {
    /// Those of the article, or else those of the help centre with the most common one first.
    pub languages: Vec<Language>,
    pub sections: Vec<HelpSection>,
    /// With its Markdown.
    pub article: Option<(ArticleLink, String)>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct HelpSection {
    pub category: String,
    /// Includes the articles that `links` leaves out.
    pub article_count: usize,
    pub links: Vec<ArticleLink>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ArticleLink {
    pub slug: String,
    /// As in `Article`.
    pub source_url: Option<String>,
    pub language: Language,
    pub title: String,
    pub excerpt: String,
    /// The anchor of the section that a search has found, or empty.
    pub anchor: String,
}

impl HelpContent {
    pub fn links(&self) -> impl Iterator<Item = &ArticleLink> {
        self.sections.iter().flat_map(|section| &section.links)
    }
}

impl ArticleLink {
    fn without_excerpt(article: &Article, text: &ArticleText) -> Self {
        let slug = article.slug.clone();
        let title = text.title.clone();
        Self {
            slug,
            source_url: article.source_url.clone(),
            language: text.language.clone(),
            title,
            excerpt: String::new(),
            anchor: String::new(),
        }
    }

    pub fn with_excerpt(article: &Article, text: &ArticleText) -> Self {
        Self::with_excerpt_of(article, text, text.chat_answer())
    }

    pub fn of_section(article: &Article, text: &ArticleText, section: &ArticleSection) -> Self {
        Self {
            anchor: section.anchor.clone(),
            ..Self::with_excerpt_of(article, text, &section.markdown)
        }
    }

    /// The end of the link's address.
    pub fn fragment(&self) -> String {
        if self.anchor.is_empty() { String::new() } else { format!("#{}", self.anchor) }
    }

    fn with_excerpt_of(article: &Article, text: &ArticleText, markdown: &str) -> Self {
        let mut excerpt = article_plain_text(markdown).replace('\n', " ");
        if excerpt.len() > MAX_EXCERPT_BYTES {
            let beginning = Shortened::to_bytes(&excerpt, MAX_EXCERPT_BYTES).preview();
            let last_space = beginning.rfind(' ').filter(|end| end + 30 > MAX_EXCERPT_BYTES);
            excerpt = format!("{}…", &beginning[..last_space.unwrap_or(beginning.len())]);
        }
        Self { excerpt, ..Self::without_excerpt(article, text) }
    }
}
