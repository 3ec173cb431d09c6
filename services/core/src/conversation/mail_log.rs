//! The part of a conversation's state that mail adds: the visitor's address, requests for a
//! transcript, and the statuses that are already recorded.

use super::command::CommandError;
use super::event::{Event, EventBody};
use super::state::Conversation;
use crate::ids::Seq;
use crate::mail::{
    EMAIL_ATTRIBUTE, MAX_TRANSCRIPT_REQUESTS, MailAddress, MailStatus, may_mail_transcript,
};
use crate::principal::Participant;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A status is repeated only shortly after it was recorded.
const MAX_REMEMBERED_STATUSES: usize = 32;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MailLog {
    /// Oldest first.
    status_ids: Vec<Arc<str>>,
    visitor_wrote_by_mail: bool,
    transcript_requests: u8,
    /// The address, and the last public event at that time.
    last_transcript_request: Option<(Arc<str>, Seq)>,
}

impl Conversation {
    /// The address to which this conversation's mails go, as it was given. It can be parsed as a
    /// `MailAddress`. Nobody has verified that it belongs to the visitor.
    pub fn mail_address(&self) -> Option<&Arc<str>> {
        let candidates = [
            self.contact_details.as_ref().map(|contact| &contact.email),
            self.customer.as_ref().map(|customer| &customer.email),
            self.attributes.get(EMAIL_ATTRIBUTE),
        ];
        candidates.into_iter().flatten().find(|text| text.parse::<MailAddress>().is_ok())
    }

    pub(super) fn has_transcript_request(&self) -> bool {
        self.mail_log.as_ref().is_some_and(|log| log.transcript_requests > 0)
    }

    /// Whether the visitor's last message came by mail.
    pub fn visitor_wrote_by_mail(&self) -> bool {
        self.mail_log.as_ref().is_some_and(|log| log.visitor_wrote_by_mail)
    }

    /// Whether the courier must learn of this event at once, because the visitor has probably left
    /// and waits for a mail. It finds other unread answers with its periodic check.
    pub fn is_answer_for_mail(&self, event: &Event) -> bool {
        (self.contact_details.is_some() || self.visitor_wrote_by_mail())
            && event.by.id != self.visitor.id
            && matches!(event.body, EventBody::Message { .. })
    }

    pub(super) fn events_for_mail_status(&self, status: &MailStatus) -> Vec<EventBody> {
        if self.mail_log.as_ref().is_some_and(|log| log.status_ids.contains(&status.id)) {
            return vec![];
        }
        vec![EventBody::MailStatusChanged(Box::new(status.clone()))]
    }

    pub(super) fn events_for_transcript_request(
        &self,
        by: &Participant,
        email: &Arc<str>,
    ) -> Result<Vec<EventBody>, CommandError> {
        let given = if email.is_empty() { self.mail_address() } else { Some(email) };
        let given = given.ok_or(CommandError::Invalid("an e-mail address is required"))?;
        let address: MailAddress =
            given.parse().map_err(|_| CommandError::Invalid("the e-mail address is invalid"))?;
        let email: Arc<str> = address.as_str().into();
        if by.agent_id().is_none()
            && !may_mail_transcript(self.last_agent.as_ref(), self.customer.as_deref(), &email)
        {
            return Err(CommandError::InvalidState("no agent has had the conversation yet"));
        }
        if let Some(log) = &self.mail_log {
            if log.last_transcript_request == Some((email.clone(), self.public_head_seq)) {
                return Ok(vec![]);
            }
            if log.transcript_requests >= MAX_TRANSCRIPT_REQUESTS {
                return Err(CommandError::InvalidState("the transcript was requested too often"));
            }
        }
        Ok(vec![EventBody::TranscriptRequested { email }])
    }

    pub(super) fn update_mail_log(&mut self, event: &Event) {
        match &event.body {
            EventBody::Message { mail, .. }
                if event.by.id == self.visitor.id
                    && mail.is_some() != self.visitor_wrote_by_mail() =>
            {
                self.mail_log.get_or_insert_default().visitor_wrote_by_mail = mail.is_some();
            }
            EventBody::MailStatusChanged(status) => {
                let ids = &mut self.mail_log.get_or_insert_default().status_ids;
                if ids.len() == MAX_REMEMBERED_STATUSES {
                    ids.remove(0);
                }
                ids.push(status.id.clone());
            }
            EventBody::TranscriptRequested { email } => {
                let log = self.mail_log.get_or_insert_default();
                log.transcript_requests = log.transcript_requests.saturating_add(1);
                log.last_transcript_request = Some((email.clone(), self.public_head_seq));
            }
            EventBody::Erased { .. } => self.mail_log = None,
            _ => {}
        }
    }
}
