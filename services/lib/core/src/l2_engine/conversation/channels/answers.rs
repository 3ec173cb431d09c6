//! Reads a received message as the answer to the open question. An answer leaves a resolved
//! conversation resolved, so it must never hide a further wish.

use super::ReceivedMessage;
use crate::conversation::intent::split_rating;
use crate::conversation::{BUTTON_KEY, Conversation, EventBody, is_messenger};
use crate::ids::Seq;
use crate::rules::{AnswerInput, QuestionKind};

const MIN_PHONE_DIGITS: usize = 5;

impl Conversation {
    /// `None` if the message does not fit the question.
    pub(super) fn events_for_received_answer(
        &self,
        received: &ReceivedMessage,
    ) -> Option<Vec<EventBody>> {
        let input = match received.origin.data.get(BUTTON_KEY) {
            Some(button) => {
                let (seq, value) = button.split_once(' ')?;
                let ask_seq = Seq::new(seq.parse().ok()?);
                AnswerInput { ask_seq, value: value.into(), comment: "".into() }
            }
            None => self.read_typed_answer(received)?,
        };
        let bodies = self.events_for_answer(&received.client_msg_id, &input).ok()?;

        let has_wish = self.has_wish_beside_rating(&input.comment, &received.origin);
        Some(self.reopen_for_wish(bodies, has_wish))
    }

    fn read_typed_answer(&self, received: &ReceivedMessage) -> Option<AnswerInput> {
        let (ask_seq, ask) = self.open_question().filter(|_| received.attachments.is_empty())?;
        let is_latest = self.channel_state.as_ref().is_some_and(|s| s.last_message == ask_seq);
        let text = received.text.trim();
        let value = match ask.kind {
            _ if !is_latest && !self.is_resolved() => return None,
            QuestionKind::Stars | QuestionKind::Score => {
                let most = if ask.kind == QuestionKind::Stars { 5 } else { 10 };
                let (number, comment) = split_rating(text, most)?;
                return Some(AnswerInput {
                    ask_seq,
                    value: number.to_string().into(),
                    comment: comment.into(),
                });
            }
            _ if !is_messenger(&received.origin.channel) => return None,
            QuestionKind::Choice => &*ask.find_typed_choice(text)?.value,
            QuestionKind::Email => text,
            _ if self.is_resolved() => return None,
            QuestionKind::Phone if text.matches(char::is_numeric).count() < MIN_PHONE_DIGITS => {
                return None;
            }
            QuestionKind::Phone | QuestionKind::Text | QuestionKind::Code => text,
        };
        Some(AnswerInput { ask_seq, value: value.trim().into(), comment: "".into() })
    }
}
