//! The articles of a site, prepared for browsing and searching. A change indexes only the changed
//! articles. Visitors never get a draft or an article for staff.

use super::index::ArticleIndex;
use super::old_paths::OldPaths;
use super::{ArticleLink, HelpContent, HelpQuery, HelpSection};
use crate::knowledge::articles::{Article, ArticleText};
use frontdesk_core::language::Language;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub const CATEGORY_PAGE_SIZE: usize = 50;
const MAX_CATEGORIES: usize = 200;
const SHORT_LIST_SIZE: usize = 6;
pub(super) const MAX_RESULTS: usize = 10;
/// The shares of the best score that a result needs, and that a match in another language gets.
const MIN_SCORE_SHARE: f32 = 0.3;
const OTHER_LANGUAGE_SHARE: f32 = 0.5;

#[derive(Default)]
pub struct ArticleLibrary {
    pub(super) articles: Vec<Arc<Article>>,
    places_by_slug: BTreeMap<String, usize>,
    editions: BTreeMap<Language, LanguageEdition>,
    old_paths: OldPaths,
}

/// A place counts in `ArticleLibrary::articles`, and a position in `index`.
#[derive(Default)]
struct LanguageEdition {
    index: ArticleIndex,
    /// By position. `None` for the text of an earlier version.
    places: Vec<Option<usize>>,
    public_positions: Vec<usize>,
    staff_positions: Vec<usize>,
    /// The places of all public articles, also of those that lack this translation. No sources.
    categories: BTreeMap<String, Vec<usize>>,
}

impl LanguageEdition {
    fn list_visible_articles(&mut self, language: &Language, articles: &[Arc<Article>]) {
        let positions_where = |is_visible: fn(&Article) -> bool| {
            let shows = |at: &usize| self.places[*at].is_some_and(|p| is_visible(&articles[p]));
            Vec::from_iter((0..self.places.len()).filter(shows))
        };
        self.public_positions = positions_where(Article::is_public);
        self.staff_positions = positions_where(|_| true);
        self.categories.clear();
        for (place, article) in articles.iter().enumerate() {
            if article.source_url.is_none()
                && let Some(text) = article.public_text(language.as_str())
            {
                self.categories.entry(text.category.clone()).or_default().push(place);
            }
        }
        for places in self.categories.values_mut() {
            places.sort_by_key(|place| articles[*place].order_key());
        }
    }
}

impl ArticleLibrary {
    /// Lists keep the order of `articles` where the team has chosen none.
    pub fn replace_articles(&mut self, articles: &[Arc<Article>]) {
        // Earlier versions stay in an index until they are most of it.
        if self.editions.values().any(|edition| edition.places.len() > 2 * articles.len()) {
            *self = Self::default();
        }
        self.places_by_slug = articles.iter().map(|one| one.slug.clone()).zip(0..).collect();

        let mut is_indexed = vec![false; articles.len()];
        for place in self.editions.values_mut().flat_map(|edition| &mut edition.places) {
            let Some(earlier) = place.map(|place| &self.articles[place]) else { continue };
            let new_place = self.places_by_slug.get(&earlier.slug).copied();
            *place = new_place.filter(|place| Arc::ptr_eq(&articles[*place], earlier));
            place.iter().for_each(|place| is_indexed[*place] = true);
        }

        for (place, article) in articles.iter().enumerate().filter(|(at, _)| !is_indexed[*at]) {
            for text in article.published_texts() {
                let edition = self.editions.entry(text.language.clone()).or_default();
                edition.index.add_text(text);
                edition.places.push(Some(place));
            }
        }

        // Each search visits all editions, so a language that is gone must not leave one.
        self.editions.retain(|_, edition| edition.places.iter().any(Option::is_some));
        for (language, edition) in &mut self.editions {
            edition.list_visible_articles(language, articles);
        }
        self.old_paths = OldPaths::of_articles(articles);
        self.articles = articles.to_vec();
    }

    /// An empty query finds all articles.
    pub(super) fn search_for_staff(&self, query: &str, language_tag: &str) -> Vec<&Article> {
        let places = match query.trim() {
            "" => (0..self.articles.len()).collect(),
            _ => self.rank_articles(query, language_tag, |edition| &edition.staff_positions),
        };
        places.into_iter().map(|place| &*self.articles[place]).collect()
    }

    pub fn find_public_article(&self, slug: &str) -> Option<&Article> {
        Some(&*self.articles[*self.places_by_slug.get(slug)?]).filter(|found| found.is_public())
    }

