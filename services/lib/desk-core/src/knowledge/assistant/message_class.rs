//! The built-in classes of a customer's message, and the replies that they get without an article.
//! A doubtful class must never resolve a request. A complaint, a danger or a wish to buy gets a
//! person even if it is doubtful, because an article would be a worse mistake than a hand-over.

use super::{Transcript, TranscriptLine};
use crate::knowledge::article_matcher::{ArticleMatch, PROBABLE_CONFIDENCE};
use frontdesk_conversation::automation::rules::texts::{BuiltInText, built_in_text};
use frontdesk_conversation::{AssistantReply, OfferedChoice};
use serde::{Deserialize, Serialize};

const GO_AHEAD: BuiltInText = [
    ("en", "What would you like to know?"),
    ("de", "Was möchten Sie wissen?"),
    ("es", "¿Qué te gustaría saber?"),
    ("fr", "Que souhaitez-vous savoir ?"),
    ("zh", "请问您想了解什么？"),
    ("ar", "ماذا تود أن تعرف؟"),
    ("it", "Cosa vorresti sapere?"),
    ("ja", "どのようなことでしょうか？"),
    ("nl", "Wat wil je weten?"),
    ("pt", "O que gostaria de saber?"),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum MessageClass {
    Question,
    /// Also the announcement of a question.
    Greeting,
    Thanks,
    Person,
    Complaint,
    /// Somebody is hurt or at risk, such as by a fire, an allergic reaction or a fraud.
    Danger,
    /// A wish for a quote, a large order or a talk with sales.
    Purchase,
    Yes,
    /// Also "That did not help".
    No,
    /// Such as "OK" or "Bye".
    Filler,
}

impl MessageClass {
    pub fn is_courtesy(self) -> bool {
        matches!(self, Self::Greeting | Self::Thanks | Self::Yes | Self::Filler)
    }

    /// `None` unless the class needs a person, however well an article matches.
    fn reply_to_concern(self) -> Option<AssistantReply> {
        match self {
            Self::Complaint | Self::Danger => Some(AssistantReply::Apologize),
            Self::Purchase => Some(AssistantReply::HandOver),
            _ => None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct MessageReading {
    pub class: MessageClass,
    /// Otherwise a clearly matching article comes first.
    pub is_sure: bool,
    /// The message without its courtesies.
    pub question: String,
}

impl MessageReading {
    /// A chat model can neither keep a customer from the team, nor resolve a request.
    pub fn reply_before_model(&self, transcript: &Transcript) -> Option<AssistantReply> {
        if transcript.awaits_argument {
            return self.reply_in_form(transcript.latest_customer_text());
        }
        match self.class {
            _ if !transcript.ends_with_customer_text() => None,
            MessageClass::Complaint | MessageClass::Danger | MessageClass::Purchase => {
                self.class.reply_to_concern()
            }
            _ if !self.is_sure => None,
            MessageClass::Greeting if transcript.lines.len() == 1 => {
                Some(AssistantReply::AskForQuestion)
            }
            MessageClass::Person => Some(AssistantReply::HandOver),
            MessageClass::Thanks | MessageClass::Yes if transcript.has_asked_if_solved() => {
                Some(AssistantReply::AcceptThanks)
            }
            _ => None,
        }
    }

    /// `None` if the customer leaves the form with a question.
    fn reply_in_form(&self, text: &str) -> Option<AssistantReply> {
        let has_number = text.contains(char::is_numeric);
        match self.class {
            MessageClass::Person if self.is_sure || !has_number => Some(AssistantReply::HandOver),
            // A complaint may be the very reason for which the form has asked.
            MessageClass::Danger => Some(AssistantReply::Apologize),
            _ if !has_number && text.trim_end().ends_with(['?', '？', '؟']) => {
                self.class.reply_to_concern()
            }
            _ => Some(AssistantReply::FillArgument(text.into())),
        }
    }

    /// `None` if the articles should answer. `matches` are those of the question.
    pub fn reply_to_class(
        &self,
        transcript: &Transcript,
        matches: &[ArticleMatch],
    ) -> Option<AssistantReply> {
        if let Some(reply) = self.class.reply_to_concern() {
            return Some(reply);
        }
        let has_article = matches.iter().any(|found| found.confidence >= PROBABLE_CONFIDENCE);
        if has_article && !self.is_sure || transcript.chosen_article().is_some() {
            return None;
        }

        let last_reply = transcript.assistant_lines().next();
        let has_helped = transcript.has_given_answer();
        let reply = match self.class {
            MessageClass::Question => return None,
            MessageClass::Person | MessageClass::No => AssistantReply::HandOver,
            _ if last_reply.is_none() => AssistantReply::AskForQuestion,
            class if has_helped && class != MessageClass::Greeting => AssistantReply::AskIfSolved,
            _ => AssistantReply::Ask(built_in_text(&GO_AHEAD, &transcript.language).to_string()),
        };

        let text = reply.plain_text(&transcript.language);
        let is_repeated = last_reply.is_some_and(|line| line.text.starts_with(&text));
        Some(if is_repeated { AssistantReply::HandOver } else { reply })
    }

    /// "Yes" or "OK" after an offer counts as a click on its first article.
    pub fn accept_offer(&self, transcript: &Transcript) -> Option<Transcript> {
        let agrees =
            self.is_sure && self.class.is_courtesy() && self.class != MessageClass::Greeting;
        let first = transcript
            .open_offer()
            .first()
            .filter(|_| agrees && transcript.ends_with_customer_text())?;

        let choice = OfferedChoice {
            value: first.to_string().into(),
            label: transcript.latest_customer_text().into(),
        };
        let mut accepted = transcript.clone();
        *accepted.lines.last_mut()? = TranscriptLine::Choice(choice);
        Some(accepted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doubtful_concern_gets_a_person_before_any_model_or_action() {
        let mut transcript = Transcript::new("en");
        transcript.push_customer_text("About my lamp");

        for (class, expected) in [
            (MessageClass::Complaint, AssistantReply::Apologize),
            (MessageClass::Danger, AssistantReply::Apologize),
            (MessageClass::Purchase, AssistantReply::HandOver),
        ] {
            let reading = MessageReading { class, is_sure: false, question: String::new() };
            assert_eq!(reading.reply_before_model(&transcript), Some(expected));
        }
    }
}
