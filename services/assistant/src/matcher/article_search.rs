//! Compares a question with the passages of a fitted matcher, and returns the best articles.

use super::Matcher;
use super::blend::Blend;
use super::classifier::{FeatureVector, squared_length};
use super::meanings::Meanings;
use super::ranking::{Comparison, Evidence};
use frontdesk_desk_core::article_matcher::ArticleMatch;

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
        let blend = if is_foreign { Blend::FOREIGN } else { self.blend };
        Evidence { matcher: self, letters, meaning, blend }.rank_articles()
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
