//! Reads a received message as the answer to the open question. A message that may be a new request
//! must never pass as an answer, because an answer leaves a resolved conversation resolved.

use super::ReceivedMessage;
use crate::conversation::{BUTTON_KEY, Conversation, EventBody, is_messenger};
use crate::ids::Seq;
use crate::rules::{AnswerInput, QuestionKind};

const MIN_PHONE_DIGITS: usize = 5;

impl Conversation {
    /// Whether the customer's second message has ignored the menu that their hello got.
    pub(in crate::l2_engine::conversation) fn has_skipped_menu(&self) -> bool {
        self.is_in_messenger()
            && self.assignee().is_none()
            && self.channel_state.as_ref().is_some_and(|state| state.unanswered_messages == 2)
            && self.open_question().is_some_and(|(_, ask)| ask.kind == QuestionKind::Choice)
    }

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
        self.events_for_answer(&received.client_msg_id, &input).ok()
    }

    fn read_typed_answer(&self, received: &ReceivedMessage) -> Option<AnswerInput> {
        let (ask_seq, ask) = self.open_question().filter(|_| received.attachments.is_empty())?;
        let is_latest = self.channel_state.as_ref().is_some_and(|s| s.last_message == ask_seq);
        let text = received.text.trim();
        let (value, comment) = match ask.kind {
            _ if !is_latest && !self.is_resolved() => return None,
            QuestionKind::Stars | QuestionKind::Score => {
                let (number, comment) = text.split_once('\n').unwrap_or((text, ""));
                (number.trim().trim_end_matches(['!', '.', '！', '。', '★', '⭐']), comment)
            }
            _ if !is_messenger(&received.origin.channel) => return None,
            QuestionKind::Choice => (&*ask.find_typed_choice(text)?.value, ""),
            QuestionKind::Email => (text, ""),
            _ if self.is_resolved() => return None,
            QuestionKind::Phone if text.matches(char::is_numeric).count() < MIN_PHONE_DIGITS => {
                return None;
            }
            QuestionKind::Phone | QuestionKind::Text | QuestionKind::Code => (text, ""),
        };
        Some(AnswerInput { ask_seq, value: value.trim().into(), comment: comment.trim().into() })
    }
}
