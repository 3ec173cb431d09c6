//! Measures the matcher on sets of real questions, and the answers that rivals gave to them.

use crate::{percent, read_json_lines};
use frontdesk_assistant::matcher::Matcher;
use frontdesk_core::article_matcher::MIN_OFFER_CONFIDENCE;
use frontdesk_core::ids::ArticleId;
use serde::Deserialize;
use std::collections::HashMap;

pub(crate) type Embeddings = HashMap<String, Vec<f32>>;

#[derive(Deserialize)]
struct AnswerLine {
    id: String,
    title: String,
    examples: Vec<String>,
}

#[derive(Deserialize)]
struct QuestionLine {
    text: String,
    answer: Option<String>,
}

#[derive(Deserialize)]
struct RivalLine {
    rival: String,
    answer: Option<String>,
    said: Option<String>,
    score: f32,
}

pub(crate) struct QuestionSet {
    pub(crate) examples: Vec<(ArticleId, String)>,
    pub(crate) questions: Vec<(Option<ArticleId>, String)>,
}

pub(crate) struct JudgedMatch {
    has_article: bool,
    /// The place of the right article, from 0.
    rank: Option<usize>,
    confidence: f32,
}

pub(crate) fn article_named(name: &str) -> ArticleId {
    let hash = frontdesk_core::stable_hash::hash_bytes(name.as_bytes());
    uuid::Uuid::from_u128(hash.into()).to_string().parse().expect("a UUID is an id")
}

impl QuestionSet {
    /// An article has its title and its first examples.
    pub(crate) fn read(name: &str, max_examples: usize) -> Self {
        let answers: Vec<AnswerLine> = read_json_lines(&format!("{name}/answers.jsonl"));
        let examples = answers.into_iter().flat_map(|AnswerLine { id, title, examples }| {
            let texts = examples.into_iter().take(max_examples).chain([title]);
            texts.map(move |text| (article_named(&id), text))
        });
        let questions: Vec<QuestionLine> = read_json_lines(&format!("{name}/questions.jsonl"));
        let questions =
            questions.into_iter().map(|q| (q.answer.as_deref().map(article_named), q.text));
        Self { examples: examples.collect(), questions: questions.collect() }
    }

    pub(crate) fn judge_matcher(&self, embeddings: Option<&Embeddings>) -> Vec<JudgedMatch> {
        let matcher = Matcher::fit(self.examples.clone());
        let classifier = embeddings.map(|all| matcher.fit_embeddings(|text| &all[text]));
        let judge = |(article, text): &(Option<ArticleId>, String)| {
            let embedding = classifier.as_ref().zip(embeddings.map(|all| &all[text][..]));
            let matches = matcher.find_articles(text, embedding);
            JudgedMatch {
                has_article: article.is_some(),
                rank: matches.iter().position(|found| Some(found.article) == *article),
                confidence: matches.first().map_or(0.0, |best| best.confidence),
            }
        };
        self.questions.iter().map(judge).collect()
    }
}

pub(crate) fn judge_rivals(set: &str) -> Vec<(String, Vec<JudgedMatch>)> {
    let lines: Vec<RivalLine> = read_json_lines(&format!("{set}/rivals.jsonl"));
    let judge = |line: &RivalLine| JudgedMatch {
        has_article: line.answer.is_some(),
        rank: (line.said.is_some() && line.said == line.answer).then_some(0),
        confidence: if line.said.is_some() { line.score } else { 0.0 },
    };
    let rivals = lines.chunk_by(|a, b| a.rival == b.rival);
    rivals.map(|lines| (lines[0].rival.clone(), lines.iter().map(judge).collect())).collect()
}

/// Among the questions that have an article.
pub(crate) fn top<const PLACES: usize>(matches: &[JudgedMatch]) -> f64 {
    percent(matches.iter().filter(|m| m.has_article).map(|m| m.rank.is_some_and(|r| r < PLACES)))
}

/// The largest share of all questions that a threshold answers with 90 % of the answers right.
pub(crate) fn answered_at_90(matches: &[JudgedMatch]) -> f64 {
    let share_at = |threshold: f32| {
        let answered = matches.iter().filter(|m| m.confidence >= threshold);
        let is_precise = percent(answered.map(|m| m.rank == Some(0))) >= 90.0;
        is_precise.then(|| percent(matches.iter().map(|m| m.confidence >= threshold)))
    };
    matches.iter().filter_map(|m| share_at(m.confidence)).fold(0.0, f64::max)
}

/// The share of the questions with or without an article that get an offer.
pub(crate) fn offered<const HAS_ARTICLE: bool>(matches: &[JudgedMatch]) -> f64 {
    let questions = matches.iter().filter(|m| m.has_article == HAS_ARTICLE);
    percent(questions.map(|m| m.confidence >= MIN_OFFER_CONFIDENCE))
}
