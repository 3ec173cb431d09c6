//! Trims what people write into an article, and checks its limits.

use super::{Article, ArticleText, MAX_ANSWER_BYTES};
use frontdesk_conversation::content::text::fold_words;
use frontdesk_core::ids::slug_problem;
use frontdesk_core::problem::Problem;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::{problem, size_limits};

const MAX_LINE_BYTES: usize = size_limits::ARTICLE_LINE.max;
const MAX_LIST_LINES: usize = size_limits::ARTICLE_LIST.max;
pub const MAX_BODY_BYTES: usize = size_limits::ARTICLE_BODY.max;
/// 20 × (100 KB of body + 50 KB of examples) fit into a message of 4 MiB.
const MAX_LANGUAGES: usize = size_limits::ARTICLE_LANGUAGES.max;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field} {reason}")]
pub struct ArticleProblem {
    pub field: &'static str,
    pub reason: Problem,
}

type Checked = Result<(), ArticleProblem>;

impl Article {
    /// For an import, which must not lose an article to one field. Returns the shortened fields.
    pub fn cut_to_limits(&mut self) -> Vec<&'static str> {
        let count = self.texts.len();
        let mut languages = std::collections::BTreeSet::new();
        self.texts.retain(|text| languages.insert(text.language.clone()));
        self.texts.truncate(MAX_LANGUAGES);

        let mut shortened = Vec::from_iter((self.texts.len() < count).then_some("texts"));
        for text in &mut self.texts {
            for (field, value, max_bytes) in [
                ("title", &mut text.title, MAX_LINE_BYTES),
                ("category", &mut text.category, MAX_LINE_BYTES),
                ("body", &mut text.body, MAX_BODY_BYTES),
                ("short_answer", &mut text.short_answer, MAX_ANSWER_BYTES),
            ] {
                let kept = Shortened::to_bytes(value, max_bytes).or_tell(|_| shortened.push(field));
                *value = kept.to_owned();
            }
        }
        shortened
    }

    pub fn trim_and_check(&mut self) -> Checked {
        if let Some(reason) = slug_problem(&self.slug) {
            return reject("slug", problem::invalid_slug(reason));
        }

        trim_list("pages", &mut self.pages)?;
        if !(1..=MAX_LANGUAGES).contains(&self.texts.len()) {
            let reason = format!("must have 1 to {MAX_LANGUAGES} languages");
            return reject("texts", Problem::without_code(reason));
        }

        let mut languages = std::collections::BTreeSet::new();
        for text in &mut self.texts {
            if !languages.insert(text.language.clone()) {
                let reason = format!("has the language {} twice", text.language);
                return reject("texts", Problem::without_code(reason));
            }
            if let Err(ArticleProblem { field, reason }) = trim_article_text(text) {
                let text = format!("{reason} (language {})", text.language);
                return reject(field, Problem { text, ..reason });
            }
        }
        Ok(())
    }
}

/// Empty for a name without Latin letters and digits. It leaves room for a suffix of 9 bytes.
pub fn make_slug(name: &str) -> String {
    let folded = fold_words(name).replace(|c: char| !c.is_ascii_alphanumeric(), " ");
    Shortened::to_bytes(&folded, 55).preview().split_whitespace().collect::<Vec<_>>().join("-")
}

fn trim_article_text(text: &mut ArticleText) -> Checked {
    trim_line("title", &mut text.title)?;
    trim_line("category", &mut text.category)?;
    trim_list("examples", &mut text.examples)?;
    trim_text("body", &mut text.body, MAX_BODY_BYTES)?;
    trim_text("short_answer", &mut text.short_answer, MAX_ANSWER_BYTES)?;
    if text.title.is_empty() { reject("title", problem::empty_text()) } else { Ok(()) }
}

fn trim_list(field: &'static str, lines: &mut Vec<String>) -> Checked {
    lines.retain(|line| !line.trim().is_empty());
    if lines.len() > MAX_LIST_LINES {
        return reject(field, problem::too_many_lines(MAX_LIST_LINES));
    }
    lines.iter_mut().try_for_each(|line| trim_line(field, line))
}

fn trim_line(field: &'static str, line: &mut String) -> Checked {
    *line = line.trim().replace('\n', " ");
    trim_text(field, line, MAX_LINE_BYTES)
}

fn trim_text(field: &'static str, text: &mut String, max_bytes: usize) -> Checked {
    text.retain(|c| !c.is_control() || c == '\n' || c == '\t');
    // Spaces at the start make a block of code.
    *text = text.trim_start_matches('\n').trim_end().to_owned();
    if text.len() > max_bytes {
        return reject(field, problem::long_text(max_bytes));
    }
    Ok(())
}

fn reject(field: &'static str, reason: Problem) -> Checked {
    Err(ArticleProblem { field, reason })
}
