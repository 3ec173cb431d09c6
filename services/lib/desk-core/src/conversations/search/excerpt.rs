//! Chooses the passage of a conversation that a search result shows.

use super::tokenizer::{MinPrefixChars, for_each_indexed_word, other_spellings, searched_stems};
use std::collections::BTreeSet;
use std::ops::Range;

const BYTES_BEFORE_MATCH: usize = 48;
const MAX_EXCERPT_BYTES: usize = 240;
const ELLIPSIS: &str = "…";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExcerptPart {
    pub text: String,
    pub is_match: bool,
}

pub type Excerpt = Vec<ExcerptPart>;

/// Keeps the first of the texts that contain the most searched words.
#[derive(Debug)]
pub struct ExcerptFinder {
    /// Those of all spellings of the search.
    words: BTreeSet<String>,
    written_word_count: usize,
    best_word_count: usize,
    best_excerpt: Option<Excerpt>,
}

impl ExcerptFinder {
    pub fn new(searched_text: &str) -> Self {
        let mut words = BTreeSet::from_iter(searched_stems(searched_text));
        let written_word_count = words.len();
        for spelling in other_spellings(searched_text) {
            words.extend(searched_stems(&spelling));
        }
        Self { words, written_word_count, best_word_count: 0, best_excerpt: None }
    }

    /// Whether no further text can be better.
    pub fn has_best_excerpt(&self) -> bool {
        self.best_word_count >= self.written_word_count
    }

    pub fn consider_text(&mut self, text: &str) {
        let mut found_words = BTreeSet::new();
        let mut matches = Vec::new();
        for_each_indexed_word(text, MinPrefixChars::OF_TEXTS, |word, bytes| {
            if let Some(word) = self.words.get(word) {
                found_words.insert(word);
                matches.push(bytes);
            }
        });
        if found_words.len() > self.best_word_count {
            self.best_word_count = found_words.len();
            matches.sort_by_key(|bytes| bytes.start);
            self.best_excerpt = Some(cut_excerpt(text, &matches));
        }
    }

    /// Returns the beginning of `fallback` if no text has contained a searched word.
    pub fn into_excerpt(self, fallback: &str) -> Excerpt {
        self.best_excerpt.unwrap_or_else(|| cut_excerpt(fallback, &[]))
    }
}

/// `matches` are sorted by their start, and may overlap.
fn cut_excerpt(text: &str, matches: &[Range<usize>]) -> Excerpt {
    let first_match = matches.first().map_or(0, |bytes| bytes.start);
    let mut start = text.floor_char_boundary(first_match.saturating_sub(BYTES_BEFORE_MATCH));
    if start > 0 {
        start += text[start..first_match].find(' ').map_or(0, |space| space + 1);
    }

    let end = text.floor_char_boundary(start + MAX_EXCERPT_BYTES);
    let mut parts = Excerpt::new();
    let mut push = |text: &str, is_match| match parts.last_mut() {
        _ if text.is_empty() => {}
        Some(last) if last.is_match == is_match => last.text.push_str(text),
        _ => parts.push(ExcerptPart { text: text.to_owned(), is_match }),
    };
    push(if start > 0 { ELLIPSIS } else { "" }, false);

    for bytes in matches {
        let match_start = bytes.start.clamp(start, end);
        let match_end = bytes.end.clamp(match_start, end);
        push(&text[start..match_start], false);
        push(&text[match_start..match_end], true);
        start = match_end;
    }

    push(&text[start..end], false);
    push(if end < text.len() { ELLIPSIS } else { "" }, false);
    parts
}
