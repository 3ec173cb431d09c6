//! Puts the sections that the assistant has found before the articles that only share a word with
//! the search. The latter serve unfinished words, and remain while no assistant answers.

use super::library::MAX_RESULTS;
use super::{ArticleLibrary, ArticleLink, HelpContent, HelpSection};
use crate::knowledge::article_matcher::{ArticleMatch, MIN_OFFER_CONFIDENCE};
use crate::knowledge::articles::{Article, SectionKey};
use std::collections::BTreeSet;

const MIN_CONFIDENCE_BEFORE_WORDS: f32 = 2.0 * MIN_OFFER_CONFIDENCE;

impl ArticleLibrary {
    /// `content` answers a visitor's search. Articles that are not public stay out.
    pub fn put_matches_first(
        &self,
        content: &mut HelpContent,
        matches: &[ArticleMatch],
        language_tag: &str,
    ) {
        let matched =
            self.read_matches(matches, content.links().count()).filter_map(|(article, key)| {
                let (text, section) = article.public_section(key, language_tag)?;
                Some(ArticleLink::of_section(article, text, &section))
            });

        let mut seen = BTreeSet::new();
        let links =
            matched.chain(content.links().cloned()).filter(|one| seen.insert(one.slug.clone()));
        let links = Vec::from_iter(links.take(MAX_RESULTS));
        if !links.is_empty() {
            content.sections =
                vec![HelpSection { category: String::new(), article_count: links.len(), links }];
        }
    }

    /// An empty query finds all articles.
    pub fn find_staff_sections(
        &self,
        query: &str,
        matches: &[ArticleMatch],
        language_tag: &str,
    ) -> Vec<(&Article, SectionKey)> {
        let by_words = self.search_for_staff(query, language_tag).into_iter();
        let found = self
            .read_matches(matches, by_words.len())
            .chain(by_words.map(|one| (one, SectionKey::default())));
        let mut seen = BTreeSet::new();
        found.filter(|(article, _)| seen.insert(article.id)).collect()
    }

    /// A weak match of meaning is still better than no result.
    fn read_matches(
        &self,
        matches: &[ArticleMatch],
        word_hits: usize,
    ) -> impl Iterator<Item = (&Article, SectionKey)> {
        let useful = matches.iter().filter(move |found| {
            found.confidence >= MIN_CONFIDENCE_BEFORE_WORDS
                || (found.uses_embeddings && word_hits == 0)
        });
        useful.filter_map(move |found| {
            let article = self.articles.iter().find(|one| one.id == found.article)?;
            Some((&**article, found.section))
        })
    }
}
