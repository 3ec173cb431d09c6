//! The questions that a site has configured.

use super::action::{MAX_ACTIONS, RuleAction};
use crate::content::localized_text::LocalizedText;
use frontdesk_core::ids::{QuestionId, Seq};
use frontdesk_core::setting_schema::{Format, MaxBytes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The name of the choice "Talk to a person", which Frontdesk adds.
pub const PERSON_CHOICE: &str = "person";
/// The name of the choice that fulfils the condition `agreed`.
pub const AGREEING_CHOICE: &str = "yes";

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum QuestionKind {
    Choice,
    Text,
    /// The answer becomes the contact, as does that of `phone`.
    Email,
    Phone,
    /// 1–5. The answer becomes the rating.
    Stars,
    /// 0–10, for the Net Promoter Score.
    Score,
    /// One word, such as an order number.
    Code,
}

impl QuestionKind {
    /// Whether the visitor writes the answer, and therefore expects a reply.
    pub const fn has_written_answer(self) -> bool {
        matches!(self, Self::Text | Self::Email | Self::Phone | Self::Code)
    }

    /// Whether the answer is a number with an optional comment.
    pub const fn is_survey(self) -> bool {
        matches!(self, Self::Stars | Self::Score)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Question", extend("x-key" = "name"))]
pub struct Question {
    /// The name by which rules refer to the question.
    pub name: QuestionId,
    /// The kind of answer.
    pub kind: QuestionKind,
    /// The question, by language.
    pub text: LocalizedText,
    /// Only for the kind `choice`. Frontdesk adds the choice `person`.
    #[serde(default)]
    #[schemars(length(max = 10))]
    pub choices: Vec<QuestionChoice>,
    /// The actions after the answer. Not for the kind `choice`.
    #[serde(default, rename = "do")]
    #[schemars(length(max = MAX_ACTIONS))]
    pub actions: Vec<RuleAction>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Choice", extend("x-key" = "name"))]
pub struct QuestionChoice {
    /// The name by which rules refer to the choice.
    #[schemars(transform = Format::Id)]
    pub name: Arc<str>,
    /// The text of the button, by language.
    #[schemars(transform = MaxBytes(120))]
    pub label: LocalizedText,
    /// The actions after the visitor has made this choice.
    #[serde(default, rename = "do")]
    #[schemars(length(max = MAX_ACTIONS))]
    pub actions: Vec<RuleAction>,
}

impl Question {
    /// The actions of the question and of all its choices.
    pub fn all_actions(&self) -> impl Iterator<Item = &RuleAction> {
        self.actions.iter().chain(self.choices.iter().flat_map(|choice| &choice.actions))
    }

    pub fn actions_for_answer(&self, value: &str) -> &[RuleAction] {
        let choice = self.choices.iter().find(|choice| &*choice.name == value);
        choice.map_or(&self.actions, |choice| &choice.actions)
    }
}

/// An answer as the visitor sends it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerInput {
    /// The event with the question.
    pub ask_seq: Seq,
    pub value: Arc<str>,
    /// Only for ratings and scores.
    pub comment: Arc<str>,
}

/// An answer that fits its question.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GivenAnswer {
    pub question: QuestionId,
    pub kind: QuestionKind,
    pub input: AnswerInput,
}

impl GivenAnswer {
    /// The name of the choice, if the question has choices.
    pub fn choice(&self) -> Option<&str> {
        (self.kind == QuestionKind::Choice).then_some(&*self.input.value)
    }

    /// The rating or the score.
    pub fn survey_number(&self) -> Option<u8> {
        self.input.value.parse().ok().filter(|_| self.kind.is_survey())
    }
}
