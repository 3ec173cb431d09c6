//! The assistant's settings, and its choice between an answer, an offer and a person.
//! `conversation/assistant.rs` decides when it may speak.

mod look_up;
#[cfg(test)]
mod tests;
pub(crate) mod texts;
mod wording;

pub use look_up::{ProvenIdentity, fill_look_up_template};
pub use texts::asks_for_person;
pub use wording::{AnswerWording, is_backed_by_source};

use crate::articles::{Article, ArticleText};
use crate::ids::{ArticleId, QueueId};
use crate::matcher::{ArticleMatch, MIN_OFFER_CONFIDENCE, cut_matched_text};
use crate::messages::escape_markdown;
use crate::site::schema::Format;
use crate::text::fold_words;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Assistant")]
pub struct AssistantSettings {
    /// The assistant replies to new conversations before they reach the team.
    pub enabled: bool,
    /// The name that customers see. "Assistant" in their language if absent.
    #[schemars(transform = Format::DisplayName)]
    pub name: Option<String>,
    /// The queues whose conversations it takes. All queues if absent.
    #[schemars(length(max = 256), extend("uniqueItems" = true))]
    pub queues: Vec<QueueId>,
    /// Mails and forms go straight to the team.
    pub chat_only: bool,
    /// The share of right answers, in per cent, that the site's sorted questions must show before
    /// the assistant answers outright. Until then it only offers articles.
    #[schemars(range(min = 50, max = 99))]
    pub precision: u8,
    /// The chat model may use its own words. It can then say things that the team never wrote.
    pub free_wording: bool,
}

impl AssistantSettings {
    pub fn serves_queue(&self, queue: &QueueId) -> bool {
        self.enabled && (self.queues.is_empty() || self.queues.contains(queue))
    }
}

impl Default for AssistantSettings {
    fn default() -> Self {
        Self {
            enabled: false,
            name: None,
            queues: Vec::new(),
            chat_only: false,
            precision: 95,
            free_wording: false,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum AssistantOutcome {
    Answer,
    Offer,
    HandOver,
}

impl AssistantOutcome {
    /// `threshold` is `None` until the site has earned one.
    pub fn of_matches(matches: &[ArticleMatch], threshold: Option<ArticleMatch>) -> Self {
        let is_comparable = |least: &ArticleMatch| {
            matches.iter().all(|m| m.uses_embeddings == least.uses_embeddings)
        };
        let threshold = threshold.filter(is_comparable).map(|least| least.confidence);
        let reaches = |least: f32| matches.first().is_some_and(|best| best.confidence >= least);
        match (reaches(MIN_OFFER_CONFIDENCE), threshold.is_some_and(reaches)) {
            (false, _) => Self::HandOver,
            (true, false) => Self::Offer,
            (true, true) => Self::Answer,
        }
    }
}

/// A proposal. The conversation drops it if the assistant's turn has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AssistantReply {
    Answer {
        /// Markdown.
        text: String,
        source: CitedArticle,
        /// A model or a look-up has failed, so the text may not be enough.
        needs_person: bool,
    },
    Offer(Vec<CitedArticle>),
    /// The customer has only said hello.
    AskForQuestion,
    HandOver,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CitedArticle {
    pub id: ArticleId,
    pub title: String,
    pub url: String,
}

impl CitedArticle {
    pub(crate) fn markdown_link(&self) -> String {
        format!("[{}]({})", escape_markdown(&self.title), self.url)
    }
}

pub fn is_only_hello(text: &str) -> bool {
    texts::is_one_of(text, texts::HELLOS)
}

/// The conversation's language, unless the question is much more like another translation. A page
/// tells only its own language, and most mails tell none.
pub fn choose_answer_language<'a>(article: &'a Article, question: &str, own: &'a str) -> &'a str {
    // A short word, or two Chinese characters.
    const RUN_BYTES: usize = 5;
    let question = fold_words(cut_matched_text(question));
    let likeness = |text: &ArticleText| {
        let words = [text.title.as_str(), text.chat_answer(), &text.examples.join(" ")].join(" ");
        let words = fold_words(&words);
        let runs: BTreeSet<_> = words.as_bytes().windows(RUN_BYTES).collect();
        question.as_bytes().windows(RUN_BYTES).filter(|run| runs.contains(run)).count()
    };
    let needed = 2 * article.public_text(own).map_or(0, likeness) + 2;
    let best = article.public_texts().map(|text| (likeness(text), text.language.as_str())).max();
    best.filter(|(runs, _)| *runs >= needed).map_or(own, |(_, language)| language)
}
