//! The assistant's choice between an answer, an offer and a person. The engine decides when it may
//! speak, in `automation/reactions/assistant.rs` of `frontdesk-conversation`.
//!
//! A turn has no state besides the request's `Transcript`, so any courier can compose it. The role
//! `assistant` classifies the latest message and matches its questions, and `dialogue` plans a
//! reply from that without a chat model. Even after a click on an offer, the same questions are
//! matched again, to find the section and the questions that remain. With a chat model,
//! `model_turn` checks each of the model's steps.

mod dialogue;
#[cfg(test)]
mod dialogue_tests;
mod follow_up;
mod function_words;
mod message_class;
mod model_turn;
mod question_text;
#[cfg(test)]
mod tests;
mod transcript;
mod wish;
mod word_guard;

pub use dialogue::{
    ArticlePassage, DialoguePlan, DialogueQuestions, MatchedTexts, join_reply_parts,
};
pub use message_class::{MessageClass, MessageReading};
pub use model_turn::{ModelAnswerPart, ModelDecision, ModelTurn, is_model_step};
pub use question_text::{has_negation, is_topic_word, list_content_stems, split_clauses};
pub use transcript::{ActionLine, AssistantLine, Transcript, TranscriptLine};
pub use wish::{find_repeated_look_up, may_start_action, remove_codes, split_wishes};
pub use word_guard::{has_only_links_of, has_only_numbers_of, is_backed_by_source};

use crate::knowledge::article_matcher::{
    ArticleMatch, MIN_OFFER_CONFIDENCE, SURE_CONFIDENCE, cut_matched_text,
};
use crate::knowledge::articles::{Article, ArticleText};
use frontdesk_conversation::content::text::fold_words;
use std::collections::BTreeSet;

const MAX_MENU_ARTICLES: usize = 3;
/// An article is close to the best if it has at least this share of its confidence.
const CLOSE_SHARE: f32 = 0.25;
/// For all articles of a menu together.
const MIN_MENU_CONFIDENCE: f32 = 0.7;

#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum AssistantOutcome {
    Answer,
    Offer,
    HandOver,
}

/// Decides whether a site's assistant may answer in the team's name. A wrong answer harms the
/// customer, and a higher threshold does not prevent it, so the default is to offer articles.
#[derive(Debug, Clone, Copy, Default)]
pub struct AnswerPolicy {
    /// The weakest match that the site's sorted questions have shown to be good enough, if any.
    pub threshold: Option<ArticleMatch>,
    /// The owner has chosen answers all the same.
    pub answers_without_proof: bool,
}

impl AnswerPolicy {
    fn gives_answers(self) -> bool {
        self.threshold.is_some() || self.answers_without_proof
    }

    fn allows_answer(self, best: &ArticleMatch) -> bool {
        match self.threshold {
            // A test with the embedding model shows nothing about letters alone, nor the reverse.
            Some(least) if least.uses_embeddings == best.uses_embeddings => {
                best.confidence >= least.confidence.max(MIN_OFFER_CONFIDENCE)
            }
            _ => self.answers_without_proof && best.confidence >= SURE_CONFIDENCE,
        }
    }
}

impl AssistantOutcome {
    pub fn of_matches(matches: &[ArticleMatch], policy: AnswerPolicy) -> Self {
        let Some(best) = matches.first() else { return Self::HandOver };
        if policy.allows_answer(best) {
            Self::Answer
        } else if close_matches(matches).is_empty() {
            Self::HandOver
        } else {
            Self::Offer
        }
    }
}

/// The articles of a menu: the best, and those that are close to it. There are none unless one of
/// them is likely to be right, because a customer prefers a person to a menu of weak guesses.
pub fn close_matches(matches: &[ArticleMatch]) -> &[ArticleMatch] {
    let best = matches.first().map_or(0.0, |best| best.confidence);
    let least = (CLOSE_SHARE * best).max(MIN_OFFER_CONFIDENCE);
    let count = matches.iter().take(MAX_MENU_ARTICLES).take_while(|one| one.confidence >= least);
    let close = &matches[..count.count()];

    let together: f32 = close.iter().map(|one| one.confidence).sum();
    if together >= MIN_MENU_CONFIDENCE { close } else { &[] }
}

/// The conversation's language, unless the question is much more like another translation. A page
/// tells only its own language, and most emails tell none.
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
