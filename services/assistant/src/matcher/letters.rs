//! Turns a text into TF-IDF weights of short runs of letters. Runs survive typing errors, endings
//! and compound words, and need no knowledge of the language.

use super::classifier::{FeatureVector, normalize};
use frontdesk_conversation::content::text::{fold_words, is_unspaced};
use frontdesk_core::shortened::Shortened;
use std::collections::HashMap;

/// Up to four characters, with 32 bits for each.
type LetterRun = u128;

const UNKNOWN_FEATURE: u32 = u32::MAX;
/// The longest section with its title and its heading.
const MAX_TEXT_BYTES: usize = 3_000;

#[derive(Default)]
pub(super) struct Vocabulary {
    /// The feature of each run, and the number of examples that contain it.
    runs: HashMap<LetterRun, (u32, u32)>,
    example_count: u32,
}

impl Vocabulary {
    pub(super) fn add_example(&mut self, text: &str) {
        self.example_count += 1;
        for same in sorted_letter_runs(text).chunk_by(|a, b| a == b) {
            let next_feature = self.runs.len() as u32;
            self.runs.entry(same[0]).or_insert((next_feature, 0)).1 += 1;
        }
    }

    pub(super) fn feature_count(&self) -> usize {
        self.runs.len()
    }

    /// Unknown runs take their share of the length, so a foreign text gets a short vector.
    pub(super) fn weigh_text(&self, text: &str) -> FeatureVector {
        let weigh = |same: &[LetterRun]| {
            let (feature, examples) = *self.runs.get(&same[0]).unwrap_or(&(UNKNOWN_FEATURE, 0));
            let rarity = 1.0 + ((self.example_count + 1) as f32 / (examples + 1) as f32).ln();
            (feature, (1.0 + (same.len() as f32).ln()) * rarity)
        };
        let runs = sorted_letter_runs(text);
        let mut vector = normalize(runs.chunk_by(|a, b| a == b).map(weigh).collect());
        vector.retain(|entry| entry.0 != UNKNOWN_FEATURE);
        vector.sort_by_key(|entry| entry.0);
        vector
    }
}

/// Runs of 2 to 4 characters of each word with its spaces; of 1 or 2 in scripts without spaces.
fn sorted_letter_runs(text: &str) -> Vec<LetterRun> {
    let letters: Vec<char> =
        fold_words(Shortened::to_bytes(text, MAX_TEXT_BYTES).sample()).chars().collect();
    let words = letters.split(|letter| !letter.is_alphanumeric());
    let pack = |run: &[char]| run.iter().fold(0, |all, c| (all << 32) | LetterRun::from(*c));
    let mut runs = Vec::new();
    for word in words.flat_map(|word| word.chunk_by(|a, b| is_unspaced(*a) == is_unspaced(*b))) {
        let (word, lengths) = match is_unspaced(word[0]) {
            true => (word.to_vec(), 1..=2),
            false => ([&[' '], word, &[' ']].concat(), 2..=4),
        };
        runs.extend(lengths.flat_map(|length| word.windows(length)).map(pack));
    }
    runs.sort_unstable();
    runs
}
