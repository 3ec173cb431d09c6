//! The part of a conversation that the assistant may read: what the customer and the assistant have
//! said and done in this request. It must never hold a note or anything else that the staff wrote.

use frontdesk_conversation::automation::model_usage::ModelUsage;
use frontdesk_conversation::{
    ActionStage, AssistantReply, Event, EventBody, OfferedChoice, QuestionPart,
};
use frontdesk_core::ids::ArticleId;
use frontdesk_core::principal::ParticipantKind;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Transcript {
    /// The conversation's language tag. It may be empty.
    pub language: String,
    /// The oldest first.
    pub lines: Vec<TranscriptLine>,
    pub model_usage: ModelUsage,
    /// An action's form has asked for a value.
    pub awaits_argument: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TranscriptLine {
    /// All that the customer has written in a row.
    Customer(String),
    /// The customer has pressed a button, or typed its number.
    Choice(OfferedChoice),
    Assistant(AssistantLine),
    Action(ActionLine),
}

/// An action that has ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ActionLine {
    pub action: String,
    /// JSON.
    pub arguments: String,
    /// The name of an `ActionEnd`, such as `done`, `rejected` or `declined`.
    pub state: String,
    /// The shop's JSON, or the error.
    pub result: String,
}

/// All messages of one reply.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AssistantLine {
    pub text: String,
    pub answered: Vec<ArticleId>,
    pub offered: Vec<ArticleId>,
}

impl TranscriptLine {
    fn as_assistant(&self) -> Option<&AssistantLine> {
        match self {
            Self::Assistant(line) => Some(line),
            _ => None,
        }
    }
}

impl AssistantLine {
    fn names_article(&self) -> bool {
        !self.answered.is_empty() || !self.offered.is_empty()
    }
}

impl Transcript {
    pub fn new(language: &str) -> Self {
        Self { language: language.into(), ..Self::default() }
    }

    pub fn push_customer_text(&mut self, text: &str) {
        match self.lines.last_mut() {
            Some(TranscriptLine::Customer(earlier)) => append_line(earlier, text),
            _ => self.lines.push(TranscriptLine::Customer(text.into())),
        }
    }

    pub fn push_event(&mut self, event: &Event) {
        match &event.body {
            EventBody::AssistantReplied(reply) => {
                self.lines.push(TranscriptLine::Assistant(AssistantLine {
                    text: String::new(),
                    answered: reply.answered_articles.clone(),
                    offered: reply.offered_articles.clone(),
                }));
            }
            EventBody::ActionEnded(ended) => {
                self.awaits_argument = false;
                self.lines.push(TranscriptLine::Action(ActionLine {
                    action: ended.action.to_string(),
                    arguments: ended.arguments.clone(),
                    state: <&str>::from(ended.end).into(),
                    result: ended.result.clone(),
                }));
            }
            EventBody::ActionAdvanced { action } => {
                self.awaits_argument =
                    action.as_ref().is_some_and(|action| action.stage() == ActionStage::Asking)
            }
            EventBody::ModelStepTaken(step) => self.model_usage += step.usage,
            EventBody::Message { text, .. } if event.by.is_assistant() => {
                self.push_assistant_text(text)
            }
            EventBody::Message { text, question, origin, .. }
                if event.by.kind == ParticipantKind::Visitor =>
            {
                if let Some(QuestionPart::Answer(answer)) = question.as_deref()
                    && !self.awaits_argument
                {
                    let choice = answer
                        .choice()
                        .map(|value| OfferedChoice { value: value.into(), label: text.clone() });
                    return self.lines.extend(choice.map(TranscriptLine::Choice));
                }
                if let Some(subject) =
                    origin.as_ref().and_then(|origin| origin.email.find_subject())
                {
                    self.push_customer_text(subject);
                }
                self.push_customer_text(text);
            }
            _ => {}
        }
    }

