//! Ranks the texts of one language by BM25. Any searched word may match. A word also finds others
//! that begin like it, which replaces a stemmer for each language.

use crate::conversations::search::{split_into_words, strip_ending};
use crate::knowledge::articles::{ArticleText, article_plain_text};
use frontdesk_core::shortened::Shortened;
use std::collections::{BTreeMap, BTreeSet};

const MAX_QUERY_BYTES: usize = 300;
const TITLE_WEIGHT: f32 = 5.0;
const EXAMPLE_WEIGHT: f32 = 1.5;
const SIMILAR_WORD_WEIGHT: f32 = 0.5;
/// `k1` and `b` of BM25.
const SATURATION: f32 = 1.2;
const LENGTH_EFFECT: f32 = 0.75;
/// Among a few articles, half of them may well share an important word.
const MIN_TEXTS_OF_COMMON_WORD: usize = 8;

/// Names each text by its position: the number of texts that were added before it.
#[derive(Default)]
pub(super) struct ArticleIndex {
    /// For each word, the positions of its texts with its weighted count.
    postings: BTreeMap<String, Vec<(u32, f32)>>,
    word_counts: Vec<f32>,
}

impl ArticleIndex {
    pub(super) fn add_text(&mut self, text: &ArticleText) {
        let position = self.word_counts.len() as u32;
        let mut word_count = 0.0;
        for (part, weight) in [
            (&text.title, TITLE_WEIGHT),
            (&text.examples.join("\n"), EXAMPLE_WEIGHT),
            (&article_plain_text(&text.short_answer), 1.0),
            (&article_plain_text(&text.body), 1.0),
        ] {
            for word in split_into_words(part) {
                word_count += 1.0;
                let texts = self.postings.entry(word).or_default();
                match texts.last_mut() {
                    Some((last, count)) if *last == position => *count += weight,
                    _ => texts.push((position, weight)),
                }
            }
        }
        self.word_counts.push(word_count);
    }

    /// Texts that are not `visible` have no effect, not even on the order.
    pub(super) fn score_texts(&self, query: &str, visible: &[usize]) -> Vec<(usize, f32)> {
        let words = split_into_words(Shortened::to_bytes(query, MAX_QUERY_BYTES).sample());
        let find = |word: &String| self.find_word(word, words.last() == Some(word), visible);
        let mut found: Vec<_> = BTreeSet::from_iter(&words).into_iter().map(find).collect();
        let common = MIN_TEXTS_OF_COMMON_WORD.max(visible.len() / 2);
        if found.iter().any(|texts| texts.len() < common) {
            found.retain(|texts| texts.len() < common);
        }

        let total = visible.len() as f32;
        let usual_length = visible.iter().map(|text| self.word_counts[*text]).sum::<f32>() / total;
        let mut scores = vec![0.0_f32; self.word_counts.len()];
        for texts in found {
            let rarity = ((total + 1.0) / (texts.len() as f32 + 0.5)).ln();
            for (text, count) in texts {
                let excess_length = self.word_counts[text] / usual_length - 1.0;
                let damping = SATURATION * (1.0 + LENGTH_EFFECT * excess_length);
                scores[text] += rarity * count / (count + damping);
            }
        }
        scores.into_iter().enumerate().filter(|(_, score)| *score > 0.0).collect()
    }

    /// The last word of a search may be unfinished.
    fn find_word(&self, word: &str, is_last: bool, visible: &[usize]) -> Vec<(usize, f32)> {
        let length = word.chars().count();
        let is_exact = length < 4 || word.contains(char::is_numeric);
        let stem_length = match length {
            _ if is_exact => length,
            ..=5 => 4,
            _ => (length - 3).max(5),
        };
        let stem: String = word.chars().take(stem_length).collect();
        let end = if is_exact && !is_last { stem.clone() } else { format!("{stem}{}", char::MAX) };
        let mut counts = vec![0.0_f32; self.word_counts.len()];
        // "Fee" and "box" are too short to be found as beginnings of "fees" and "boxes".
        let singular = Some(strip_ending(word))
            .filter(|singular| singular.len() < stem.len() && singular.len() < 4);
        let singular = singular.and_then(|singular| self.postings.get_key_value(singular));
        for (known, texts) in self.postings.range(stem..=end).chain(singular) {
            let weight = if known == word { 1.0 } else { SIMILAR_WORD_WEIGHT };
            for (text, count) in texts {
                counts[*text as usize] += weight * count;
            }
        }
        visible.iter().map(|text| (*text, counts[*text])).filter(|found| found.1 > 0.0).collect()
    }
}
