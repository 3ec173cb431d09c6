//! Messages that ask a question, and messages that answer one. At most one question is open. Both
//! kinds of messages have a text that a client without questions can show.

use super::rule_actions::ActionSource;
use super::rule_reaction::RuleReaction;
use crate::conversation::command::CommandError;
use crate::conversation::event::{ContactDetails, EventBody};
use crate::conversation::input_checks::check_contact_details;
use crate::conversation::state::{Conversation, ConversationPhase};
use crate::ids::{ClientMsgId, QuestionId};
use crate::protocol_limits::{MAX_ANSWER_BYTES, MAX_CODE_BYTES, MAX_RATING_COMMENT_BYTES};
use crate::rules::{
    AnswerInput, GivenAnswer, PERSON_CHOICE, Question, QuestionKind, RuleAction, TALK_TO_A_PERSON,
    built_in_text,
};
use crate::text::fold_words;
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum QuestionPart {
    Ask(AskedQuestion),
    Answer(GivenAnswer),
}

/// A question in the visitor's language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AskedQuestion {
    pub question: QuestionId,
    pub kind: QuestionKind,
    pub prompt: Arc<str>,
    pub choices: Vec<OfferedChoice>,
    /// The conversation is in the quick replies, and not yet in its queue.
    pub before_queue: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfferedChoice {
    pub value: Arc<str>,
    pub label: Arc<str>,
}

impl QuestionPart {
    /// Whether the message is a click on a choice. It needs no reply.
    pub fn is_clicked_answer(&self) -> bool {
        matches!(self, Self::Answer(answer) if answer.kind == QuestionKind::Choice)
    }

    /// Ratings and scores remain for the statistics.
    pub(in crate::l2_engine::conversation) fn erase_texts(&mut self) {
        match self {
            Self::Ask(ask) => (ask.prompt, ask.choices) = (Arc::from(""), Vec::new()),
            Self::Answer(answer) => {
                answer.input.comment = Arc::from("");
                if !answer.kind.is_survey() {
                    answer.input.value = Arc::from("");
                }
            }
        }
    }
}

impl EventBody {
    pub fn asked_question(&self) -> Option<&AskedQuestion> {
        let Self::Message { question, .. } = self else { return None };
        let QuestionPart::Ask(ask) = question.as_deref()? else { return None };
        Some(ask)
    }
}

impl AskedQuestion {
    /// The prompt, followed by the numbered choices.
    pub(in crate::l2_engine::conversation) fn plain_text(&self) -> Arc<str> {
        if self.kind != QuestionKind::Choice {
            return self.prompt.clone();
        }
        let choices = self.choices.iter().zip(1..).map(|(c, n)| format!("{n}. {}", c.label));
        let lines: Vec<String> = std::iter::once(self.prompt.to_string()).chain(choices).collect();
        lines.join("\n").into()
    }

    pub(in crate::l2_engine::conversation) fn find_typed_choice(
        &self,
        text: &str,
    ) -> Option<&OfferedChoice> {
        let text = text.trim();
        let find_folded = || {
            let folded = fold_words(text);
            self.choices.iter().find(|choice| fold_words(&choice.label) == folded)
        };
        // The exact label comes first, because it may be a number.
        let exact = self.choices.iter().find(|choice| choice.label.trim() == text);
        let numbered = text.parse::<usize>().ok().and_then(|n| self.choices.get(n.checked_sub(1)?));
        exact
            .or(numbered)
            .or_else(find_folded)
            .filter(|choice| !self.needs_button_for(&choice.value))
    }

    /// A question with a field may also have the button "Talk to a person".
    fn kind_of_answer(&self, value: &str) -> QuestionKind {
        let is_choice = self.choices.iter().any(|choice| &*choice.value == value);
        if is_choice { QuestionKind::Choice } else { self.kind }
    }

    /// Checks the answer, and returns it as a text.
    fn answer_text(&self, input: &AnswerInput) -> Result<Arc<str>, CommandError> {
        let AnswerInput { value, comment, .. } = input;
        if comment.len() > MAX_RATING_COMMENT_BYTES {
            return Err(CommandError::Invalid("the comment is too long"));
        }
        if !comment.is_empty() && !self.kind.is_survey() {
            return Err(CommandError::Invalid("only ratings and scores can have a comment"));
        }

        let number_text = |range: RangeInclusive<u8>| {
            let most = *range.end();
            let mut numbers = range;
            let number = numbers.find(|number| number.to_string() == **value)?;
            Some(Arc::<str>::from(format!("{number}/{most} {comment}").trim_end()))
        };
        let is_written = !value.trim().is_empty() && value.len() <= MAX_ANSWER_BYTES;
        let is_code = value.len() <= MAX_CODE_BYTES && !value.contains(char::is_whitespace);
        let text = match self.kind_of_answer(value) {
            QuestionKind::Choice => {
                self.choices.iter().find(|c| c.value == *value).map(|c| c.label.clone())
            }
            QuestionKind::Stars => number_text(1..=5),
            QuestionKind::Score => number_text(0..=10),
            QuestionKind::Code => (is_written && is_code).then(|| value.clone()),
            QuestionKind::Text | QuestionKind::Email | QuestionKind::Phone => {
                is_written.then(|| value.clone())
            }
        };
        text.ok_or(CommandError::Invalid("the answer does not fit the question"))
    }
}

