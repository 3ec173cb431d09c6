//! Turns the likeness of passages into the probability that an article answers a question.
//!
//! The articles compete with each other, and with "no article answers this". So an article is sure
//! only if it is both much like the question and well ahead of the next one.
//!
//! An article has two ways to win, by its own text and by its examples, and their odds are added.
//! Examples can therefore only raise its score, also for a question about a detail that none of
//! them mentions.

use super::Candidate;
use super::classifier::softmax;
use super::evidence::Evidence;
use super::weights::Blend;
use frontdesk_desk_core::knowledge::article_matcher::{
    ArticleMatch, MIN_OFFER_CONFIDENCE, PROBABLE_CONFIDENCE,
};

const MAX_MATCHES: usize = 10;
/// A smaller site counts as this large. Otherwise its only article would fit every question.
const MIN_RIVALS: usize = 10;
/// A thousand unrelated articles together would outweigh the right one.
const MAX_RIVALS: usize = 60;
const SAME_QUESTION_LIKENESS: f32 = 0.9;

impl Evidence<'_> {
    pub(super) fn rank_articles(&self) -> Vec<ArticleMatch> {
        let candidates = &self.matcher.candidates;
        let scores = candidates.iter().enumerate().map(|(number, one)| (one, self.score(number)));
        let mut scored = Vec::from_iter(scores);
        scored.sort_by(|a, b| b.1.total_cmp(&a.1));

        let matches = self.rank_candidates(scored.iter().filter(|one| one.0.article.is_some()));
        let Some(no_article) = candidates.iter().find(|one| one.article.is_none()) else {
            return matches;
        };
        if matches.first().is_some_and(|best| self.fills_gap(best, no_article)) {
            return matches;
        }

        let mut matches = self.rank_candidates(scored.iter());
        if self.letters.highest_likeness(&no_article.places) >= SAME_QUESTION_LIKENESS {
            matches.iter_mut().for_each(|found| found.confidence *= MIN_OFFER_CONFIDENCE / 2.0);
        }
        matches
    }

    /// "No article" is out of date once the team has written a probable one.
    fn fills_gap(&self, best: &ArticleMatch, no_article: &Candidate) -> bool {
        let passages = &self.matcher.passages;
        let mut of_best = passages.iter().filter(|one| one.article == Some(best.article));
        let written_at = of_best.find(|one| one.section().is_some()).map(|one| one.at);
        let sorted_at =
            self.find_nearest(no_article.places.iter().copied()).map(|at| passages[at].at);
        best.confidence >= PROBABLE_CONFIDENCE && written_at > sorted_at
    }

    /// `scored` has the highest score first.
    fn rank_candidates<'c>(
        &self,
        scored: impl Iterator<Item = &'c (&'c Candidate, f32)>,
    ) -> Vec<ArticleMatch> {
        let rivals = Vec::from_iter(scored.take(MAX_RIVALS));
        let mut scores = Vec::from_iter(rivals.iter().map(|(_, score)| *score));
        scores.push(self.score_no_article(rivals.len()));

        let likely = rivals.into_iter().zip(softmax(scores)).take(MAX_MATCHES);
        let matches = likely.filter_map(|((one, _), chance)| self.build_match(one, chance));
        let mut matches = Vec::from_iter(matches);
        matches.sort_by(|a, b| b.confidence.total_cmp(&a.confidence));
        matches
    }

    fn score(&self, number: usize) -> f32 {
        let candidate = &self.matcher.candidates[number];
        let by_text = candidate.article.map(|_| self.score_text(candidate));
        let by_examples = candidate.class.map(|class| self.score_examples(candidate, class));

        // No score is large enough for `exp` to overflow in 64 bits.
        let odds = by_text.into_iter().chain(by_examples).map(|score| f64::from(score).exp());
        odds.sum::<f64>().ln() as f32 + self.weights.words * self.words.weigh_in_candidate(number)
    }

    fn score_text(&self, candidate: &Candidate) -> f32 {
        let Candidate { headings, texts, .. } = candidate;
        let texts = if texts.is_empty() { headings } else { texts };
        let blend = self.weights.text;

        blend.letters * self.letters.highest_likeness(texts).sqrt()
            + self.weigh_nearest(Blend { letters: 0.0, ..blend }, texts)
            + self.weigh_nearest(self.weights.heading, headings)
    }

    fn score_examples(&self, candidate: &Candidate, class: usize) -> f32 {
        self.weights.example_base
            + self.weigh_nearest(self.weights.nearest_example, &candidate.examples)
            + self.weigh(self.weights.classifier, |by| by.class_scores[class])
    }

    /// The more articles a site has, the more likely one of them fits by chance.
    fn score_no_article(&self, rivals: usize) -> f32 {
        self.weights.no_article_base
            + (rivals.max(MIN_RIVALS) as f32).ln()
            + self.weights.question_length * (self.words.count as f32).ln_1p()
    }

    fn build_match(&self, candidate: &Candidate, probability: f32) -> Option<ArticleMatch> {
        let has_likeness = self.weigh_nearest(self.weights.text, &candidate.places) > 0.0;
        let article = candidate.article.filter(|_| has_likeness)?;
        let (section, section_probability) = self.choose_section(candidate);

        // The root, because several sections often contain an answer.
        let confidence = probability * section_probability.sqrt();
        Some(ArticleMatch { article, section, confidence, uses_embeddings: self.meaning.is_some() })
    }
}
