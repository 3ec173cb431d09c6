//! Adds and edits the notes of a conversation, and the drafts that a program proposes as notes.

use super::conversation_changes::{
    admit_change, check_repetition, message_id, submit_command, submit_for_sent, submit_with_files,
};
use super::conversations::read_events;
use super::table::GatewayHandlers;
use crate::api::calls::Call;
use crate::live::requests::guests::notify_mentioned_agents;
use frontdesk_conversation::Command;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_core::{rejection, size_limits};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

pub(super) fn add_handlers(GatewayHandlers { signed_in, .. }: &mut GatewayHandlers) {
    signed_in.add(create_note);
    signed_in.add(create_draft);
    signed_in.add(update_note);
}

async fn create_note(call: Call, request: v1::CreateNoteRequest) -> Result<v1::Sent, ApiError> {
    let id = request.conversation_id.parse()?;
    let client_msg_id = message_id(&request.request_id)?;
    let mentions = call.as_editor().admit_note(id, &request.mention_agent_ids).await?;
    let text = request.text.as_str().into();

    let note = |attachments| Command::Note {
        client_msg_id,
        text,
        mentions: mentions.clone(),
        attachments,
        translated_seq: None,
        translation_language: None,
        is_draft: false,
    };
    let sent = submit_with_files(&call, id, &request.attachment_ids, note).await?;
    check_repetition(&call, &sent, Audience::Internal, &request.text, &request.attachment_ids)
        .await?;
    notify_mentioned_agents(&call, call.caller(), &mentions, &sent, &request.text);
    Ok(sent)
}

async fn create_draft(call: Call, request: v1::CreateDraftRequest) -> Result<v1::Sent, ApiError> {
    let id = request.conversation_id.parse()?;
    let client_msg_id = message_id(&request.request_id)?;
    let mentions = call.as_editor().admit_note(id, &[]).await?;

    let draft = Command::Note {
        client_msg_id,
        text: request.text.as_str().into(),
        mentions,
        attachments: Vec::new(),
        translated_seq: None,
        translation_language: None,
        is_draft: true,
    };
    let sent = submit_for_sent(&call, id, draft).await?;
    check_repetition(&call, &sent, Audience::Internal, &request.text, &[]).await?;
    Ok(sent)
}

async fn update_note(
    call: Call,
    request: v1::UpdateNoteRequest,
) -> Result<v1::UpdateNoteResponse, ApiError> {
    let v1::UpdateNoteRequest { conversation_id, seq, text, seen_seq } = request;
    let id = conversation_id.parse()?;
    admit_change(&call, id).await?;
    size_limits::MESSAGE_TEXT.check_text("text", &text)?;
    if text.trim().is_empty() {
        return Err(ApiError::invalid_field("text", "is empty"));
    }

    let own_id = call.caller().id.to_string();
    let page = read_events(&call, id, seq.saturating_sub(1), 1).await?;
    let is_own_note = page.into_iter().filter_map(|push| push.event).any(|event| {
        event.seq == seq
            && matches!(event.body, Some(v1::event::Body::Note(_)))
            && event.by.is_some_and(|by| by.id == own_id)
    });
    if !is_own_note {
        return Err(ApiError::NotFound("note".into()));
    }

    if seen_seq != 0
        && find_later_note_text(&call, id, seq, seen_seq).await?.is_some_and(|later| later != text)
    {
        return Err(ApiError::InvalidState(rejection::STALE_VERSION.into()));
    }

    let edit = Command::EditNote {
        client_msg_id: message_id("")?,
        note_seq: Seq::new(seq),
        text: text.into(),
    };
    submit_command(&call, id, edit).await?;
    Ok(v1::UpdateNoteResponse {})
}

/// The text of the note's last edit after the event `after`. Only its author edits a note, so nobody
/// else can come between this read and the command.
async fn find_later_note_text(
    call: &Call,
    id: ConversationId,
    note_seq: u32,
    mut after: u32,
) -> Result<Option<String>, ApiError> {
    let mut text = None;
    loop {
        let page = read_events(call, id, after, 100).await?;
        let page_start = after;
        for event in page.into_iter().filter_map(|push| push.event) {
            after = event.seq;
            if let Some(v1::event::Body::NoteEdited(edit)) = event.body
                && edit.note_seq == note_seq
            {
                text = Some(edit.text);
            }
        }
        if after == page_start {
            return Ok(text);
        }
    }
}
