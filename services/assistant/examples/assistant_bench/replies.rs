//! Judges the text that the assistant sends for each question of a set. A reply from the right
//! article is still wrong if it lacks the passage that answers the question.
//!
//! The owners' figures judge only the matches, with `ReplyVerdict`. The benchmark does not use that,
//! because it must also notice a mistake of the steps between the matches and the text.

use crate::bench_site::{BenchSite, FirstReply, article_named};
use crate::question_sets::{ArticleExtra, QuestionLine, QuestionSet};
use crate::{BenchTable, percent, read_json_lines};
use frontdesk_assistant::BuiltInModel;
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::knowledge::article_matcher::{Passage, PassageKind, cut_matched_text};
use serde::Deserialize;
use std::path::Path;

type ReplyFigure = (&'static str, fn(&[JudgedReply]) -> f64);

/// `loadtest/README.md` explains them.
const FIGURES: [ReplyFigure; 9] = [
    ("precision", precision),
    ("answered", answered_right),
    ("good menu", fitting_menus),
    ("noise:chat", unwanted_in_chat),
    ("noise:email", unwanted_by_email),
    ("passage", right_passage_first),
    ("top-1", top::<1>),
    ("top-3", top::<3>),
    ("at 90", answered_at_90),
];
/// The row, the figure, and its least value without and with the model.
const TARGETS: [(&str, &str, [f64; 2]); 7] = [
    ("day-one/powerplay11", "top-1", [54.0, 61.0]),
    ("day-one/powerplay11", "top-3", [73.0, 84.0]),
    ("sofmattress-v1 + examples", "top-1", [71.0, 75.0]),
    ("sofmattress-v1 + examples", "at 90", [10.0, 16.0]),
    ("bank-gaps + examples", "top-3", [90.0, 95.0]),
    ("xsid-zh-zh + examples", "top-1", [82.0, 90.0]),
    ("xsid-en-zh + examples", "top-1", [0.0, 82.0]),
];
const CURVE_CONFIDENCES: [f32; 6] = [0.5, 0.6, 0.7, 0.8, 0.9, 0.95];
const SORTED_QUESTIONS: usize = 200;

#[derive(Deserialize)]
struct RivalLine {
    rival: String,
    answer: Option<String>,
    said: Option<String>,
    score: f32,
}

#[derive(Clone, Copy, PartialEq)]
enum SentReply {
    Answer { is_right: bool },
    Menu { has_right_article: bool },
    Nothing,
}

struct JudgedReply {
    has_article: bool,
    sent: SentReply,
    /// The place of the right article among the matches, from 0.
    rank: Option<usize>,
    /// Whether the best match would be a right answer, and its confidence.
    best: (bool, f32),
}

pub(crate) async fn measure_replies(
    table: &mut BenchTable,
    sets: &[&QuestionSet],
    model: Option<&BuiltInModel>,
) {
    let names = FIGURES.map(|(name, _)| format!("{name:>12}")).concat();
    println!("{:<44}{names}", "in per cent");

    let mut curves = Vec::new();
    for set in sets {
        for (name, extra) in list_variants(set) {
            let site = BenchSite::start(&set.write_articles(extra), Vec::new(), model).await;
            let judged = judge_replies(&site, &set.questions).await;
            print_figures(table, &name, &judged, model.is_some());
            if extra == ArticleExtra::Nothing {
                curves.push(format!("{name:<44}{}", draw_curve(&judged)));
            }
        }

        if set.questions.len() >= 2 * SORTED_QUESTIONS && !set.name.starts_with("xquad") {
            let judged = judge_after_sorting(set, model).await;
            print_figures(table, &format!("{}, after sorting", set.name), &judged, false);
        }
        for (rival, judged) in set.rivals.iter().filter(|_| model.is_none()).flat_map(judge_rivals)
        {
            let top = top::<1>(&judged);
            println!("  {rival:<42}{top:>84.1}{:>24.1}", answered_at_90(&judged));
        }
    }

    let confidences = CURVE_CONFIDENCES.map(|least| format!("{least:>12}")).concat();
    println!("\n{:<44}{confidences}", "precision / answered, from a confidence of");
    println!("{}\n", curves.join("\n"));
}

/// A site on its first day, and the same site with each extra that the set provides.
fn list_variants(set: &QuestionSet) -> Vec<(String, ArticleExtra)> {
    let first = &set.answers[0];
    let variants = [
        ("", ArticleExtra::Nothing, !first.body.is_empty()),
        (" + examples", ArticleExtra::Examples, !first.examples.is_empty()),
        (" + short answers", ArticleExtra::ShortAnswer, !first.short_answer.is_empty()),
    ];
    let provided = variants.into_iter().filter(|(.., is_provided)| *is_provided);
    provided.map(|(suffix, extra, _)| (format!("{}{suffix}", set.name), extra)).collect()
}

fn print_figures(table: &mut BenchTable, row: &str, judged: &[JudgedReply], has_model: bool) {
    let mut line = format!("{row:<44}");
    for (figure, measure) in FIGURES {
        let value = measure(judged);
        let target = TARGETS.iter().find(|target| target.0 == row && target.1 == figure);
        let is_missed = target.is_some_and(|target| value < target.2[usize::from(has_model)]);
        table.has_miss |= is_missed;

        let text = if value.is_nan() { "-".into() } else { format!("{value:.1}") };
        let mark = if is_missed { "missed " } else { "" };
        line.push_str(&format!("{:>12}", format!("{mark}{text}")));
    }
    println!("{line}");
}

fn draw_curve(judged: &[JudgedReply]) -> String {
    let point = |least: f32| {
        let answered = judged.iter().filter(|one| one.best.1 >= least);
        let precision = percent(answered.map(|one| one.best.0));
        let share = among_answerable(judged, |one| one.best.0 && one.best.1 >= least);
        format!("{:>12}", format!("{precision:.0} / {share:.0}").replace("NaN", "-"))
    };
    CURVE_CONFIDENCES.map(point).concat()
}

async fn judge_after_sorting(set: &QuestionSet, model: Option<&BuiltInModel>) -> Vec<JudgedReply> {
    let mut questions = set.questions.clone();
    questions.sort_by_key(|question| hash_bytes(question.text.as_bytes()));
    let sorted = questions.drain(..SORTED_QUESTIONS).map(|question| Passage {
        article: question.answer.as_deref().map(article_named),
        kind: PassageKind::SortedQuestion,
        text: cut_matched_text(&question.text).into(),
        at: Timestamp::ZERO,
    });

    let articles = set.write_articles(ArticleExtra::Examples);
    let site = BenchSite::start(&articles, sorted.collect(), model).await;
    judge_replies(&site, &questions).await
}

async fn judge_replies(site: &BenchSite, questions: &[QuestionLine]) -> Vec<JudgedReply> {
    let mut judged = Vec::new();
    for question in questions {
        judged.push(judge_reply(question, &site.reply_to(&question.text).await));
    }
    judged
}

fn judge_reply(question: &QuestionLine, reply: &FirstReply) -> JudgedReply {
    let article = question.answer.as_deref().map(article_named);
    let is_right = |id, text: &str| Some(id) == article && text.contains(&question.passage);

    let sent = if !reply.answers.is_empty() {
        let has_passage = reply.answers.iter().any(|(id, text)| is_right(*id, text));
        let has_other_article = reply.answers.iter().any(|(id, _)| Some(*id) != article);
        SentReply::Answer { is_right: has_passage && !has_other_article }
    } else if !reply.offers.is_empty() {
        SentReply::Menu { has_right_article: article.is_some_and(|id| reply.offers.contains(&id)) }
    } else {
        SentReply::Nothing
    };

    let best = reply.matches.first();
    let best = best.map(|found| (is_right(found.article, &reply.best_text), found.confidence));
    JudgedReply {
        has_article: article.is_some(),
        sent,
        rank: reply.matches.iter().position(|found| Some(found.article) == article),
        best: best.unwrap_or_default(),
    }
}

fn judge_rivals(file: impl AsRef<Path>) -> Vec<(String, Vec<JudgedReply>)> {
    let lines: Vec<RivalLine> = read_json_lines(file.as_ref());
    let judge = |line: &RivalLine| {
        let is_right = line.said.is_some() && line.said == line.answer;
        JudgedReply {
            has_article: line.answer.is_some(),
            sent: SentReply::Nothing,
            rank: is_right.then_some(0),
            best: (is_right, if line.said.is_some() { line.score } else { 0.0 }),
        }
    };
    let rivals = lines.chunk_by(|a, b| a.rival == b.rival);
    rivals.map(|lines| (lines[0].rival.clone(), lines.iter().map(judge).collect())).collect()
}

fn among_answerable(judged: &[JudgedReply], holds: impl Fn(&JudgedReply) -> bool) -> f64 {
    percent(judged.iter().filter(|one| one.has_article).map(holds))
}

fn among_unanswerable(judged: &[JudgedReply], holds: impl Fn(SentReply) -> bool) -> f64 {
    percent(judged.iter().filter(|one| !one.has_article).map(|one| holds(one.sent)))
}

fn precision(judged: &[JudgedReply]) -> f64 {
    percent(judged.iter().filter_map(|one| match one.sent {
        SentReply::Answer { is_right } => Some(is_right),
        SentReply::Menu { .. } | SentReply::Nothing => None,
    }))
}

fn answered_right(judged: &[JudgedReply]) -> f64 {
    among_answerable(judged, |one| one.sent == SentReply::Answer { is_right: true })
}

fn fitting_menus(judged: &[JudgedReply]) -> f64 {
    among_answerable(judged, |one| one.sent == SentReply::Menu { has_right_article: true })
}

fn unwanted_in_chat(judged: &[JudgedReply]) -> f64 {
    among_unanswerable(judged, |sent| sent != SentReply::Nothing)
}

/// An email never gets a menu.
fn unwanted_by_email(judged: &[JudgedReply]) -> f64 {
    among_unanswerable(judged, |sent| matches!(sent, SentReply::Answer { .. }))
}

fn right_passage_first(judged: &[JudgedReply]) -> f64 {
    among_answerable(judged, |one| one.best.0)
}

fn top<const PLACES: usize>(judged: &[JudgedReply]) -> f64 {
    among_answerable(judged, |one| one.rank.is_some_and(|rank| rank < PLACES))
}

/// The largest share of all questions that a threshold answers with 90 % of the answers right.
fn answered_at_90(judged: &[JudgedReply]) -> f64 {
    let share_at = |threshold: f32| {
        let answered = judged.iter().filter(|one| one.best.1 >= threshold);
        let is_precise = percent(answered.map(|one| one.best.0)) >= 90.0;
        is_precise.then(|| percent(judged.iter().map(|one| one.best.1 >= threshold)))
    };
    judged.iter().filter_map(|one| share_at(one.best.1)).fold(0.0, f64::max)
}
