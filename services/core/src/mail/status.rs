//! The record of what has happened to a mail. Only the staff may see it.

use crate::ids::{ClientMsgId, Seq};
use std::sync::Arc;

const MAX_REASON_BYTES: usize = 500;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum MailKind {
    /// Messages of the staff that the visitor has not read.
    Answers,
    Transcript,
    /// A template, sent by the rule action `mail`.
    Rule,
    /// Messages of rules to a visitor who has written by mail.
    AutoReply,
    Incoming,
}

impl MailKind {
    pub const ALL: [Self; 5] =
        [Self::Answers, Self::Transcript, Self::Rule, Self::AutoReply, Self::Incoming];

    /// The name in Message-IDs and metrics.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Answers => "answers",
            Self::Transcript => "transcript",
            Self::Rule => "rule",
            Self::AutoReply => "auto-reply",
            Self::Incoming => "incoming",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum MailState {
    /// The SMTP server has accepted the mail.
    Sent,
    /// Not delivered yet. Frontdesk tries again.
    Delayed,
    /// Not sent. Frontdesk does not try again.
    Failed,
    /// The mail was sent and has come back.
    Bounced,
    /// An incoming mail did not become a message.
    Refused,
}

impl MailState {
    pub const ALL: [Self; 5] =
        [Self::Sent, Self::Delayed, Self::Failed, Self::Bounced, Self::Refused];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Sent => "sent",
            Self::Delayed => "delayed",
            Self::Failed => "failed",
            Self::Bounced => "bounced",
            Self::Refused => "refused",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum MailProblem {
    /// The SMTP server is not set or cannot be reached, or has asked to try later.
    ServerAway,
    /// A mail server has refused the mail for good.
    Rejected,
    TooManyMails,
    Unsubscribed,
    NoAddress,
    TemplateMissing,
    /// An incoming mail was written by a robot.
    AutomaticReply,
    /// An incoming mail is not from the conversation's visitor.
    OtherSender,
}

impl MailProblem {
    pub const ALL: [Self; 8] = [
        Self::ServerAway,
        Self::Rejected,
        Self::TooManyMails,
        Self::Unsubscribed,
        Self::NoAddress,
        Self::TemplateMissing,
        Self::AutomaticReply,
        Self::OtherSender,
    ];
}

/// `kind` and `seq` identify an outgoing mail within its conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MailStatus {
    /// A status is recorded only once for each id.
    pub id: Arc<str>,
    pub kind: MailKind,
    pub state: MailState,
    pub problem: Option<MailProblem>,
    /// The first message in the mail, if known; otherwise `seq`.
    pub first_seq: Seq,
    /// The last message in the mail, or the event that has caused it. 0 for an incoming mail.
    pub seq: Seq,
    /// Details, such as the words of a mail server. May contain an address.
    pub reason: Arc<str>,
}

impl MailStatus {
    pub fn of_outgoing_mail(kind: MailKind, seq: Seq, state: MailState) -> Self {
        let id = format!("{}.{seq}.{}", kind.as_str(), state.as_str()).into();
        Self { id, kind, state, problem: None, first_seq: seq, seq, reason: Arc::from("") }
    }

    pub fn of_bounce(kind: MailKind, seq: Seq, diagnostic: &str) -> Self {
        Self::of_outgoing_mail(kind, seq, MailState::Bounced)
            .with_problem(MailProblem::Rejected, diagnostic)
    }

    pub fn of_refused_mail(mail: &ClientMsgId, problem: MailProblem, reason: &str) -> Self {
        let status = Self::of_outgoing_mail(MailKind::Incoming, Seq::ZERO, MailState::Refused);
        Self { id: mail.to_arc(), ..status }.with_problem(problem, reason)
    }

    /// Makes one short line of `reason`, which may come from a hostile server.
    pub fn with_problem(self, problem: MailProblem, reason: &str) -> Self {
        let mut line = String::new();
        for character in reason.trim().chars() {
            if line.len() + character.len_utf8() > MAX_REASON_BYTES {
                break;
            }
            line.push(if character.is_control() { ' ' } else { character });
        }
        Self { problem: Some(problem), reason: line.into(), ..self }
    }
}
