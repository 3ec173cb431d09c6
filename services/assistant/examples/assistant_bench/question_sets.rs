//! Measures the matcher on sets of real questions, and the answers that rivals gave to them.

use crate::bench_site::{BenchSite, article_named, write_article};
use crate::{BenchTable, data_folder, percent, read_json_lines};
use frontdesk_assistant::BuiltInModel;
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::article_matcher::{Passage, PassageKind, cut_matched_text};
use frontdesk_desk_core::articles::Article;
use serde::Deserialize;
use std::ops::RangeInclusive;
use std::path::Path;

type QualityFigure = (&'static str, fn(&[JudgedMatch]) -> f64);

const FIGURES: [QualityFigure; 5] = [
    ("top-1", top::<1>),
    ("top-3", top::<3>),
    ("answered at 90", answered_at_90),
    ("reached", reached),
    ("useless offers", useless_offers),
];
/// The set, the figure, and its target without and with the model.
const TARGETS: [(&str, &str, [RangeInclusive<f64>; 2]); 9] = [
    ("day-one/powerplay11", "top-1", [54.0..=100.0, 61.0..=100.0]),
    ("day-one/powerplay11", "top-3", [73.0..=100.0, 84.0..=100.0]),
    ("day-one/powerplay11", "reached", [66.0..=100.0, 72.0..=100.0]),
    ("day-one/powerplay11", "useless offers", [0.0..=50.0, 0.0..=46.0]),
    ("sofmattress-v1", "top-1", [71.0..=100.0, 75.0..=100.0]),
    ("sofmattress-v1", "answered at 90", [14.0..=100.0, 16.0..=100.0]),
    ("bank-gaps", "top-3", [90.0..=100.0, 95.0..=100.0]),
    ("xsid-zh-zh", "top-1", [82.0..=100.0, 90.0..=100.0]),
    ("xsid-en-zh", "top-1", [0.0..=100.0, 82.0..=100.0]),
];
/// Few teams write more for an article. A set with rivals keeps all, because they had all.
const MAX_EXAMPLES: usize = 10;
const SORTED_QUESTIONS: usize = 200;

#[derive(Deserialize)]
struct AnswerLine {
    id: String,
    title: String,
    #[serde(default)]
    body: String,
    #[serde(default)]
    examples: Vec<String>,
}

#[derive(Deserialize)]
pub(crate) struct QuestionLine {
    pub(crate) text: String,
    pub(crate) answer: Option<String>,
}

#[derive(Deserialize)]
struct RivalLine {
    rival: String,
    answer: Option<String>,
    said: Option<String>,
    score: f32,
}

struct JudgedMatch {
    has_article: bool,
    /// The place of the right article, from 0.
    rank: Option<usize>,
    confidence: f32,
    /// Whether each offered article is the right one.
    offers: Vec<bool>,
}

/// The folders with questions at or below this one, relative to the data.
pub(crate) fn find_question_sets(folder: &Path) -> Vec<String> {
    let path = data_folder().join(folder);
    if path.join("answers.jsonl").exists() {
        return vec![folder.display().to_string()];
    }

    let entries = path.read_dir().into_iter().flatten().flatten();
    let mut sets =
        Vec::from_iter(entries.flat_map(|one| find_question_sets(&folder.join(one.file_name()))));
    sets.sort();
    sets
}

pub(crate) async fn measure_question_set(
    table: &mut BenchTable,
    set: &str,
    model: Option<&BuiltInModel>,
) {
    let has_rivals = data_folder().join(set).join("rivals.jsonl").exists();
    let articles = read_articles(set, if has_rivals { usize::MAX } else { MAX_EXAMPLES });
    let mut questions: Vec<QuestionLine> = read_json_lines(&format!("{set}/questions.jsonl"));

    let judged =
        judge_replies(&BenchSite::start(&articles, Vec::new(), model).await, &questions).await;
    for (figure, measure) in FIGURES {
        let name = format!("{set}, {figure}, %");
        match TARGETS.into_iter().find(|target| target.0 == set && target.1 == figure) {
            Some((.., targets)) => table.print_row(
                &name,
                measure(&judged),
                targets[usize::from(model.is_some())].clone(),
            ),
            None => table.print_row(&name, measure(&judged), ..),
        }
    }

    if has_rivals && model.is_none() {
        for (rival, judged) in judge_rivals(set) {
            table.print_row(&format!("{set}, top-1, {rival}, %"), top::<1>(&judged), ..);
            table.print_row(
                &format!("{set}, answered at 90, {rival}, %"),
                answered_at_90(&judged),
                ..,
            );
        }
    }

    if questions.len() >= 2 * SORTED_QUESTIONS {
        questions.sort_by_key(|question| hash_bytes(question.text.as_bytes()));
        let sorted = questions.drain(..SORTED_QUESTIONS).map(sort_question).collect();
        let judged =
            judge_replies(&BenchSite::start(&articles, sorted, model).await, &questions).await;
        for (figure, measure) in FIGURES {
            table.print_row(&format!("{set}, after sorting, {figure}, %"), measure(&judged), ..);
        }
    }
}

fn read_articles(set: &str, max_examples: usize) -> Vec<Article> {
    let to_article = |line: AnswerLine| {
        let mut article = write_article(&line.id, &line.title, &line.body);
        article.texts[0].examples = line.examples.into_iter().take(max_examples).collect();
        article
    };
    read_json_lines(&format!("{set}/answers.jsonl")).into_iter().map(to_article).collect()
}

fn sort_question(question: QuestionLine) -> Passage {
    Passage {
        article: question.answer.as_deref().map(article_named),
        kind: PassageKind::SortedQuestion,
        text: cut_matched_text(&question.text).into(),
        at: Timestamp::ZERO,
    }
}

async fn judge_replies(site: &BenchSite, questions: &[QuestionLine]) -> Vec<JudgedMatch> {
    let mut judged = Vec::new();
    for question in questions {
        let article = question.answer.as_deref().map(article_named);
        let reply = site.reply_to(&question.text).await;
        judged.push(JudgedMatch {
            has_article: article.is_some(),
            rank: reply.matches.iter().position(|found| Some(found.article) == article),
            confidence: reply.matches.first().map_or(0.0, |best| best.confidence),
            offers: reply.offers.iter().map(|offer| Some(*offer) == article).collect(),
        });
    }
    judged
}

fn judge_rivals(set: &str) -> Vec<(String, Vec<JudgedMatch>)> {
    let lines: Vec<RivalLine> = read_json_lines(&format!("{set}/rivals.jsonl"));
    let judge = |line: &RivalLine| JudgedMatch {
        has_article: line.answer.is_some(),
        rank: (line.said.is_some() && line.said == line.answer).then_some(0),
        confidence: if line.said.is_some() { line.score } else { 0.0 },
        offers: Vec::new(),
    };
    let rivals = lines.chunk_by(|a, b| a.rival == b.rival);
    rivals.map(|lines| (lines[0].rival.clone(), lines.iter().map(judge).collect())).collect()
}

/// Among the questions that have an article.
fn top<const PLACES: usize>(matches: &[JudgedMatch]) -> f64 {
    percent(matches.iter().filter(|m| m.has_article).map(|m| m.rank.is_some_and(|r| r < PLACES)))
}

/// The largest share of all questions that a threshold answers with 90 % of the answers right.
fn answered_at_90(matches: &[JudgedMatch]) -> f64 {
    let share_at = |threshold: f32| {
        let answered = matches.iter().filter(|m| m.confidence >= threshold);
        let is_precise = percent(answered.map(|m| m.rank == Some(0))) >= 90.0;
        is_precise.then(|| percent(matches.iter().map(|m| m.confidence >= threshold)))
    };
    matches.iter().filter_map(|m| share_at(m.confidence)).fold(0.0, f64::max)
}

/// Among the questions that have an article, those that get it offered.
fn reached(matches: &[JudgedMatch]) -> f64 {
    percent(matches.iter().filter(|m| m.has_article).map(|m| m.offers.contains(&true)))
}

/// Among the questions that have no article, those that get an offer.
fn useless_offers(matches: &[JudgedMatch]) -> f64 {
    percent(matches.iter().filter(|m| !m.has_article).map(|m| !m.offers.is_empty()))
}
