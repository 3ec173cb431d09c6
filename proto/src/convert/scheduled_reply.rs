//! A reply that waits for its time, in both directions.

use super::channels::{delivery_from_proto, delivery_to_proto};
use super::event::{attachment_from_proto, attachment_to_proto, parse_field, required_timestamp};
use super::{ConvertError, timestamp_to_proto};
use crate::v1;
use frontdesk_core::conversation::{EventBody, ReplyContent, ScheduledReply};

pub(super) fn scheduled_reply_to_proto(reply: &ScheduledReply) -> v1::event::Body {
    let content = &reply.content;
    v1::event::Body::ReplyScheduled(v1::ReplyScheduled {
        client_msg_id: content.client_msg_id.as_str().to_owned(),
        text: content.text.to_string(),
        attachments: content.attachments.iter().map(attachment_to_proto).collect(),
        blind_copies: content.blind_copies.iter().map(ToString::to_string).collect(),
        resolves: content.resolves,
        send_at: Some(timestamp_to_proto(reply.send_at)),
        delivery: reply.delivery.as_ref().map(delivery_to_proto),
    })
}

pub(super) fn scheduled_reply_from_proto(
    reply: v1::ReplyScheduled,
) -> Result<EventBody, ConvertError> {
    let attachments = reply.attachments.into_iter().map(attachment_from_proto);
    let content = ReplyContent {
        client_msg_id: parse_field(&reply.client_msg_id, "reply_scheduled.client_msg_id")?,
        text: reply.text.into(),
        attachments: attachments.collect::<Result<_, _>>()?,
        blind_copies: reply.blind_copies.iter().filter_map(|copy| copy.parse().ok()).collect(),
        resolves: reply.resolves,
    };

    Ok(EventBody::ReplyScheduled(Box::new(ScheduledReply {
        content,
        send_at: required_timestamp(reply.send_at.as_ref(), "reply_scheduled.send_at")?,
        delivery: reply.delivery.map(delivery_from_proto),
    })))
}
