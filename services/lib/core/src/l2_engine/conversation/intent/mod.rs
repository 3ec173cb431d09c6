//! Decides what a customer's message wants. The verdict is stored with the message, so a replay
//! never depends on its text. In doubt a message is a question, and reaches a person.

mod phrases;
mod ratings;
mod wording;

pub(super) use ratings::split_rating;
pub(super) use wording::classify_text;

use super::email_facts::{FOLDS_NEW_WORDS, RESTORED, SUBJECT};
use super::{BUTTON_KEY, Conversation, EventBody, MessageOrigin, Outcome, is_messenger};
use crate::text::fold_words;
use phrases::REPLY_SUBJECTS;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum MessageIntent {
    /// Anything that may need an answer. Messages of the staff and of rules have this value too.
    #[default]
    Question,
    /// A hello before the first question of a request.
    Greeting,
    Thanks,
    /// A friendly emoji.
    Reaction,
    /// The answer to a survey, without a further wish.
    Rating,
    OutOfOffice,
}

impl MessageIntent {
    /// An aside is shown, but it begins no request and changes nobody's turn.
    pub fn is_aside(self) -> bool {
        !matches!(self, Self::Question | Self::Greeting)
    }
}

impl Conversation {
    /// The verdict on a message of the customer that is not yet applied. After the first question,
    /// the text of a live message is not read.
    pub(super) fn read_intent(&self, message: &EventBody) -> MessageIntent {
        let EventBody::Message { text, attachments, question, origin, intent, .. } = message else {
            return MessageIntent::Question;
        };
        if question.is_some() || !attachments.is_empty() {
            return *intent;
        }

        if self.request.is_before_first_question() && !self.is_resolved() {
            // Nobody sends an email or a form only to greet.
            let is_chat = origin.as_ref().is_none_or(|origin| is_messenger(&origin.channel));
            let is_greeting = is_chat && classify_text(text, &[]) == MessageIntent::Greeting;
            return if is_greeting { MessageIntent::Greeting } else { MessageIntent::Question };
        }
        origin
            .as_ref()
            .map_or(MessageIntent::Question, |origin| self.read_received_text(text, origin))
    }

    fn read_received_text(&self, text: &str, origin: &MessageOrigin) -> MessageIntent {
        if !origin.fact(RESTORED).is_empty() {
            return MessageIntent::Question;
        }

        // "OK, thanks" may be consent to something that the team still has to do.
        let is_settled = self
            .request
            .outcome()
            .is_some_and(|outcome| !matches!(outcome, Outcome::Missed | Outcome::Unconfirmed))
            && !self.latest_messages.has_staff_asked();
        let intent = self.classify_signed_text(text);
        match intent.is_aside() && is_settled && !origin.may_hide_wish() {
            true => intent,
            false => MessageIntent::Question,
        }
    }

    pub(super) fn has_wish_beside_rating(&self, comment: &str, origin: &MessageOrigin) -> bool {
        // A typed number may answer the agent's "How many?" instead of the survey.
        let may_answer_staff =
            self.latest_messages.has_staff_asked() && origin.fact(BUTTON_KEY).is_empty();
        may_answer_staff || origin.may_hide_wish() || self.is_wish_in_comment(comment)
    }

    pub(super) fn is_wish_in_comment(&self, comment: &str) -> bool {
        !comment.trim().is_empty() && !self.classify_signed_text(comment).is_aside()
    }

    fn classify_signed_text(&self, text: &str) -> MessageIntent {
        let agent = self.assignment.last_agent().map_or("", |agent| &agent.name);
        classify_text(text, &[&*self.visitor.name, agent])
    }
}

impl MessageOrigin {
    fn has_reply_subject(&self) -> bool {
        let subject = fold_words(self.fact(SUBJECT));
        let Some((title, _)) = subject.split_once(':') else { return false };
        REPLY_SUBJECTS.split(',').any(|known| fold_words(known.trim()) == title.trim())
    }

    /// An email may ask for something in a subject of its own, below its signature, or inside a quotation.
    fn may_hide_wish(&self) -> bool {
        !self.fact(SUBJECT).is_empty() && !self.has_reply_subject()
            || !self.fact(FOLDS_NEW_WORDS).is_empty()
    }
}
