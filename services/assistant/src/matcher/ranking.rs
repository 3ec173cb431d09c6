//! Turns the likeness of passages into an order of articles. A confidence is an article's
//! probability times the likeness of its nearest passage.

use super::blend::Blend;
use super::classifier::softmax;
use super::{Candidate, Matcher};
use frontdesk_desk_core::article_matcher::{
    ArticleMatch, MIN_OFFER_CONFIDENCE, PROBABLE_CONFIDENCE, Passage,
};

const MAX_MATCHES: usize = 10;
/// Empty rivals stand for missing articles. Otherwise a site's only article would be certain.
const MIN_RIVALS: usize = 20;
/// A thousand unrelated articles together would outweigh the right one.
const MAX_RIVALS: usize = 60;
/// The score of a section that equals the question. A classifier starts at the same scale.
const SECTION_SCORE: f32 = 17.0;
/// With examples, the classifier knows better, unless a section is much like the question.
const SECTION_SCORE_BESIDE_EXAMPLES: f32 = 12.0;
const SAME_QUESTION_LIKENESS: f32 = 0.9;

/// A question as the letters see it, or as the embeddings do.
pub(super) struct Comparison {
    /// For each passage.
    pub(super) likeness: Vec<f32>,
    pub(super) class_scores: Vec<f32>,
}

impl Comparison {
    fn highest_likeness<'p>(&self, places: impl IntoIterator<Item = &'p usize>) -> f32 {
        places.into_iter().map(|at| self.likeness[*at]).fold(0.0, f32::max)
    }
}

pub(super) struct Evidence<'m> {
    pub(super) matcher: &'m Matcher,
    pub(super) letters: Comparison,
    pub(super) meaning: Option<Comparison>,
    pub(super) blend: Blend,
}

impl Evidence<'_> {
    pub(super) fn rank_articles(&self) -> Vec<ArticleMatch> {
        let (articles, no_article): (Vec<_>, Vec<_>) =
            self.matcher.candidates.iter().partition(|one| one.article.is_some());
        let matches = self.rank_candidates(articles);
        let Some(no_article) = no_article.first() else { return matches };
        if matches.first().is_some_and(|best| self.fills_gap(best, no_article)) {
            return matches;
        }

        let mut matches = self.rank_candidates(&self.matcher.candidates);
        if self.letters.highest_likeness(&no_article.places) >= SAME_QUESTION_LIKENESS {
            matches.iter_mut().for_each(|found| found.confidence *= MIN_OFFER_CONFIDENCE / 2.0);
        }
        matches
    }

    /// "No article" is out of date once the team has written a probable one.
    fn fills_gap(&self, best: &ArticleMatch, no_article: &Candidate) -> bool {
        let is_of_best =
            |one: &&Passage| one.article == Some(best.article) && one.section().is_some();
        let written_at = self.matcher.passages.iter().find(is_of_best).map(|one| one.at);
        let sorted_at = self.nearest_passage(no_article).map(|one| one.at);
        best.confidence >= PROBABLE_CONFIDENCE && written_at > sorted_at
    }

    fn rank_candidates<'c>(
        &self,
        candidates: impl IntoIterator<Item = &'c Candidate>,
    ) -> Vec<ArticleMatch> {
        let mut scored = Vec::from_iter(candidates.into_iter().map(|one| (one, self.score(one))));
        scored.sort_by(|a, b| b.1.total_cmp(&a.1));
        let mut scores = Vec::from_iter(scored.iter().map(|(_, score)| *score));
        scores.resize(scored.len().clamp(MIN_RIVALS, MAX_RIVALS), 0.0);

        let rivals = scored.into_iter().zip(softmax(scores));
        let matches =
            rivals.filter_map(|((one, _), probability)| self.build_match(one, probability));
        let mut matches = Vec::from_iter(matches.take(MAX_MATCHES));
        matches.sort_by(|a, b| b.confidence.total_cmp(&a.confidence));
        matches
    }

    fn score(&self, candidate: &Candidate) -> f32 {
        let passages = &self.matcher.passages;
        let sections = candidate.places.iter().filter(|at| passages[**at].section().is_some());
        let likeness = self.mix(|by| by.highest_likeness(sections.clone()));
        let Some(class) = candidate.class else { return SECTION_SCORE * likeness };

        self.mix(|by| by.class_scores[class]).max(SECTION_SCORE_BESIDE_EXAMPLES * likeness)
    }

    fn build_match(&self, candidate: &Candidate, probability: f32) -> Option<ArticleMatch> {
        let uses_embeddings = self.meaning.is_some();
        let power = if uses_embeddings { self.blend.likeness_power } else { 1.0 };
        let likeness = self.mix(|by| by.highest_likeness(&candidate.places));
        let confidence = probability * likeness.min(1.0).powf(power);

        let article = candidate.article.filter(|_| confidence > 0.0)?;
        let section = self.nearest_passage(candidate)?.section().unwrap_or_default();
        Some(ArticleMatch { article, section, confidence, uses_embeddings })
    }

    fn nearest_passage(&self, candidate: &Candidate) -> Option<&Passage> {
        let likeness = |at: &usize| self.mix(|by| by.likeness[*at]);
        let nearest = candidate.places.iter().max_by(|a, b| likeness(a).total_cmp(&likeness(b)));
        nearest.map(|at| &self.matcher.passages[*at])
    }

    fn mix(&self, value: impl Fn(&Comparison) -> f32) -> f32 {
        let Some(meaning) = &self.meaning else { return value(&self.letters) };
        let share = self.blend.letter_share;
        share * value(&self.letters) + (1.0 - share) * value(meaning)
    }
}
