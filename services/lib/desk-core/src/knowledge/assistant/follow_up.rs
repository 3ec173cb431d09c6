//! Finds the passage of an article that answers a follow-up question. It only quotes.

use super::question_text::{TextTerm, terms_of_passage};
use crate::knowledge::articles::{ArticleSection, ArticleText};
use std::collections::BTreeSet;
use unicode_segmentation::UnicodeSegmentation;

/// A crawled manual can have thousands.
const MAX_READ_SECTIONS: usize = 30;

/// The first passage with all terms. The sections in `sent` come first, because "it" points there.
pub(super) fn find_passage(
    text: &ArticleText,
    terms: &BTreeSet<TextTerm>,
    sent: &str,
) -> Option<ArticleSection> {
    let mut sections = text.sections();
    sections.sort_by_cached_key(|section| !sent.contains(&section.markdown));

    sections.into_iter().take(MAX_READ_SECTIONS).find_map(|section| {
        let has_terms = |passage: &str| terms.is_subset(&terms_of_passage(passage));
        let unread = section.markdown.split("\n\n").skip_while(|block| sent.contains(*block));
        let markdown = Vec::from_iter(unread).join("\n\n");
        if !markdown.is_empty() {
            return has_terms(&format!("{} {markdown}", section.heading))
                .then_some(ArticleSection { markdown, ..section });
        }

        // A sentence may leave out a condition, so only one that the customer has read stands alone.
        let passages = section.markdown.split("\n\n").flat_map(split_plain_sentences);
        let markdown = passages.map(str::trim).find(|passage| has_terms(passage))?.to_owned();
        Some(ArticleSection { markdown, ..section })
    })
}

/// Lists, tables and code stay whole.
fn split_plain_sentences(block: &str) -> Vec<&str> {
    if block.contains(['\n', '`', '[']) { vec![block] } else { block.unicode_sentences().collect() }
}
