//! The origin and the delivery of a message, in both directions.

use super::people::verification_to_proto;
use frontdesk_conversation::{EmailFacts, MessageDelivery, MessageOrigin, Recipients, SenderCheck};
use frontdesk_proto::v1;
use frontdesk_proto::wire::enums::WireEnum as _;
use frontdesk_proto::wire::error::ConvertError;
use frontdesk_proto::wire::{Wire as _, read_field};

pub(crate) fn origin_to_proto(origin: &MessageOrigin) -> v1::MessageOrigin {
    let has_email_facts = origin.email != EmailFacts::default();
    v1::MessageOrigin {
        channel: origin.channel.to_string(),
        external_id: origin.external_id.to_string(),
        sender: origin.sender.to_string(),
        sender_check: origin.sender_check.to_proto().into(),
        verification: verification_to_proto(origin.sender_address().and_then(|a| a.verification())),
        may_be_robot: origin.may_be_robot,
        email: has_email_facts.then(|| origin.email.to_wire()),
        omissions: origin.omissions.to_wire(),
        edited_external_id: origin.edited_external_id.to_wire(),
        is_from_machine: origin.is_from_machine,
        is_command: origin.is_command,
        is_restored: origin.is_restored,
        folds_new_words: origin.folds_new_words,
        continues_conversation: origin.continues_conversation,
        old_email_date: origin.old_email_date.to_wire(),
        platform_time: origin.platform_time.to_wire(),
        reply_window: origin.reply_window.to_wire(),
        button: origin.button.to_wire(),
        late_files: origin.late_files.to_wire(),
        files_of_seq: origin.files_of_seq.to_wire(),
        quoted_seq: origin.quoted_seq.to_wire(),
        referral: origin.referral.to_wire(),
    }
}

pub(crate) fn origin_from_proto(origin: v1::MessageOrigin) -> Result<MessageOrigin, ConvertError> {
    let sender_check = SenderCheck::from_proto(origin.sender_check());
    Ok(MessageOrigin {
        sender_check: sender_check.unwrap_or(SenderCheck::Claimed),
        channel: origin.channel.into(),
        external_id: origin.external_id.into(),
        sender: origin.sender.into(),
        may_be_robot: origin.may_be_robot,
        email: read_field(origin.email.unwrap_or_default(), "origin.email")?,
        omissions: read_field(origin.omissions, "origin.omissions")?,
        edited_external_id: read_field(origin.edited_external_id, "origin.edited_external_id")?,
        quoted_seq: read_field(origin.quoted_seq, "origin.quoted_seq")?,
        referral: read_field(origin.referral, "origin.referral")?,
        is_from_machine: origin.is_from_machine,
        is_command: origin.is_command,
        is_restored: origin.is_restored,
        folds_new_words: origin.folds_new_words,
        continues_conversation: origin.continues_conversation,
        old_email_date: read_field(origin.old_email_date, "origin.old_email_date")?,
        platform_time: read_field(origin.platform_time, "origin.platform_time")?,
        reply_window: read_field(origin.reply_window, "origin.reply_window")?,
        button: read_field(origin.button, "origin.button")?,
        late_files: read_field(origin.late_files, "origin.late_files")?,
        files_of_seq: read_field(origin.files_of_seq, "origin.files_of_seq")?,
    })
}

pub(crate) fn delivery_to_proto(delivery: &MessageDelivery) -> v1::MessageDelivery {
    let has_recipients = *delivery.recipients != Recipients::default();
    let recipients = has_recipients.then(|| recipients_to_proto(&delivery.recipients));
    v1::MessageDelivery { channel: delivery.channel.to_string(), recipients }
}

pub(crate) fn delivery_from_proto(delivery: v1::MessageDelivery) -> MessageDelivery {
    let recipients = recipients_from_proto(&delivery.recipients.unwrap_or_default());
    MessageDelivery { channel: delivery.channel.into(), recipients: Box::new(recipients) }
}

pub(crate) fn recipients_to_proto(recipients: &Recipients) -> v1::Recipients {
    v1::Recipients {
        to: recipients.to.as_ref().map(ToString::to_string).unwrap_or_default(),
        copies: recipients.copies.iter().map(ToString::to_string).collect(),
    }
}

pub(crate) fn recipients_from_proto(recipients: &v1::Recipients) -> Recipients {
    let copies = recipients.copies.iter().filter_map(|copy| copy.parse().ok()).collect();
    Recipients { to: recipients.to.parse().ok(), copies }
}
