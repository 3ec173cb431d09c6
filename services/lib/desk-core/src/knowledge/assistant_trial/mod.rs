//! A trial plays a customer's messages to the assistant, in a real conversation that is never stored.
//! Its script stands in for the shop, so a trial must never lead to a call.
//!
//! Recorded answers replace even the shop's reads, because a trial may run with unsaved settings,
//! and those could declare a write to be a read.

mod chat;
mod quoted_passages;

pub use chat::TrialChat;
pub use quoted_passages::QuotedPassages;

use frontdesk_conversation::{
    ActionCustomer, ActionEnd, ConversationSummary, Event, EventBody, QuestionPart,
};
use frontdesk_core::ids::ArticleId;
use frontdesk_core::principal::ParticipantKind;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;

pub const MAX_TRIAL_MESSAGES: usize = 20;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct TrialScript {
    pub language: String,
    pub is_signed_in: bool,
    /// The label of a button presses that button.
    pub messages: Vec<String>,
    /// The name of an action, and the JSON that it gets.
    pub shop_answers: Vec<(String, String)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[derive(Serialize, Deserialize, strum::IntoStaticStr, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TrialOutcome {
    Answer,
    Offer,
    Ask,
    /// The customer is asked to confirm an action.
    Confirm,
    Resolve,
    HandOver,
}

/// All that follows one message of the customer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct TrialReply {
    pub outcome: TrialOutcome,
    pub articles: Vec<ArticleId>,
    pub messages: Vec<String>,
    pub buttons: Vec<String>,
    /// The texts about the model's steps and about actions.
    pub steps: Vec<BTreeMap<String, String>>,
}

impl TrialScript {
    /// Ends at the first reply of the staff, because later messages are meant for a person.
    pub fn of_conversation(summary: &ConversationSummary, events: &[Event]) -> Self {
        let mut script = Self { language: summary.language.to_string(), ..Self::default() };
        let mut has_assistant_asked = false;

        for event in events {
            match &event.body {
                EventBody::Message { text, question, origin, .. }
                    if event.by.kind == ParticipantKind::Visitor =>
                {
                    let origin = origin.as_deref();
                    script.is_signed_in |= ActionCustomer::of_asker(summary, origin).is_some();
                    // A trial has no rules, so nothing would ask their questions.
                    if question.is_none() || has_assistant_asked {
                        script.add_message(origin.map_or("", |origin| &origin.email.subject), text);
                    }
                }
                EventBody::Message { .. }
                    if event.by.agent_id().is_some() && !script.messages.is_empty() =>
                {
                    break;
                }
                EventBody::Message { question: Some(part), .. } => {
                    has_assistant_asked =
                        matches!(**part, QuestionPart::Ask(_)) && event.by.is_assistant();
                }
                EventBody::ActionEnded(ended) => {
                    let answer = match ended.end {
                        ActionEnd::Done => ended.result.clone(),
                        ActionEnd::Rejected => json!({ "error": ended.result }).to_string(),
                        _ => continue,
                    };
                    script.shop_answers.push((ended.action.to_string(), answer));
                }
                _ => {}
            }
        }
        script
    }

    fn add_message(&mut self, subject: &str, text: &str) {
        let message = format!("{subject}\n{text}").trim().to_owned();
        if !message.is_empty() && self.messages.len() < MAX_TRIAL_MESSAGES {
            self.messages.push(message);
        }
    }
}
