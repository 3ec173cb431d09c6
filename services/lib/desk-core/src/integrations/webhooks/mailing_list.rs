//! Decides which customers join or leave a mailing list. Nobody may join without their own `yes`.

use super::WebhookConfig;
use crate::customers::records::VerifiedCustomer;
use frontdesk_conversation::automation::rules::AGREEING_CHOICE;
use frontdesk_conversation::{ConversationSummary, Event, EventBody, QuestionPart};
use frontdesk_core::principal::ParticipantKind;

impl WebhookConfig {
    /// Whether the customer agrees. `None` unless the event answers the webhook's question.
    pub fn read_agreement(&self, event: &Event) -> Option<bool> {
        let EventBody::Message { question, .. } = &event.body else { return None };
        let QuestionPart::Answer(answer) = question.as_deref()? else { return None };
        (event.by.kind == ParticipantKind::Visitor
            && self.agreed.as_ref() == Some(&answer.question))
        .then(|| answer.choice() == Some(AGREEING_CHOICE))
    }

    /// The agreement and the address may come in either order. A `no` needs no rule.
    pub fn may_change_subscription(&self, event: &Event) -> bool {
        match &event.body {
            _ if self.read_agreement(event) == Some(false) => true,
            EventBody::RuleFired(fired) => fired.webhook.as_deref() == Some(self.id.as_str()),
            _ if self.only_from_rules => false,
            EventBody::ContactProvided(_) | EventBody::CustomerIdentified { .. } => true,
            _ => self.read_agreement(event) == Some(true),
        }
    }
}

/// Whether the author of the agreement is known to own the conversation's address.
pub fn is_agreement_verified(summary: &ConversationSummary, agreement: &Event) -> bool {
    let EventBody::Message { origin, .. } = &agreement.body else { return false };
    let author = VerifiedCustomer::of_asker(summary, origin.as_deref());
    let verified = author.as_ref().and_then(VerifiedCustomer::email);
    let addresses = verified.zip(summary.email_address.as_deref());
    addresses.is_some_and(|(verified, given)| verified.eq_ignore_ascii_case(given))
}
