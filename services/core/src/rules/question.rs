//! The questions that a site has configured.

use super::action::RuleAction;
use crate::conversation::LocalizedText;
use crate::ids::QuestionId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The name of the choice "Talk to a person", which Frontdesk adds.
pub const PERSON_CHOICE: &str = "person";
/// The name of the choice that fulfils the condition `agreed`.
pub const AGREEING_CHOICE: &str = "yes";

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", expecting = "a kind of question, such as choice")]
pub enum QuestionKind {
    Choice,
    Text,
    /// The answer becomes the contact, as does that of `Phone`.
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

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    pub name: QuestionId,
    pub kind: QuestionKind,
    pub text: LocalizedText,
    /// Only for `QuestionKind::Choice`.
    pub choices: Vec<QuestionChoice>,
    /// Carried out after the answer. Only for the other kinds.
    pub actions: Vec<RuleAction>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuestionChoice {
    /// Unique within the question.
    pub name: Arc<str>,
    pub label: LocalizedText,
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
