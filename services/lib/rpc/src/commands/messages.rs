//! Converts the messages of links between Rust types and Protobuf.

use crate::{
    ApiError, EventPage, EventPageEntry, EventPageQuery, GatewayAttachReply, GatewayAttachRequest,
};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_proto::convert::{
    ConvertError, decode_json, encode_json, id_from_proto, id_to_proto, principal_from_proto,
    principal_to_proto,
};
use frontdesk_proto::internal;

/// The sender is a process of this cluster, so a malformed message is a bug.
pub(super) fn decoding_error(error: impl std::fmt::Display) -> ApiError {
    ApiError::Internal(format!("cannot decode a message from another process: {error}"))
}

fn parse_conversation_id(id: &[u8]) -> Result<ConversationId, ApiError> {
    id_from_proto(id, ConversationId::from_uuid, "conversation_id").map_err(decoding_error)
}

pub(super) fn attach_request_to_proto(
    attach: &GatewayAttachRequest,
) -> internal::GatewayAttachRequest {
    internal::GatewayAttachRequest {
        conversation_id: id_to_proto(attach.conversation.as_bytes()),
        principal: Some(principal_to_proto(&attach.principal)),
        gateway: attach.gateway.to_string(),
        cursor: attach.cursor.get(),
    }
}

pub(super) fn attach_request_from_proto(
    attach: internal::GatewayAttachRequest,
) -> Result<GatewayAttachRequest, ApiError> {
    let principal = attach.principal.as_ref().ok_or(ConvertError::InvalidField("principal"));
    Ok(GatewayAttachRequest {
        conversation: parse_conversation_id(&attach.conversation_id)?,
        principal: principal.and_then(principal_from_proto).map_err(decoding_error)?,
        gateway: attach.gateway.parse()?,
        cursor: Seq::new(attach.cursor),
    })
}

pub(super) fn attach_reply_to_proto(attached: &GatewayAttachReply) -> internal::GatewayAttachReply {
    internal::GatewayAttachReply {
        summary_json: encode_json(&attached.summary),
        reader_is_staff: attached.audience == Audience::Internal,
        visible_head_seq: attached.visible_head.get(),
    }
}

pub(super) fn attach_reply_from_proto(
    attached: internal::GatewayAttachReply,
) -> Result<GatewayAttachReply, ApiError> {
    Ok(GatewayAttachReply {
        summary: decode_json(&attached.summary_json, "summary").map_err(decoding_error)?,
        audience: if attached.reader_is_staff { Audience::Internal } else { Audience::Public },
        visible_head: Seq::new(attached.visible_head_seq),
    })
}

pub(super) fn event_page_query_to_proto(query: &EventPageQuery) -> internal::ReadEventPageRequest {
    internal::ReadEventPageRequest {
        conversation_id: id_to_proto(query.conversation.as_bytes()),
        principal: query.principal.as_ref().map(principal_to_proto),
        exclusive_start_seq: query.exclusive_start.get(),
        limit: query.limit,
        backwards: query.backwards,
    }
}

pub(super) fn event_page_query_from_proto(
    query: internal::ReadEventPageRequest,
) -> Result<EventPageQuery, ApiError> {
    let principal = query.principal.as_ref().map(principal_from_proto);
    Ok(EventPageQuery {
        conversation: parse_conversation_id(&query.conversation_id)?,
        principal: principal.transpose().map_err(decoding_error)?,
        exclusive_start: Seq::new(query.exclusive_start_seq),
        limit: query.limit,
        backwards: query.backwards,
    })
}

pub(super) fn event_page_to_proto(page: EventPage) -> internal::EventPage {
    let events = page.events.into_iter().map(|event| internal::EventPageEntry {
        seq: event.seq.get(),
        previous_seq: event.previous_seq.get(),
        encoded_event: event.encoded_event,
    });
    internal::EventPage { events: events.collect(), has_more: page.has_more }
}

pub(super) fn event_page_from_proto(page: internal::EventPage) -> EventPage {
    let events = page.events.into_iter().map(|event| EventPageEntry {
        seq: Seq::new(event.seq),
        previous_seq: Seq::new(event.previous_seq),
        encoded_event: event.encoded_event,
    });
    EventPage { events: events.collect(), has_more: page.has_more }
}
