//! Finds imported articles by their addresses in the old help centre.

use crate::knowledge::articles::{Article, address_path, find_addresses, replace_address};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Each replacement reads the whole text.
const MAX_REPLACED_LINKS: usize = 100;

/// The slugs of public articles.
#[derive(Default)]
pub(super) struct OldPaths(BTreeMap<String, String>);

impl OldPaths {
    pub(super) fn of_articles(articles: &[Arc<Article>]) -> Self {
        let mut slugs = BTreeMap::new();
        for article in articles.iter().filter(|article| article.is_public()) {
            for path in &article.old_paths {
                slugs.insert(without_title(path).to_owned(), article.slug.clone());
                slugs.insert(path.clone(), article.slug.clone());
            }
        }
        Self(slugs)
    }

    pub(super) fn find_slug(&self, address: &str) -> Option<&str> {
        let path = address_path(address).trim_end_matches('/');
        self.0.get(path).or_else(|| self.0.get(without_title(path))).map(String::as_str)
    }

    /// An import cannot do this, because it may store a link before its target.
    pub(super) fn repair_links(&self, article: &Article, body: &str) -> String {
        if article.old_paths.is_empty() {
            return body.to_owned();
        }

        let addresses = BTreeSet::from_iter(find_addresses(body));
        let moved = addresses.iter().filter_map(|old| Some((old, self.find_slug(old)?)));
        moved
            .take(MAX_REPLACED_LINKS)
            .fold(body.to_owned(), |text, (old, slug)| replace_address(&text, old, slug))
    }
}

/// Other desks accept any title after the number, as in `/articles/123-an-earlier-title`.
fn without_title(path: &str) -> &str {
    let name = path.rsplit('/').next().unwrap_or_default();
    let title = name.trim_start_matches(|c: char| c.is_ascii_digit());
    let has_number = path.contains("/article") && title.starts_with('-');
    if has_number { &path[..path.len() - title.len()] } else { path }
}
