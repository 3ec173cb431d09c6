//! A chat model's decision in one step, after the checks have accepted it.

use crate::knowledge::article_matcher::FoundSection;
use crate::knowledge::assistant::TranscriptLine;
use serde_json::Value;

/// A step that has passed the checks.
#[derive(Debug, Clone, PartialEq)]
pub enum ModelDecision {
    /// One part for each cited section, or a single part without one.
    Answer(Vec<ModelAnswerPart>),
    /// Plain text.
    Ask(String),
    Search(String),
    /// The action's own checks and the customer's confirmation still follow.
    Act {
        action: String,
        arguments: Value,
    },
    /// With a reason that only the staff may read.
    Person(String),
    Done,
}

impl ModelDecision {
    pub(super) fn repeats(&self, line: &TranscriptLine) -> bool {
        let compact = |json: &str| json.replace(char::is_whitespace, "").to_lowercase();
        match (self, line) {
            (Self::Answer(parts), TranscriptLine::Assistant(said)) => {
                parts.iter().all(|part| said.text.contains(&part.markdown))
            }
            (Self::Act { action, arguments }, TranscriptLine::Action(call)) => {
                call.state == "done"
                    && call.action == *action
                    && compact(&call.arguments) == compact(&arguments.to_string())
            }
            _ => false,
        }
    }

    pub fn step_name(&self) -> &'static str {
        match self {
            Self::Answer(_) => "answer",
            Self::Ask(_) => "ask",
            Self::Search(_) => "search",
            Self::Act { .. } => "act",
            Self::Person(_) => "person",
            Self::Done => "done",
        }
    }
}

#[derive(Debug, Clone, PartialEq)]
pub struct ModelAnswerPart {
    pub markdown: String,
    pub source: Option<FoundSection>,
}
