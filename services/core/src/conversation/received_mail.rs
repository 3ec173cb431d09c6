//! Turns a visitor's mail into a message. Rules must never keep answering a robot.

use super::command::{CommandError, StartRequest};
use super::event::{Attachment, ContactDetails, Event, EventBody};
use super::input_checks::{check_contact_details, check_message_content};
use super::state::Conversation;
use crate::ids::ClientMsgId;
use crate::mail::incoming::MAX_UNANSWERED_MAILS;
use crate::principal::ParticipantKind;
use crate::rules::RuleAction;
use std::sync::Arc;

/// The evidence that a mail comes from the address in its `From` header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SenderCheck {
    /// It has passed DMARC, or it answers our mail in a conversation that this address has started.
    Verified,
    Unverified,
    /// The receiving server says that the address is forged.
    Failed,
}

/// Why a message has less than its mail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MailOmission {
    TextShortened,
    /// Only the beginning of the mail was read.
    TooLarge,
    /// It has too many parts, or they are nested too deeply. The others were read.
    TooComplex,
    /// Files were too many, too large, or of a type that the site does not accept.
    FilesRefused,
}

/// The facts about the mail that has brought a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MailOrigin {
    /// In lower case.
    pub from: Arc<str>,
    pub subject: Arc<str>,
    /// Without angle brackets, and safe to write into a header. May be empty.
    pub message_id: Arc<str>,
    pub sender_check: SenderCheck,
    pub omissions: Vec<MailOmission>,
    /// The sender has started several conversations in a row that no agent has taken.
    pub may_be_robot: bool,
}

/// A mail of the conversation's visitor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReceivedMail {
    pub client_msg_id: ClientMsgId,
    pub text: Arc<str>,
    /// Already stored.
    pub attachments: Vec<Attachment>,
    pub origin: MailOrigin,
    /// Set for the first mail of a conversation. It has no first message of its own.
    pub start: Option<StartRequest>,
}

impl ReceivedMail {
    fn to_message_event(&self) -> Result<EventBody, CommandError> {
        check_message_content(&self.text, &self.attachments)?;
        Ok(EventBody::Message {
            client_msg_id: self.client_msg_id.clone(),
            text: self.text.clone(),
            attachments: self.attachments.clone(),
            question: None,
            mail: Some(Box::new(self.origin.clone())),
        })
    }

    /// The events between `Started` and `Queued`.
    pub(super) fn events_for_first_mail(&self) -> Result<[EventBody; 2], CommandError> {
        let email = self.origin.from.clone();
        let contact = ContactDetails { email, phone: Arc::from(""), text: Arc::from("") };
        check_contact_details(&contact)?;
        Ok([self.to_message_event()?, EventBody::ContactProvided(contact)])
    }
}

impl Conversation {
    pub(super) fn events_for_mail(
        &self,
        received: &ReceivedMail,
    ) -> Result<Vec<EventBody>, CommandError> {
        if self.is_closed() {
            let mut bodies = self.events_for_reopen();
            bodies.push(received.to_message_event()?);
            return Ok(bodies);
        }
        let ReceivedMail { client_msg_id, text, attachments, origin, .. } = received;
        let mut bodies =
            self.events_for_message(&self.visitor, client_msg_id, text, attachments)?;
        for body in &mut bodies {
            if let EventBody::Message { mail, .. } = body {
                *mail = Some(Box::new(origin.clone()));
            }
        }
        Ok(bodies)
    }

    pub(super) fn count_unanswered_mails(&mut self, event: &Event) {
        match &event.body {
            EventBody::Message { mail: Some(mail), .. } => {
                // An automatic answer to a forged mail would reach somebody who has not written.
                let is_suspect = mail.may_be_robot || mail.sender_check == SenderCheck::Failed;
                let added = if is_suspect { u8::MAX } else { 1 };
                self.unanswered_mails = self.unanswered_mails.saturating_add(added);
            }
            EventBody::Message { .. }
                if matches!(
                    event.by.kind,
                    ParticipantKind::Agent | ParticipantKind::Supervisor
                ) =>
            {
                self.unanswered_mails = 0;
            }
            _ => {}
        }
    }

    /// A robot without the headers of one can be recognised only by its persistence.
    pub(super) fn must_not_write_automatically(&self, action: &RuleAction) -> bool {
        self.unanswered_mails > MAX_UNANSWERED_MAILS
            && matches!(action, RuleAction::Message(_) | RuleAction::Ask(_))
    }
}
