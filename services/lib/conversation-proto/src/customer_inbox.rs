//! A conversation as a row of its customer's inbox, and the facts of a stored summary that order and
//! count these rows.

use super::participant_to_proto;
use frontdesk_conversation::content::messages::markdown_to_text;
use frontdesk_conversation::customer_inbox::{InboxCount, InboxPosition};
use frontdesk_conversation::{
    ConversationSummary, LastPublicMessage, SUBJECT_ATTRIBUTE, UnreadReplies,
};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::ParticipantKind;
use frontdesk_proto::convert::{ConvertError, timestamp_to_proto};
use frontdesk_proto::wire::enums::WireEnum as _;
use frontdesk_proto::wire::{Wire as _, read_field};
use frontdesk_proto::{internal, v1};
use prost::Message as _;

/// The summary must have its attributes. The staff's edits of the subject stay hidden, as in the
/// customer's `ConversationState`.
pub fn summary_to_inbox_row(summary: &ConversationSummary) -> v1::CustomerInboxRow {
    let count = summary.inbox_count();
    let last_message = summary.customer_view.as_ref().and_then(|view| view.last_message.as_ref());
    let title = summary.attributes.get(SUBJECT_ATTRIBUTE).unwrap_or(&summary.preview);
    v1::CustomerInboxRow {
        conversation_id: summary.id.to_string(),
        key: summary.key().unwrap_or_default().to_owned(),
        title: title.to_string(),
        attributes: summary.attributes.to_wire(),
        last_message: last_message.map(|message| last_message_to_proto(summary, message)),
        unread_count: count.unread,
        sorted_at: Some(timestamp_to_proto(summary.inbox_position().sorted_at)),
        customer_state: summary.phase.customer_state().to_proto().into(),
        head_seq: count.head_seq.get(),
        read_seq: count.read_seq.get(),
        // Only a gateway knows whose inbox the row is for.
        site_key: String::new(),
        site_title: String::new(),
    }
}

fn last_message_to_proto(
    summary: &ConversationSummary,
    message: &LastPublicMessage,
) -> v1::LastMessage {
    let is_markdown = message.by.kind != ParticipantKind::Visitor;
    let text = if is_markdown { markdown_to_text(&message.text) } else { message.text.to_string() };
    v1::LastMessage {
        seq: message.seq.get(),
        at: Some(timestamp_to_proto(message.at)),
        by: Some(participant_to_proto(&message.by)),
        text,
        has_files: message.has_files,
        is_removed: summary.is_message_removed(message.seq),
    }
}

/// The facts of a row, as its stored summary has them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoredInboxFacts {
    Erased,
    /// See `StoredInbox::unsettled`.
    Unsettled(ConversationId),
    Settled(InboxPosition, InboxCount),
}

/// Several times as fast as `decode_summary`. `saved_read_seq` may be newer than the summary.
pub fn decode_inbox_facts(
    summary: &[u8],
    saved_read_seq: Seq,
) -> Result<StoredInboxFacts, ConvertError> {
    let facts = internal::InboxFactsOfSummary::decode(summary)?;
    if facts.erased {
        return Ok(StoredInboxFacts::Erased);
    }

    let conversation = read_field(facts.id, "id")?;
    let phase = facts.phase.unwrap_or_default();
    let is_live = phase.inbox.or(phase.snoozed).or(phase.resolved).is_none();
    let view = match facts.customer_view {
        Some(view) if !is_live => view,
        _ => return Ok(StoredInboxFacts::Unsettled(conversation)),
    };

    let last_message_at = view.last_message.and_then(|message| message.at);
    let sorted_at = read_field(last_message_at.or(facts.started_at), "started_at")?;
    let read_seq = Seq::new(facts.visitor_read_seq).max(saved_read_seq);
    let mut unread: UnreadReplies = read_field(view.unread_replies, "unread_replies")?;
    unread.remove_up_to(read_seq);

    let head_seq = Seq::new(facts.public_head_seq);
    let count = InboxCount { conversation, head_seq, read_seq, unread: unread.count() };
    Ok(StoredInboxFacts::Settled(InboxPosition { sorted_at, conversation }, count))
}
