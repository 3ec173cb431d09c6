//! Finds the whole words that a question shares with passages. Letters and embeddings both judge a
//! text as a whole, so they undervalue a single rare word, such as "PayPal" in a long paragraph.

use frontdesk_desk_core::knowledge::article_matcher::Passage;
use frontdesk_desk_core::knowledge::assistant::list_content_stems;
use std::collections::HashMap;

#[derive(Default)]
struct WordEntry {
    /// The places of the passages with this word, in rising order.
    places: Vec<usize>,
    /// The places of the candidates with this word.
    candidates: Vec<usize>,
}

pub(super) struct WordIndex {
    entries: HashMap<String, WordEntry>,
    candidate_count: usize,
}

/// The words of one question.
pub(super) struct QuestionWords<'i> {
    /// Those that some passage has, each with its rarity from 0 to 1.
    known: Vec<(&'i WordEntry, f32)>,
    pub(super) count: usize,
}

impl WordIndex {
    /// `candidates` has the places of each article's passages.
    pub(super) fn build(passages: &[Passage], candidates: &[&[usize]]) -> Self {
        let mut entries = HashMap::<_, WordEntry>::new();
        for (number, places) in candidates.iter().enumerate() {
            for &place in *places {
                for stem in list_content_stems(&passages[place].text) {
                    let entry = entries.entry(stem).or_default();
                    entry.places.push(place);
                    if entry.candidates.last() != Some(&number) {
                        entry.candidates.push(number);
                    }
                }
            }
        }
        entries.values_mut().for_each(|entry| entry.places.sort_unstable());
        Self { entries, candidate_count: candidates.len() }
    }

    pub(super) fn estimate_bytes(&self) -> usize {
        self.entries.values().map(|entry| 120 + 20 * entry.places.len()).sum()
    }

    pub(super) fn look_up(&self, question: &str) -> QuestionWords<'_> {
        let stems = list_content_stems(question);
        let all = self.candidate_count as f32 + 1.0;
        let known = stems.iter().filter_map(|stem| self.entries.get(stem)).map(|entry| {
            let rarity = (all / (entry.candidates.len() as f32 + 0.5)).ln() / (2.0 * all).ln();
            (entry, rarity)
        });
        QuestionWords { known: known.collect(), count: stems.len() }
    }
}

impl QuestionWords<'_> {
    /// Each further shared word adds less than the one before.
    pub(super) fn weigh_in_candidate(&self, number: usize) -> f32 {
        let shared =
            self.known.iter().filter(|one| one.0.candidates.binary_search(&number).is_ok());
        shared.map(|(_, rarity)| rarity).sum::<f32>().ln_1p()
    }

    pub(super) fn weigh_in_passages(&self, places: &[usize]) -> f32 {
        self.list_rarities_in(places).sum::<f32>().ln_1p()
    }

    pub(super) fn are_all_in(&self, places: &[usize]) -> bool {
        self.list_rarities_in(places).count() == self.count
    }

    fn list_rarities_in(&self, places: &[usize]) -> impl Iterator<Item = f32> {
        self.known.iter().filter_map(move |(entry, rarity)| {
            places.iter().any(|at| entry.places.binary_search(at).is_ok()).then_some(*rarity)
        })
    }
}
