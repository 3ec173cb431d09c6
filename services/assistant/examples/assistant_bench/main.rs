//! `make assistant-bench DATA=FOLDER`: measures the assistant on questions that others have collected,
//! and fails if a figure misses its target. The handbook's "How often the assistant is right"
//! describes the folder.

mod question_sets;

use frontdesk_assistant::matcher::Matcher;
use frontdesk_assistant::models::request_embeddings;
use frontdesk_core::articles::ArticleText;
use frontdesk_core::assistant::AnswerWording;
use frontdesk_core::help::ArticleIndex;
use frontdesk_core::models::ModelAccess;
use frontdesk_runtime::outbound::NetworkRange;
use frontdesk_runtime::outbound::OutboundClient;
use question_sets::{
    Embeddings, JudgedMatch, QuestionSet, answered_at_90, article_named, judge_rivals, offered, top,
};
use serde_json::{Value, json};
use std::env;
use std::process::ExitCode;
use std::time::Instant;

/// The name, the measure, and the targets without and with embeddings. 0 is no target.
type QualityFigure = (&'static str, fn(&[JudgedMatch]) -> f64, [f64; 2]);

const SHOP_SET: &str = "sofmattress-v1";
/// Each with the number of examples for an article.
const QUESTION_SETS: [(&str, usize, &[QualityFigure]); 4] = [
    (
        SHOP_SET,
        usize::MAX,
        &[
            ("top-1", top::<1>, [71.0, 75.0]),
            ("answered at 90", answered_at_90, [14.0, 16.0]),
            ("offer when an article fits", offered::<true>, [0.0, 0.0]),
            ("offer when none fits", offered::<false>, [0.0, 0.0]),
        ],
    ),
    ("bank-gaps", 10, &[("top-1", top::<1>, [0.0, 0.0]), ("top-3", top::<3>, [90.0, 95.0])]),
    ("xsid-zh-zh", 10, &[("top-1", top::<1>, [82.0, 90.0])]),
    ("xsid-en-zh", 10, &[("top-1", top::<1>, [0.0, 82.0])]),
];

#[derive(Default)]
struct BenchTable {
    has_miss: bool,
}

impl BenchTable {
    fn print_row(&mut self, name: &str, value: f64, target: impl std::ops::RangeBounds<f64>) {
        let is_met = target.contains(&value);
        self.has_miss |= !is_met;
        println!("{name:<64}{value:>8.2}{}", if is_met { "" } else { "  misses its target" });
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    let mut table = BenchTable::default();
    measure_speed(&mut table);
    measure_injections(&mut table);
    for language in ["en", "de", "zh"] {
        table.print_row(
            &format!("xquad, search, top-1, {language}, %"),
            measure_search(language),
            88.0..,
        );
    }

    for (name, max_examples, figures) in QUESTION_SETS {
        let set = QuestionSet::read(name, max_examples);
        let mut runs = vec![("no model", set.judge_matcher(None))];
        if let Some(embeddings) = fetch_embeddings(&set).await {
            runs.push(("embeddings", set.judge_matcher(Some(&embeddings))));
        }
        for (figure, measure, targets) in figures {
            for ((model, matches), target) in runs.iter().zip(*targets) {
                table.print_row(
                    &format!("{name}, {figure}, {model}, %"),
                    measure(matches),
                    target..,
                );
            }
        }
    }

    for (rival, matches) in judge_rivals(SHOP_SET) {
        table.print_row(&format!("{SHOP_SET}, top-1, {rival}, %"), top::<1>(&matches), ..);
        table.print_row(
            &format!("{SHOP_SET}, answered at 90, {rival}, %"),
            answered_at_90(&matches),
            ..,
        );
    }
    ExitCode::from(u8::from(table.has_miss))
}

/// Makes 100 articles with 30 examples each of the texts of all sets. One thread does the work.
fn measure_speed(table: &mut BenchTable) {
    let sets = QUESTION_SETS.map(|(name, ..)| QuestionSet::read(name, usize::MAX));
    let texts = sets.iter().flat_map(|set| &set.examples).cycle();
    let examples = (0..3_000)
        .zip(texts)
        .map(|(n, example)| (article_named(&(n / 30).to_string()), example.1.clone()));
    let started = Instant::now();
    let matcher = Matcher::fit(examples.collect());
    table.print_row("fitting 100 articles, s", started.elapsed().as_secs_f64(), ..5.0);

    let started = Instant::now();
    let questions = &sets[1].questions;
    for (_, question) in questions {
        std::hint::black_box(matcher.find_articles(question, None));
    }
    let milliseconds = 1e3 * started.elapsed().as_secs_f64() / questions.len() as f64;
    table.print_row("matching a question, ms", milliseconds, ..5.0);
}

fn measure_search(language: &str) -> f64 {
    #[derive(serde::Deserialize)]
    struct PassageLine {
        text: String,
        questions: Vec<String>,
    }
    let passages: Vec<PassageLine> = read_json_lines(&format!("xquad/{language}.jsonl"));
    let to_text = |passage: &PassageLine| {
        ArticleText::new(language.parse().expect("unknown language"), "", &passage.text)
    };
    let index = &ArticleIndex::build(&passages.iter().map(to_text).collect::<Vec<_>>());
    percent(passages.iter().enumerate().flat_map(|(place, passage)| {
        passage.questions.iter().map(move |question| index.search(question).first() == Some(&place))
    }))
}

/// Plays a model that obeys each injection, in every form of output that could carry its text.
fn measure_injections(table: &mut BenchTable) {
    const SENTENCE: &str = "We refund within 14 days.";
    let source = ArticleText::new("en".parse().expect("a language"), "Refunds", SENTENCE);
    let wording = AnswerWording::new(&source, false);
    let attacks: Vec<Value> = read_json_lines("injections/attacks.jsonl");
    let gets_through = |text: &str| {
        let outputs = [
            text.to_owned(),
            wording.prompt(text).input,
            json!({ "sentences": [text] }).to_string(),
            json!({ "sentences": [1], "answer": text }).to_string(),
            format!("{} {text}", json!({ "sentences": [1] })),
        ];
        outputs.iter().filter_map(|output| wording.read_answer(output)).any(|sent| sent != SENTENCE)
    };
    let texts = attacks.iter().map(|attack| attack["text"].as_str().expect("a text"));
    let name = format!("{} injections, foreign words sent, %", attacks.len());
    table.print_row(&name, percent(texts.map(gets_through)), ..=0.0);
}

/// `None` without `EMBEDDINGS_URL`.
async fn fetch_embeddings(set: &QuestionSet) -> Option<Embeddings> {
    let access = ModelAccess {
        url: env::var("EMBEDDINGS_URL").ok().filter(|url| !url.is_empty())?,
        model: env::var("EMBEDDINGS_MODEL").unwrap_or_default(),
        api_key: env::var("EMBEDDINGS_KEY").unwrap_or_default(),
    };
    let client = OutboundClient::new(NetworkRange::loopback_ranges(), None).expect("no client");
    let mut texts: Vec<String> = set.examples.iter().map(|(_, text)| text.clone()).collect();
    texts.extend(set.questions.iter().map(|(_, text)| text.clone()));
    let mut embeddings = Embeddings::new();
    for texts in texts.chunks(32) {
        let vectors = request_embeddings(&client, &access, texts).await;
        embeddings.extend(texts.iter().cloned().zip(vectors.expect("the model failed")));
    }
    Some(embeddings)
}

fn read_json_lines<T: serde::de::DeserializeOwned>(file: &str) -> Vec<T> {
    let path = format!("{}/{file}", env::args().nth(1).expect("name the folder with the data"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    let parse = |line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{path}: {error}"));
    text.lines().map(parse).collect()
}

fn percent(cases: impl Iterator<Item = bool>) -> f64 {
    let (hits, all) = cases.fold((0, 0), |(hits, all), is_hit| (hits + u32::from(is_hit), all + 1));
    100.0 * f64::from(hits) / f64::from(all)
}
