//! Turns the pages of a crawl into articles, each text only once.

use super::{CrawlReport, PageOutcome, page_article_id};
use crate::knowledge::articles::{
    Article, ArticleText, article_plain_text, folder_category, make_slug,
};
use frontdesk_core::ids::ArticleId;
use frontdesk_core::language::Language;
use frontdesk_core::stable_hash::hash_bytes;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A page is a duplicate if other pages have this much of its text.
const DUPLICATE_PERCENT: usize = 95;
const PRINT_VIEW_PERCENT: usize = 70;

/// The main content of a web page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct CrawledPage {
    pub url: String,
    pub title: String,
    pub language: Option<Language>,
    /// A heading ends with the anchor that it has on the page, such as `{#returns}`.
    pub markdown: String,
    pub pictures: Vec<String>,
    pub is_shortened: bool,
}

impl CrawledPage {
    pub fn article_id(&self) -> ArticleId {
        page_article_id(&self.url)
    }

    /// `folder` is that of the crawl. The slug is the id, so that it takes none from the team.
    pub fn to_source(&self, folder: &str, usual_language: &Language) -> Article {
        let language = self.language.as_ref().unwrap_or(usual_language).clone();
        let path = self.url.strip_prefix(folder).unwrap_or_default();
        let readable_path = path.split(['?', '%']).next().unwrap_or_default();
        let text = ArticleText {
            category: folder_category(readable_path.trim_end_matches('/')),
            ..ArticleText::new(language, &self.title, &self.markdown)
        };

        let id = self.article_id();
        Article {
            source_url: Some(self.url.clone()),
            ..Article::new(id, &id.to_string(), vec![text])
        }
    }

    /// The address alone proves nothing: the page may explain how to print.
    fn may_be_print_view(&self) -> bool {
        let mut words = self.url.split(|letter: char| !letter.is_ascii_alphabetic());
        words.any(|word| matches!(word, "print" | "printable"))
    }
}

/// Gives each copy the slug of its title, with a suffix if that is taken. An article keeps its slug.
pub fn choose_page_slugs(
    pages: &[CrawledPage],
    articles: &[Arc<Article>],
) -> BTreeMap<ArticleId, String> {
    let written = articles.iter().filter(|article| article.source_url.is_none());
    let mut slugs = BTreeMap::from_iter(written.map(|article| (article.id, article.slug.clone())));
    let mut taken = BTreeSet::from_iter(slugs.values().cloned());

    for page in pages {
        slugs.entry(page.article_id()).or_insert_with_key(|id| {
            let slug = make_slug(&page.title);
            if !slug.is_empty() && taken.insert(slug.clone()) {
                return slug;
            }
            format!("{slug}-{:.8}", id.to_string()).trim_start_matches('-').into()
        });
    }
    slugs
}

/// Ignores words with digits, because an error page may show the time or a request's id.
pub(super) fn count_distinct_texts(pages: &[CrawledPage]) -> usize {
    let texts = pages.iter().map(|page| {
        let words =
            page.markdown.split_whitespace().filter(|word| !word.contains(char::is_numeric));
        (&page.title, hash_bytes(String::from_iter(words).as_bytes()))
    });
    BTreeSet::from_iter(texts).len()
}

/// Short pages come first, so that chapters win against a page with the whole book.
pub(super) fn drop_duplicates(
    mut pages: Vec<CrawledPage>,
    report: &mut CrawlReport,
) -> Vec<CrawledPage> {
    let mut ids = BTreeSet::new();
    pages.retain(|page| ids.insert(page.article_id()));
    pages.sort_by_cached_key(|page| {
        (page.may_be_print_view(), page.url.contains('?'), page.markdown.len())
    });

    let mut titles = BTreeSet::new();
    let mut known_lines = BTreeSet::new();
    pages.retain(|page| {
        let text = format!("{}\n{}", page.title, article_plain_text(&page.markdown));
        let hash = |line: &str| hash_bytes(line.as_bytes());
        let repeated = text.lines().filter(|line| known_lines.contains(&hash(line)));
        let percent = 100 * repeated.map(|line| line.len() + 1).sum::<usize>() / text.len();

        // Pages from one template may differ in little more than their titles.
        if (percent >= DUPLICATE_PERCENT && titles.contains(&page.title))
            || (percent >= PRINT_VIEW_PERCENT && page.may_be_print_view())
        {
            report.add_line(PageOutcome::Duplicate.at(&page.url));
            return false;
        }
        titles.insert(page.title.clone());
        known_lines.extend(text.lines().map(hash));
        true
    });

    pages.sort_by(|one, other| one.url.cmp(&other.url));
    pages
}
