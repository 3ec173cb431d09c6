//! Finds the events that may repeat the words of a removed message, although they do not name it.
//!
//! An automatic reply quotes a subject, a mail server quotes what it rejects, and the assistant takes
//! the arguments of an action from anything that the customer has written. Each may have changed the
//! words, so no comparison of texts is safe, and all later events of these kinds count. They keep what
//! has happened, such as the action's name and its end.

use frontdesk_conversation::{DeliveryState, Event, EventBody};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::{Audience, ParticipantKind};

#[derive(Default)]
pub(super) struct QuotationFinder {
    /// Whether the customer has written the removed message. `None` before the first event.
    is_customers: Option<bool>,
    found: Vec<(Seq, Audience)>,
    /// An action that is approved or running still needs its arguments.
    of_pending_action: Vec<(Seq, Audience)>,
}

impl QuotationFinder {
    /// The first event must be the marker of the removed message.
    pub(super) fn read_event(&mut self, event: &Event) {
        let Some(is_customers) = self.is_customers else {
            self.is_customers = Some(event.by.kind == ParticipantKind::Visitor);
            return;
        };

        let place = (event.seq, event.body.audience());
        match &event.body {
            EventBody::DeliveryAttempted(attempt) => {
                let has_come_in =
                    matches!(attempt.state, DeliveryState::Rejected | DeliveryState::Bounced);
                if has_come_in && !attempt.reason.is_empty() {
                    self.found.push(place);
                }
            }
            _ if !is_customers => {}
            EventBody::ModelStepTaken(step) => {
                let texts = [&step.arguments, &step.result, &step.error];
                if texts.iter().any(|text| !text.is_empty()) {
                    self.found.push(place);
                }
            }
            EventBody::ActionAdvanced { action: Some(_) } => self.of_pending_action.push(place),
            EventBody::ActionEnded(ended) => {
                // A read that the assistant has run at once has an id, and ends no pending action.
                if ended.client_msg_id.is_none() {
                    self.found.append(&mut self.of_pending_action);
                }
                if !ended.arguments.is_empty() || !ended.result.is_empty() {
                    self.found.push(place);
                }
            }
            // This question lists the arguments.
            body if body.asked_question().is_some_and(|ask| ask.asks_to_confirm_action()) => {
                self.of_pending_action.push(place);
            }
            _ => {}
        }
    }

    pub(super) fn into_found(self) -> Vec<(Seq, Audience)> {
        self.found
    }
}
