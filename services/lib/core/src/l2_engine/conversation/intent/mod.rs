//! Decides what a customer's message wants. The verdict is stored with the message, so a replay
//! never depends on its text. In doubt a message is a question, and reaches a person.

mod phrases;
mod wording;

pub(super) use wording::classify_text;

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
    pub fn needs_answer(self) -> bool {
        self == Self::Question
    }

    /// An aside is shown, but it begins no request and changes nobody's turn.
    pub fn is_aside(self) -> bool {
        !matches!(self, Self::Question | Self::Greeting)
    }
}