    pub fn answer_visitor(&self, query: &HelpQuery, language_tag: &str) -> HelpContent {
        let mut editions = Vec::from_iter(&self.editions);
        editions.retain(|(_, edition)| !edition.public_positions.is_empty());
        editions.sort_by_key(|(name, one)| {
            (Reverse(one.public_positions.len()), name.as_str() != "en")
        });

        let wanted = Language::from_tag(language_tag);
        let chosen = editions.iter().min_by_key(|(name, _)| Some(*name) != wanted.as_ref());
        let Some((language, edition)) = chosen else { return HelpContent::default() };
        let mut content = HelpContent {
            languages: editions.iter().map(|(name, _)| (*name).clone()).collect(),
            sections: self.list_sections(query, language.as_str(), edition).unwrap_or_default(),
            article: None,
        };
        if let HelpQuery::Article(slug) = query
            && let Some(article) = self.find_public_article(slug)
            && let Some(text) = article.public_text(language.as_str())
        {
            content.languages = article.public_texts().map(|text| text.language.clone()).collect();
            let body = self.old_paths.repair_links(article, &text.body);
            content.article = Some((ArticleLink::with_excerpt(article, text), body));
        }
        content
    }

    fn list_sections(
        &self,
        query: &HelpQuery,
        tag: &str,
        edition: &LanguageEdition,
    ) -> Option<Vec<HelpSection>> {
        let make_link = |article: &Article, text: &ArticleText| match query {
            HelpQuery::Search(_) | HelpQuery::Category { .. } => {
                ArticleLink::with_excerpt(article, text)
            }
            HelpQuery::Sitemap => {
                ArticleLink { title: String::new(), ..ArticleLink::without_excerpt(article, text) }
            }
            _ => ArticleLink::without_excerpt(article, text),
        };
        let section = |category: &str, places: &[usize], page: u16, size: usize| {
            let shown = places.chunks(size).nth(page.into())?.iter().map(|at| &*self.articles[*at]);
            let links =
                shown.filter_map(|one| Some(make_link(one, one.public_text(tag)?))).collect();
            Some(HelpSection { category: category.into(), article_count: places.len(), links })
        };
        let category =
            |name: &str, page, size| section(name, edition.categories.get(name)?, page, size);
        let only_section = match query {
            HelpQuery::Languages => None,
            HelpQuery::Overview => {
                let mut names = Vec::from_iter(edition.categories.keys());
                names.sort_by_cached_key(|name| {
                    let first = edition.categories[*name].first();
                    (first.map(|place| self.articles[*place].order_key()), name.is_empty())
                });
                names.truncate(MAX_CATEGORIES);
                let size = if names.len() == 1 { CATEGORY_PAGE_SIZE } else { SHORT_LIST_SIZE };
                return names.into_iter().map(|name| category(name, 0, size)).collect();
            }
            HelpQuery::Category { name, page } => category(name, *page, CATEGORY_PAGE_SIZE),
            HelpQuery::Article(slug) => {
                let text = self.find_public_article(slug)?.public_text(tag)?;
                category(&text.category, 0, CATEGORY_PAGE_SIZE)
            }
            HelpQuery::Search(text) => {
                let found = self.rank_articles(text, tag, |edition| &edition.public_positions);
                section("", &found, 0, MAX_RESULTS)
            }
            HelpQuery::OldPath(path) => {
                section("", &[*self.places_by_slug.get(self.old_paths.find_slug(path)?)?], 0, 1)
            }
            HelpQuery::ForPage(url) => {
                let suits = |one: &Article| !one.pages.is_empty() && one.suits_page(url);
                let public = edition.categories.values().flatten().copied();
                let found = public.filter(|at| suits(&self.articles[*at])).take(SHORT_LIST_SIZE);
                section("", &Vec::from_iter(found), 0, SHORT_LIST_SIZE)
            }
            HelpQuery::Sitemap => {
                let places = edition.public_positions.iter().filter_map(|at| edition.places[*at]);
                let written = places.filter(|at| self.articles[*at].source_url.is_none());
                section("", &Vec::from_iter(written), 0, usize::MAX)
            }
        };
        Some(vec![only_section?])
    }

    /// Searches all languages, because people do not always write in that of the page.
    fn rank_articles(
        &self,
        query: &str,
        language_tag: &str,
        visible: fn(&LanguageEdition) -> &[usize],
    ) -> Vec<usize> {
        let wanted = Language::from_tag(language_tag);
        let mut scored = Vec::new();
        for (language, edition) in &self.editions {
            let share = if Some(language) == wanted.as_ref() { 1.0 } else { OTHER_LANGUAGE_SHARE };
            for (position, score) in edition.index.score_texts(query, visible(edition)) {
                scored.extend(edition.places[position].map(|place| (place, share * score)));
            }
        }
        scored.sort_unstable_by(|a, b| b.1.total_cmp(&a.1).then(a.0.cmp(&b.0)));
        let min_score = scored.first().map_or(0.0, |best| best.1 * MIN_SCORE_SHARE);
        let mut seen = BTreeSet::new();
        scored.retain(|(place, score)| *score >= min_score && seen.insert(*place));
        scored.into_iter().map(|(place, _)| place).collect()
    }
}