impl RuleReaction<'_> {
    /// A question is still asked if an agent wants it, or if an action or a rule needs its answer.
    pub(super) fn is_answer_known(&self, question: &Question, source: ActionSource<'_>) -> bool {
        let conversation = &*self.conversation;
        let is_known = match question.kind {
            QuestionKind::Email => conversation.visitor_address().is_some(),
            QuestionKind::Phone => {
                conversation.correspondents.contact().is_some_and(|given| !given.phone.is_empty())
            }
            _ => false,
        };

        let mut rules =
            self.engine.into_iter().flat_map(|engine| engine.site_rules().enabled_rules());
        is_known
            && !matches!(source, ActionSource::Macro(_))
            && question.actions.is_empty()
            && !rules.any(|rule| rule.conditions.question.contains(&question.name))
    }
}

impl Conversation {
    /// Whether the action would ask a survey that still waits in the customer's email or messenger.
    pub(super) fn repeats_sent_survey(&self, action: &RuleAction) -> bool {
        self.delivery_for_answer().is_some()
            && self.open_question().is_some_and(|(_, ask)| {
                ask.kind.is_survey() && action.asked_question() == Some(&ask.question)
            })
    }

    fn has_no_agent_yet(&self) -> bool {
        matches!(self.phase, ConversationPhase::Waiting | ConversationPhase::Offered(_))
            || self.phase == ConversationPhase::Inbox && self.assignee().is_none()
    }

    pub(in crate::l2_engine::conversation) fn localize_question(
        &self,
        question: &Question,
        prompt: Arc<str>,
        before_queue: bool,
    ) -> AskedQuestion {
        let own_choices = question.choices.iter().map(|choice| OfferedChoice {
            value: choice.name.clone(),
            label: choice.label.text_for_language(&self.language),
        });
        let offers_person = question.kind == QuestionKind::Choice && self.has_no_agent_yet();
        let person = offers_person.then(|| OfferedChoice {
            value: PERSON_CHOICE.into(),
            label: built_in_text(&TALK_TO_A_PERSON, &self.language),
        });
        let choices = own_choices.chain(person).collect();
        let kind = question.kind;
        let question = question.name.clone();
        AskedQuestion { question, kind, prompt, choices, before_queue }
    }

    /// Reads a plain message as a choice if it is the choice's number or label. With an agent, a
    /// number may mean anything.
    pub(in crate::l2_engine::conversation) fn choice_from_plain_text(
        &self,
        text: &str,
    ) -> Option<AnswerInput> {
        let (ask_seq, ask) = self.open_question().filter(|_| self.has_no_agent_yet())?;
        let choice = ask.find_typed_choice(text)?;
        Some(AnswerInput { ask_seq, value: choice.value.clone(), comment: Arc::from("") })
    }

    pub(in crate::l2_engine::conversation) fn events_for_answer(
        &self,
        client_msg_id: &ClientMsgId,
        input: &AnswerInput,
    ) -> Result<Vec<EventBody>, CommandError> {
        let Some((_, ask)) = self.open_question().filter(|(seq, _)| *seq == input.ask_seq) else {
            return Err(CommandError::InvalidState("the question is not open"));
        };

        let text = ask.answer_text(input)?;
        let answer = GivenAnswer {
            question: ask.question.clone(),
            kind: ask.kind_of_answer(&input.value),
            input: input.clone(),
        };
        let consequence = match ask.kind {
            QuestionKind::Email | QuestionKind::Phone => Some(self.event_for_contact(&answer)?),
            QuestionKind::Stars => answer
                .survey_number()
                .map(|score| EventBody::Rated { score, comment: input.comment.clone() }),
            _ => None,
        };
        let part = Some(QuestionPart::Answer(answer));
        let message = EventBody::text_message(client_msg_id.clone(), text, part);
        Ok(std::iter::once(message).chain(consequence).collect())
    }

    /// Adds the address or number to the contact details that the visitor has provided.
    fn event_for_contact(&self, answer: &GivenAnswer) -> Result<EventBody, CommandError> {
        let mut contact = self.correspondents.contact().cloned().unwrap_or_else(|| {
            ContactDetails { email: Arc::from(""), phone: Arc::from(""), text: Arc::from("") }
        });
        let value = Arc::from(answer.input.value.trim());
        match answer.kind {
            QuestionKind::Email => contact.email = value,
            _ => contact.phone = value,
        }
        check_contact_details(&contact)?;
        Ok(EventBody::ContactProvided(contact))
    }
}
