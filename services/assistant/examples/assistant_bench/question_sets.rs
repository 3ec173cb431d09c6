//! Reads the sets of questions: Frontdesk's own, and those in the folder that the caller names.

use crate::bench_site::write_article;
use crate::read_json_lines;
use frontdesk_desk_core::knowledge::articles::Article;
use serde::Deserialize;
use std::path::{Path, PathBuf};

const OWN_SETS: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/benchmarks/assistant/questions");
/// Few teams write more for an article. A set with rivals keeps all, because they had all.
const MAX_EXAMPLES: usize = 10;
/// XQuAD has five passages of each of its articles, one after the other.
const XQUAD_PASSAGES: usize = 5;

#[derive(Deserialize)]
pub(crate) struct AnswerLine {
    id: String,
    title: String,
    #[serde(default)]
    pub(crate) body: String,
    #[serde(default)]
    pub(crate) examples: Vec<String>,
    #[serde(default)]
    pub(crate) short_answer: String,
}

#[derive(Clone, Deserialize)]
pub(crate) struct QuestionLine {
    pub(crate) text: String,
    /// The id of the right article.
    pub(crate) answer: Option<String>,
    /// Words of that article which a right reply contains. Without them, all its passages count.
    #[serde(default)]
    pub(crate) passage: String,
}

#[derive(Deserialize)]
pub(crate) struct XquadLine {
    pub(crate) text: String,
    pub(crate) questions: Vec<String>,
}

/// The optional parts of an article that a site has filled in.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum ArticleExtra {
    Nothing,
    Examples,
    ShortAnswer,
}

pub(crate) struct QuestionSet {
    pub(crate) name: String,
    pub(crate) answers: Vec<AnswerLine>,
    pub(crate) questions: Vec<QuestionLine>,
    /// The file with the answers that other products gave.
    pub(crate) rivals: Option<PathBuf>,
}

impl QuestionSet {
    pub(crate) fn write_articles(&self, extra: ArticleExtra) -> Vec<Article> {
        let max_examples = if self.rivals.is_some() { usize::MAX } else { MAX_EXAMPLES };
        let to_article = |line: &AnswerLine| {
            let mut article = write_article(&line.id, &line.title, &line.body);
            let text = &mut article.texts[0];
            match extra {
                ArticleExtra::Nothing => {}
                ArticleExtra::Examples => {
                    text.examples = line.examples.iter().take(max_examples).cloned().collect();
                }
                ArticleExtra::ShortAnswer => text.short_answer.clone_from(&line.short_answer),
            }
            article
        };
        self.answers.iter().map(to_article).collect()
    }
}

pub(crate) fn read_question_sets(data: Option<&Path>) -> Vec<QuestionSet> {
    let mut sets = read_sets_below(Path::new(OWN_SETS), Path::new(""));
    if let Some(data) = data {
        sets.extend(read_sets_below(data, Path::new("")));
        if data.join("xquad").exists() {
            sets.extend(["en", "de", "zh"].map(|language| read_xquad(data, language)));
        }
    }
    sets
}

fn read_sets_below(root: &Path, folder: &Path) -> Vec<QuestionSet> {
    let path = root.join(folder);
    if path.join("answers.jsonl").exists() {
        return vec![QuestionSet {
            name: folder.display().to_string(),
            answers: read_json_lines(&path.join("answers.jsonl")),
            questions: read_json_lines(&path.join("questions.jsonl")),
            rivals: Some(path.join("rivals.jsonl")).filter(|file| file.exists()),
        }];
    }

    let entries = path.read_dir().into_iter().flatten().flatten();
    let mut names = Vec::from_iter(entries.map(|entry| entry.file_name()));
    names.sort();
    names.iter().flat_map(|name| read_sets_below(root, &folder.join(name))).collect()
}

/// Makes a help centre with long articles. It lacks every fourth article and the last passage of
/// each, so that some questions have no answer, and some of these are near an article's subject.
fn read_xquad(data: &Path, language: &str) -> QuestionSet {
    let lines: Vec<XquadLine> = read_json_lines(&data.join(format!("xquad/{language}.jsonl")));
    let mut answers = Vec::new();
    let mut questions = Vec::new();
    for (number, passages) in lines.chunks(XQUAD_PASSAGES).enumerate() {
        let id = number.to_string();
        let written = if number % 4 == 3 { 0 } else { XQUAD_PASSAGES - 1 };

        for (place, line) in passages.iter().enumerate() {
            let answer = (place < written).then_some(id.clone());
            let passage = String::from_iter(line.text.trim().chars().take(20));
            questions.extend(line.questions.iter().map(|text| QuestionLine {
                text: text.clone(),
                answer: answer.clone(),
                passage: passage.clone(),
            }));
        }

        let sections = passages.iter().take(written).map(|line| format!("##\n\n{}", line.text));
        let body = Vec::from_iter(sections).join("\n\n");
        if written > 0 {
            let examples = Vec::new();
            let short_answer = String::new();
            answers.push(AnswerLine { id, title: String::new(), body, examples, short_answer });
        }
    }
    QuestionSet { name: format!("xquad/{language}"), answers, questions, rivals: None }
}