    fn push_assistant_text(&mut self, text: &str) {
        if let Some(TranscriptLine::Assistant(line)) = self.lines.last_mut() {
            return append_line(&mut line.text, text);
        }
        let line = AssistantLine { text: text.into(), ..AssistantLine::default() };
        self.lines.push(TranscriptLine::Assistant(line));
    }

    /// The newest first.
    pub fn customer_texts(&self) -> impl Iterator<Item = &str> {
        self.lines.iter().rev().filter_map(|line| match line {
            TranscriptLine::Customer(text) => Some(text.as_str()),
            _ => None,
        })
    }

    /// Empty if the customer has written nothing.
    pub fn latest_customer_text(&self) -> &str {
        self.customer_texts().next().unwrap_or_default()
    }

    /// The newest first.
    pub(super) fn assistant_lines(&self) -> impl Iterator<Item = &AssistantLine> {
        self.lines.iter().rev().filter_map(TranscriptLine::as_assistant)
    }

    pub(super) fn ends_with_customer_text(&self) -> bool {
        matches!(self.lines.last(), Some(TranscriptLine::Customer(_)))
    }

    fn asks_if_solved(&self, line: &AssistantLine) -> bool {
        let prompt = AssistantReply::AskIfSolved.plain_text(&self.language);
        line.text.lines().any(|text| text == prompt)
    }

    pub(super) fn has_asked_if_solved(&self) -> bool {
        self.assistant_lines().next().is_some_and(|last| self.asks_if_solved(last))
    }

    /// The article of a complete offer, which has no button because the customer has read it.
    pub(super) fn shown_article(&self, line: &AssistantLine) -> Option<ArticleId> {
        if self.asks_if_solved(line) { line.offered.first().copied() } else { None }
    }

    pub(super) fn has_answered_from(&self, article: ArticleId) -> bool {
        self.assistant_lines().any(|line| line.answered.contains(&article))
    }

    /// An answer from an action's result names no article, but it asks whether it has helped.
    pub(super) fn has_given_answer(&self) -> bool {
        self.has_asked_if_solved() || self.assistant_lines().any(|line| !line.answered.is_empty())
    }

    /// The articles whose buttons the customer can press now.
    pub(super) fn open_offer(&self) -> &[ArticleId] {
        match self.assistant_lines().next() {
            Some(last) if !self.asks_if_solved(last) => &last.offered,
            _ => &[],
        }
    }

    /// The article of the last answer or complete offer, unless a menu has followed it.
    pub(super) fn topic_article(&self) -> Option<ArticleId> {
        let last = self.assistant_lines().find(|line| line.names_article())?;
        self.shown_article(last).or(last.answered.last().copied())
    }

    /// Each text of the customer with the lines up to the next one, the newest first.
    fn exchanges(&self) -> impl Iterator<Item = &[TranscriptLine]> {
        self.lines.chunk_by(|_, next| !matches!(next, TranscriptLine::Customer(_))).rev()
    }

    pub(super) fn answered_since_question(&self) -> Vec<ArticleId> {
        let lines = self.exchanges().take(1).flatten().filter_map(TranscriptLine::as_assistant);
        lines.flat_map(|line| &line.answered).copied().collect()
    }

    /// The texts before the latest one that led to an article, the newest first.
    pub(super) fn served_questions(&self) -> impl Iterator<Item = &str> {
        self.exchanges().skip(1).filter_map(|lines| {
            let TranscriptLine::Customer(text) = lines.first()? else { return None };
            let mut replies = lines.iter().filter_map(TranscriptLine::as_assistant);
            replies.any(AssistantLine::names_article).then_some(text.as_str())
        })
    }

    /// The offered article that the customer has just chosen.
    pub fn chosen_article(&self) -> Option<ArticleId> {
        match self.lines.last()? {
            TranscriptLine::Choice(choice) => choice.value.parse().ok(),
            _ => None,
        }
    }
}

fn append_line(text: &mut String, line: &str) {
    if !text.is_empty() {
        text.push('\n');
    }
    text.push_str(line);
}
