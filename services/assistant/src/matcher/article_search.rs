//! Compares a question with the passages of a fitted matcher, and returns the best articles.

use super::Matcher;
use super::classifier::{FeatureVector, squared_length};
use super::evidence::{Comparison, Evidence};
use super::meanings::Meanings;
use super::weights::Weights;
use frontdesk_desk_core::knowledge::article_matcher::ArticleMatch;

/// If the passages know less of a question's letters, it is probably in another language.
const MIN_KNOWN_LETTERS: f32 = 0.3;

impl Matcher {
    /// Up to ten articles with their best sections, the best first.
    pub(crate) fn find_articles(
        &self,
        question: &str,
        embedding: Option<(&Meanings, &[f32])>,
    ) -> Vec<ArticleMatch> {
        let runs = self.vocabulary.weigh_text(question);
        let letters = self.compare_letters(&runs);
        let meaning = embedding.map(|(meanings, vector)| meanings.compare(vector, &letters));
        let is_foreign = squared_length(&runs) < MIN_KNOWN_LETTERS;
        let weights = match meaning {
            None => Weights::LETTERS,
            Some(_) if is_foreign => Weights::MEANING,
            Some(_) => Weights::LETTERS_AND_MEANING,
        };

        let words = self.words.look_up(question);
        Evidence { matcher: self, letters, meaning, words, weights }.rank_articles()
    }

    fn compare_letters(&self, runs: &FeatureVector) -> Comparison {
        let mut likeness = vec![0.0; self.passages.len()];
        for &(run, value) in runs {
            for &(place, weight) in &self.postings[run as usize] {
                likeness[place as usize] += value * weight;
            }
        }
        Comparison { likeness, class_scores: self.classifier.score_classes(runs) }
    }
}
