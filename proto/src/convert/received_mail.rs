//! Mails that become messages, in both directions.

use super::ConvertError;
use super::command::{convert_list, start_request_from_proto, start_request_to_proto};
use super::event::{attachment_from_proto, attachment_to_proto, parse_field};
use crate::{internal, v1};
use frontdesk_core::conversation::{MailOmission, MailOrigin, ReceivedMail, SenderCheck};

pub(super) fn mail_origin_to_proto(origin: &MailOrigin) -> v1::MailOrigin {
    let sender_check = match origin.sender_check {
        SenderCheck::Verified => v1::SenderCheck::Verified,
        SenderCheck::Unverified => v1::SenderCheck::Unverified,
        SenderCheck::Failed => v1::SenderCheck::Failed,
    };
    let omission_to_proto = |omission: &MailOmission| match omission {
        MailOmission::TextShortened => v1::MailOmission::TextShortened,
        MailOmission::TooLarge => v1::MailOmission::TooLarge,
        MailOmission::TooComplex => v1::MailOmission::TooComplex,
        MailOmission::FilesRefused => v1::MailOmission::FilesRefused,
    };
    v1::MailOrigin {
        from: origin.from.to_string(),
        subject: origin.subject.to_string(),
        message_id: origin.message_id.to_string(),
        sender_check: sender_check.into(),
        omissions: origin.omissions.iter().map(omission_to_proto).map(i32::from).collect(),
        may_be_robot: origin.may_be_robot,
    }
}

pub(super) fn mail_origin_from_proto(origin: &v1::MailOrigin) -> MailOrigin {
    let omission_from_proto = |omission| match omission {
        v1::MailOmission::Unspecified => None,
        v1::MailOmission::TextShortened => Some(MailOmission::TextShortened),
        v1::MailOmission::TooLarge => Some(MailOmission::TooLarge),
        v1::MailOmission::TooComplex => Some(MailOmission::TooComplex),
        v1::MailOmission::FilesRefused => Some(MailOmission::FilesRefused),
    };
    MailOrigin {
        from: origin.from.as_str().into(),
        subject: origin.subject.as_str().into(),
        message_id: origin.message_id.as_str().into(),
        sender_check: match origin.sender_check() {
            v1::SenderCheck::Verified => SenderCheck::Verified,
            v1::SenderCheck::Unspecified | v1::SenderCheck::Unverified => SenderCheck::Unverified,
            v1::SenderCheck::Failed => SenderCheck::Failed,
        },
        omissions: origin.omissions().filter_map(omission_from_proto).collect(),
        may_be_robot: origin.may_be_robot,
    }
}

pub(super) fn received_mail_to_proto(mail: &ReceivedMail) -> internal::ReceivedMail {
    internal::ReceivedMail {
        client_msg_id: mail.client_msg_id.as_str().to_owned(),
        text: mail.text.to_string(),
        attachments: mail.attachments.iter().map(attachment_to_proto).collect(),
        origin: Some(mail_origin_to_proto(&mail.origin)),
        start: mail.start.as_ref().map(start_request_to_proto),
    }
}

pub(super) fn received_mail_from_proto(
    mail: internal::ReceivedMail,
) -> Result<ReceivedMail, ConvertError> {
    let origin = mail.origin.ok_or(ConvertError::InvalidField("receive_mail.origin"))?;
    Ok(ReceivedMail {
        client_msg_id: parse_field(&mail.client_msg_id, "receive_mail.client_msg_id")?,
        text: mail.text.into(),
        attachments: convert_list(mail.attachments, attachment_from_proto)?,
        origin: mail_origin_from_proto(&origin),
        start: mail.start.map(start_request_from_proto).transpose()?,
    })
}
