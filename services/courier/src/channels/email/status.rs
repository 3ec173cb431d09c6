//! The status of an email, as an event for the staff.

use super::EMAIL_CHANNEL;
use crate::shared::conversations::hash_fields;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{DeliveryAttempt, DeliveryReport, Event};
use frontdesk_core::ids::{ClientMsgId, Seq};
use frontdesk_desk_core::channels::messengers::clean_reason;
use strum::IntoStaticStr;

pub(crate) use frontdesk_conversation::DeliveryContent as EmailKind;
pub(super) use frontdesk_conversation::DeliveryState as EmailState;

#[derive(Debug, Clone, Copy, PartialEq, Eq, IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(super) enum EmailProblem {
    /// The SMTP server is not set or cannot be reached, or rejects the operator's account.
    ServerAway,
    /// The SMTP server does not take this email yet, but may take others.
    Deferred,
    /// The address was removed before the email left.
    RecipientChanged,
    /// The message was removed before the email left.
    Removed,
    /// The site's address was removed after the reply was written.
    MailboxRemoved,
    /// A mail server has rejected the email for good.
    Rejected,
    TooManyEmails,
    Unsubscribed,
    NoAddress,
    /// The site has no sender address.
    NoSender,
    /// An automatic message was held up, and no longer fits the conversation.
    Outdated,
    TemplateMissing,
    /// An incoming email was written by a robot.
    AutomaticReply,
    /// An incoming email is not from the conversation's visitor.
    OtherSender,
}

/// `kind`, `seq` and `copy_to` identify an outgoing email within its conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct EmailStatus {
    /// A status is recorded only once for each id.
    pub(super) id: ClientMsgId,
    pub(super) kind: EmailKind,
    pub(super) state: EmailState,
    pub(super) problem: Option<EmailProblem>,
    /// The first message in the email, if known; otherwise `seq`.
    pub(super) first_seq: Seq,
    /// The last message in the email, or the event that has caused it. 0 for an incoming email.
    pub(super) seq: Seq,
    /// The recipient of a copy, if known.
    pub(super) copy_to: Option<EmailAddress>,
    /// Details, such as the words of a mail server. May contain an address.
    pub(super) reason: String,
}

impl EmailStatus {
    pub(super) fn of_outgoing_email(kind: EmailKind, seq: Seq, state: EmailState) -> Self {
        let id = ClientMsgId::derived(format_args!("mail:{kind}.{seq}.{state}"));
        Self {
            id,
            kind,
            state,
            problem: None,
            first_seq: seq,
            seq,
            copy_to: None,
            reason: String::new(),
        }
    }

    pub(super) fn of_rejected_email(email: ClientMsgId) -> Self {
        let status = Self::of_outgoing_email(EmailKind::Incoming, Seq::ZERO, EmailState::Rejected);
        Self { id: email, ..status }
    }

    /// Gives each copy of one email its own id. An erasure keeps ids, so `mark` must name nobody.
    pub(super) fn with_mark(self, mark: &str) -> Self {
        let id = format!("{}.{:.16}", self.id.as_str(), hash_fields(&[mark.as_bytes()]));
        Self { id: id.parse().expect("it has at most 61 bytes"), ..self }
    }

    pub(super) fn with_problem(self, problem: EmailProblem, reason: &str) -> Self {
        Self { problem: Some(problem), reason: clean_reason(reason), ..self }
    }

    pub(super) fn to_attempt(&self) -> DeliveryAttempt {
        DeliveryAttempt {
            client_msg_id: self.id.clone(),
            channel: EMAIL_CHANNEL.into(),
            content: self.kind,
            state: self.state,
            first_seq: self.first_seq,
            seq: self.seq,
            copy_to: self.copy_to.clone(),
            problem: self.problem.map_or("", Into::into).into(),
            reason: self.reason.clone(),
            part: None,
        }
    }

    /// Only the answers to the customer change the conversation.
    pub(super) fn to_report(&self, is_automatic: bool) -> DeliveryReport {
        let result = self.state.to_result(self.first_seq, self.seq);
        let result = result.filter(|_| self.kind == EmailKind::Answers);
        DeliveryReport { step: self.to_attempt(), result, is_automatic }
    }
}

/// `None` unless the event is the status of an email.
pub(super) fn email_attempt(event: &Event) -> Option<&DeliveryAttempt> {
    event.body.delivery_step_on(EMAIL_CHANNEL)
}

/// The email that the event shows as sent or as given up, without its problem.
pub(super) fn finished_email(event: &Event) -> Option<EmailStatus> {
    let attempt = email_attempt(event).filter(|attempt| attempt.state >= EmailState::Sent)?;
    Some(EmailStatus {
        first_seq: attempt.first_seq,
        copy_to: attempt.copy_to.clone(),
        ..EmailStatus::of_outgoing_email(attempt.content, attempt.seq, attempt.state)
    })
}
