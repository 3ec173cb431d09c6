//! The status of a mail, in both directions.

use super::ConvertError;
use crate::v1;
use frontdesk_core::ids::Seq;
use frontdesk_core::mail::{MailKind, MailProblem, MailState, MailStatus};

pub(super) fn mail_status_to_proto(status: &MailStatus) -> v1::MailStatusChanged {
    v1::MailStatusChanged {
        id: status.id.to_string(),
        kind: mail_kind_to_proto(status.kind).into(),
        state: mail_state_to_proto(status.state).into(),
        problem: status.problem.map(mail_problem_to_proto).unwrap_or_default().into(),
        first_seq: status.first_seq.get(),
        seq: status.seq.get(),
        reason: status.reason.to_string(),
    }
}

pub(super) fn mail_status_from_proto(
    status: &v1::MailStatusChanged,
) -> Result<Box<MailStatus>, ConvertError> {
    let kind = MailKind::ALL.into_iter().find(|k| mail_kind_to_proto(*k) == status.kind());
    let state = MailState::ALL.into_iter().find(|s| mail_state_to_proto(*s) == status.state());
    let mut problems = MailProblem::ALL.into_iter();
    Ok(Box::new(MailStatus {
        id: status.id.as_str().into(),
        kind: kind.ok_or(ConvertError::InvalidField("mail_status.kind"))?,
        state: state.ok_or(ConvertError::InvalidField("mail_status.state"))?,
        problem: problems.find(|problem| mail_problem_to_proto(*problem) == status.problem()),
        first_seq: Seq::new(status.first_seq),
        seq: Seq::new(status.seq),
        reason: status.reason.as_str().into(),
    }))
}

fn mail_kind_to_proto(kind: MailKind) -> v1::MailKind {
    match kind {
        MailKind::Answers => v1::MailKind::Answers,
        MailKind::Transcript => v1::MailKind::Transcript,
        MailKind::Rule => v1::MailKind::Rule,
        MailKind::AutoReply => v1::MailKind::AutoReply,
        MailKind::Incoming => v1::MailKind::Incoming,
    }
}

fn mail_state_to_proto(state: MailState) -> v1::MailState {
    match state {
        MailState::Sent => v1::MailState::Sent,
        MailState::Delayed => v1::MailState::Delayed,
        MailState::Failed => v1::MailState::Failed,
        MailState::Bounced => v1::MailState::Bounced,
        MailState::Refused => v1::MailState::Refused,
    }
}

fn mail_problem_to_proto(problem: MailProblem) -> v1::MailProblem {
    match problem {
        MailProblem::ServerAway => v1::MailProblem::ServerAway,
        MailProblem::Rejected => v1::MailProblem::Rejected,
        MailProblem::TooManyMails => v1::MailProblem::TooManyMails,
        MailProblem::Unsubscribed => v1::MailProblem::Unsubscribed,
        MailProblem::NoAddress => v1::MailProblem::NoAddress,
        MailProblem::TemplateMissing => v1::MailProblem::TemplateMissing,
        MailProblem::AutomaticReply => v1::MailProblem::AutomaticReply,
        MailProblem::OtherSender => v1::MailProblem::OtherSender,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mail_statuses_round_trip() {
        for (kind, state) in MailKind::ALL.into_iter().zip(MailState::ALL) {
            let plain = MailStatus::of_outgoing_mail(kind, Seq::new(9), state);
            let plain = MailStatus { first_seq: Seq::new(7), ..plain };
            let troubled = MailProblem::ALL.map(|p| plain.clone().with_problem(p, "550 no"));
            for status in troubled.into_iter().chain([plain]) {
                assert_eq!(
                    *mail_status_from_proto(&mail_status_to_proto(&status)).unwrap(),
                    status
                );
            }
        }
    }
}
